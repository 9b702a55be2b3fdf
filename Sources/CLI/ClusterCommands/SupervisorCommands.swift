import ClusterReports
public import CommandKit
import ControlAPI
import HTTP
import JSON

/// The commands that talk to a running supervisor.
public struct SupervisorCommands {
    let command: ParsedCommand
    let console: Console

    public static func run(
        _ command: ParsedCommand,
        _ console: Console
    ) throws(ClusterError) -> Int32 {
        do throws(ClusterError) {
            return try SupervisorCommands(command: command, console: console).run()
        } catch {
            guard command.spec.name == "diff", command.alias == nil else { throw error }
            // A comparison that did not take place found no difference.
            console.error(error.message, hint: error.hint)
            return ExitCode.undecided
        }
    }

    /// Calls a route, and prints its response as JSON or through `text`.
    func show<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request = Request(),
        text: (Response, TextStyle) -> String
    ) throws(ClusterError) -> Int32 {
        let reply = try self.call(route, request)
        let view = text(reply.value, self.console.style)
        self.console.print(reply.json, for: self.command, or: view)
        return ExitCode.done
    }

    /// Calls a route; with `--json`, it also prints an error response.
    func call<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request = Request(),
        timeoutMilliseconds: Int = 60_000
    ) throws(ClusterError) -> ControlClient.Reply<Response> {
        switch try self.client.attempt(route, request, timeoutMilliseconds: timeoutMilliseconds) {
        case .success(let reply): return reply
        case .failure(let error):
            if self.command.has("--json") { self.console.print(error.details) }
            throw ClusterError(error.message, hint: error.hint ?? "")
        }
    }

    private func run() throws(ClusterError) -> Int32 {
        let (command, console) = (self.command, self.console)
        switch command.spec.name {
        case "down": return try DownCommand.run(command, console)
        case "status": return try self.status()
        case "cluster upgrade": return try UpgradeCommand.run(command, console)
        case "lag": return try self.lag()
        case "conflicts": return try self.conflicts()
        case "transactions":
            return try self.show("/v1/transactions") { TransactionView($0, $1).text }
        case "streams":
            let table = command.positional(0).map { "?table=" + PercentCoding.encoded($0) }
            return try self.show("/v1/streams" + (table ?? "")) { StreamTable($0, $1).text }
        case "stream roll": return try self.rollShards()
        case "partitions": return try self.partitions()
        case "dax": return try self.caches()
        case "dax flush": return try self.flushCaches()
        case "route": return try self.route()
        case "route on", "route off": return try self.switchRoute()
        case "capacity": return try self.capacity()
        case "partition split", "partition merge":
            return try ReshapeCommand(command: command, console: console, client: self.client).run()
        case "alarms": return try self.alarms()
        case "alarm route":
            return try AlarmsCommand(command: command, console: console, client: self.client)
                .route()
        case "triggers":
            return try TriggersCommand(command: command, console: console, client: self.client)
                .run()
        case "trigger add", "trigger remove":
            let cluster = try self.client.cluster
            return try TriggerCommand(command: command, console: console, cluster: cluster).run()
        case "node add", "node remove", "node replace", "cluster plan", "cluster apply",
            "cluster wait":
            return try ChangeCommand(command: command, console: console, client: self.client).run()
        case "diff": return try self.diff()
        case "faults":
            return try self.show(SupervisorAPI.faults) {
                FaultView($1, choice: command.choice).list($0.faults)
            }
        case "heal": return try HealCommand.run(command, console)
        case "topology check", "topology show": return TopologyCommand.run(command, console)
        default: return try FaultCommand.run(command, console)
        }
    }

    var client: ControlClient {
        get throws(ClusterError) { try ControlClient(for: self.command) }
    }

    func show(
        _ target: String,
        _ view: (JSONValue, TextStyle) -> String
    ) throws(ClusterError) -> Int32 {
        let json = try self.ask(target)
        self.console.print(json, for: self.command, or: view(json, self.console.style))
        return ExitCode.done
    }

    /// What the supervisor answers; programs read also why it does not do what was asked.
    private func ask(
        _ target: String,
        timeoutMilliseconds: Int = 60_000
    ) throws(ClusterError) -> JSONValue {
        let answer = try self.client.send("GET", target, timeoutMilliseconds: timeoutMilliseconds)
        guard answer.status == 200 else {
            if self.command.has("--json") { self.console.print(answer.json) }
            throw ControlClient.error(answer.json, answer.status)
        }
        return answer.json
    }

    private func lag() throws(ClusterError) -> Int32 {
        var seconds: Int?
        if let text = self.command.value("--window") {
            let span = try OptionValue.duration("--window", text)
            guard span == 10_000_000_000 || span == 60_000_000_000 else {
                throw ClusterError("--window \(text) is not supported", hint: "Use 10s or 60s.")
            }
            seconds = Int(span / 1_000_000_000)
        }
        let isOfIndexes = self.command.has("--indexes")
        let page = isOfIndexes ? "/v1/lag/indexes" : "/v1/lag"
        return try self.show(page) { json, style in
            LagView(json: json, style: style, seconds: seconds, isOfIndexes: isOfIndexes).text
        }
    }

    private func conflicts() throws(ClusterError) -> Int32 {
        if let id = self.command.positional(0) {
            let target = "/v1/conflicts/" + PercentCoding.encoded(id)
            return try self.show(target) { json, style in
                ConflictView(json: json, style: style).whole
            }
        }
        let limit = self.command.value("--limit") ?? "50"
        guard let number = Int(limit), number > 0 else {
            throw ClusterError(
                "--limit \(limit) is not a positive number",
                hint: "For example: --limit 10"
            )
        }
        return try self.show("/v1/conflicts?limit=\(number)") { json, style in
            ConflictView(json: json, style: style).list
        }
    }

    private var tableAndRegion: [String] {
        [("table", self.command.positional(0)), ("region", self.command.value("--region"))]
            .compactMap { name, value in value.map { "\(name)=\(PercentCoding.encoded($0))" } }
    }

    private func partitions() throws(ClusterError) -> Int32 {
        try self.show("/v1/partitions?" + self.tableAndRegion.joined(separator: "&")) {
            PartitionView($0, $1).text
        }
    }

    private func caches() throws(ClusterError) -> Int32 {
        try self.show("/v1/dax/use?" + self.tableAndRegion.joined()) {
            CacheView($0, $1, choice: self.command.choice).text
        }
    }

    private func flushCaches() throws(ClusterError) -> Int32 {
        var body: JSONValue = [:]
        body["table"] = self.command.positional(0).map { .string($0) }
        body["region"] = self.command.value("--region").map { .string($0) }
        let json = try self.client.ask("POST", "/v1/dax/flush", body)
        self.console.print(json, for: self.command, or: CacheView.flushed(json, self.console.style))
        return json.list("unconfirmed").isEmpty ? ExitCode.done : ExitCode.failed
    }

    private func capacity() throws(ClusterError) -> Int32 {
        let span = try OptionValue.duration("--since", self.command.value("--since") ?? "60s")
        let query = self.tableAndRegion + ["last=\(span / 1_000_000_000)"]
        return try self.show("/v1/capacity?" + query.joined(separator: "&")) {
            CapacityView(json: $0, style: $1, isOfOneTable: self.command.positional(0) != nil).text
        }
    }

    private func rollShards() throws(ClusterError) -> Int32 {
        var body: JSONValue = ["table": .string(self.command.positionals[0])]
        if let region = self.command.value("--region") { body["region"] = .string(region) }
        let json = try self.client.ask("POST", "/v1/streams/roll", body)
        let lines = json.list("rolled").map { region in
            let shards = Figures.count(region["shards"]?.int ?? 0, "shard")
            return "\(region["region"]?.string ?? "?"): \(shards) closed and replaced\n"
        }
        self.console.print(json, for: self.command, or: lines.joined())
        return ExitCode.done
    }

    private func diff() throws(ClusterError) -> Int32 {
        // The deprecated "verify" has its own route, and exits 1 where "diff" is inconclusive.
        let isVerify = self.command.alias == "verify"
        var wait: UInt64 = 0
        var parameters: [String] = []
        if let text = self.command.value("--wait") {
            wait = try OptionValue.duration("--wait", text) / 1_000_000
            parameters.append("waitMs=\(wait)")
        }
        if let table = self.command.positional(0) {
            parameters.append("table=\(PercentCoding.encoded(table))")
        }
        if let regions = self.command.value("--regions") {
            parameters.append("among=\(PercentCoding.encoded(regions))")
        }
        let json = try self.ask(
            (isVerify ? "/v1/verify?" : "/v1/diff?") + parameters.joined(separator: "&"),
            timeoutMilliseconds: Int(wait) + 60_000
        )
        let among = self.command.value("--regions").map { " --regions \($0)" } ?? ""
        let view = ComparisonView(
            json: json,
            style: self.console.style,
            asked: (self.command.positional(0).map { " \($0)" } ?? "") + among,
            choice: self.command.choice
        )
        self.console.print(json, for: self.command, or: view.text)
        switch json["result"]?.string {
        case "equal": return ExitCode.done
        case "different": return ExitCode.failed
        default: return isVerify ? ExitCode.failed : ExitCode.undecided
        }
    }
}
