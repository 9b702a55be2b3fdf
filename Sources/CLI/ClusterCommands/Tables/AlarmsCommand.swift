import AWSProtocols
import CommandKit
import ControlAPI
import HTTP
import JSON
import UserText

/// `atoll alarms` and `atoll alarm route`.
struct AlarmsCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    func setNotificationRoute() throws(ClusterError) -> Int32 {
        let (action, address) = (self.command.positionals[0], self.command.positional(at: 1))
        guard (address == nil) == self.command.hasOption("--remove") else {
            throw ClusterError(
                "a route needs an address, or --remove",
                hint: "For example: atoll alarm route on-call http://localhost:9000/alarms"
            )
        }
        let request = AlarmRouteRequest { ($0.action, $0.address) = (action, address) }
        let json = try self.client.callRoute(SupervisorAPI.routeAlarms, request).json
        let text =
            "notifications for \(action) \(address.map { "go to \($0)" } ?? "have no route")\n"
        self.console.print(json, for: self.command, or: text)
        return ExitCode.success
    }

    static func renderAlarms(_ list: AlarmList, style: TextStyle, clusterOption: String) -> String {
        let alarms = list.alarms
        var table = ReportTable(
            headings: ["region", "alarm", "state", "for", "latest", "condition", "missing data"],
            shrinking: [.drop("for"), .drop("missing data"), .shorten("condition", to: 20)]
        )
        for alarm in alarms { table.addRow(self.makeAlarmRow(alarm, now: list.now)) }
        var text =
            alarms.isEmpty
            ? "No alarms. Create one as on AWS: aws cloudwatch put-metric-alarm\n"
            : table.rendered(style)
        for warning in list.missingDataWarnings {
            text += style.yellow(TextEscaper.escapeForTerminal(warning, max: 500)) + "\n"
        }
        for (action, address) in list.routes.sorted(by: <) {
            text +=
                "notifications for \(TextEscaper.escapeForTerminal(action, max: .max)) "
                + "go to \(address)\n"
        }
        let unrouted = Set(alarms.flatMap { $0.stringArrayMember("Unrouted") }).sorted()
        for action in unrouted.prefix(5) {
            let name = TextEscaper.escapeForTerminal(action, max: .max)
            text +=
                style.yellow("notifications for \(name) have no route") + "\n  atoll alarm route "
                + "\(TextEscaper.quoteForShell(action)) \(LocalhostURL.form)\(clusterOption)\n"
        }
        return text
    }

    private static let signs = [
        "GreaterThanOrEqualToThreshold": "≥", "GreaterThanThreshold": ">",
        "LessThanThreshold": "<", "LessThanOrEqualToThreshold": "≤",
    ]

    private static func makeAlarmRow(_ alarm: JSONValue, now: Double) -> [TableCell] {
        func stringMember(_ name: String) -> String? { alarm[name]?.string }
        let state = stringMember("StateValue") ?? ""
        let age = max(0, now - (alarm["StateUpdatedTimestamp"]?.real ?? now))
        let watched =
            stringMember("MetricName").map {
                "\(stringMember("Statistic") ?? stringMember("ExtendedStatistic") ?? "") \($0)"
            }
        let periods = alarm["EvaluationPeriods"]?.int ?? 1
        let condition =
            "\(watched ?? "expression") "
            + "\(self.signs[stringMember("ComparisonOperator") ?? ""] ?? "") "
            + "\(self.formatMetricValue(alarm["Threshold"])), "
            + "\(alarm["DatapointsToAlarm"]?.int ?? periods) of \(periods)"
            + (alarm["Period"]?.int.map { " × \($0) s" } ?? "")
        let rule = stringMember("AlarmRule")
        return [
            .plain(stringMember("Region") ?? ""), .plain(stringMember("AlarmName") ?? ""),
            state == "OK" ? .good(state) : state == "ALARM" ? .bad(state) : .warning(state),
            .number(DisplayFormat.duration(UInt64(age) * 1_000_000_000)),
            .number(rule != nil ? "–" : self.formatMetricValue(alarm["Latest"])),
            .plain(rule ?? condition),
            .plain(rule != nil ? "–" : stringMember("WithoutData") ?? ""),
        ]
    }

    private static func formatMetricValue(_ json: JSONValue?) -> String {
        guard let value = json?.real else { return "no data" }
        let rounded = abs(value) < 1 ? (value * 1e6).rounded() / 1e6 : (value * 100).rounded() / 100
        return Int(exactly: rounded)?.description ?? rounded.description
    }
}

extension SupervisorCommands {
    func showAlarms() throws(ClusterError) -> Int32 {
        try self.callSupervisorAndPrint(SupervisorAPI.alarms) {
            AlarmsCommand.renderAlarms($0, style: $1, clusterOption: self.command.clusterOption)
        }
    }
}
