import ClusterFiles
import CommandKit
import JSON

/// `atoll cluster upgrade`: has the supervisor take one step after the other, and tells of each.
struct UpgradeCommand {
    private let command: ParsedCommand
    private let console: Console
    private let client: ControlClient
    /// What programs are told in the end.
    private var report: JSONValue = ["done": false, "steps": .array([])]

    /// A step ends by itself when it makes no progress.
    private static let patienceMilliseconds = 3_600_000

    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        guard let file = command.value("--binary") else {
            throw ClusterError(
                "\"atoll cluster upgrade\" needs --binary FILE",
                hint: "For example: atoll cluster upgrade --binary .build/release/atoll"
            )
        }
        let client = try ControlClient(for: command)
        var upgrade = UpgradeCommand(command: command, console: console, client: client)
        var failure: ClusterError?
        do throws(ClusterError) { try upgrade.run(file) } catch { failure = error }
        upgrade.end(failure)
        return failure == nil ? ExitCode.done : ExitCode.failed
    }

    private mutating func run(_ file: String) throws(ClusterError) {
        let shelf = ProgramShelf(ClusterDirectory(path: self.client.cluster.directory))
        let program = try MainLoop.run { loop throws(ClusterError) in
            try await shelf.add(file, on: loop)
        }
        self.report["program"] = program.json
        var wish: JSONValue = ["build": .string(program.build)]
        if let only = self.command.value("--only") { wish["only"] = .string(only) }
        let steps = try self.ask(wish).list("steps").map { $0.array ?? [] }
        let count = Figures.count(steps.joined().count, "node")
        self.say(steps.isEmpty ? "nothing to do for " : "restarting \(count) with ")
        self.say(program.text + "\n")
        let names = steps.map { $0.compactMap(\.string).joined(separator: ", ") }
        let lines = names.enumerated().map { "  \($0.offset + 1)/\(steps.count) \($0.element)" }
        let width = lines.map(\.count).max() ?? 0
        for (nodes, line) in zip(steps, lines) {
            self.say(line + String(repeating: " ", count: width - line.count + 2))
            do throws(ClusterError) {
                let step = try self.ask([
                    "build": .string(program.build), "nodes": .array(nodes),
                    "more": .bool(nodes != steps.last),
                ])
                self.report["steps"] = .array(self.report.list("steps") + [step])
                self.say(self.text(of: step) + "\n")
            } catch {
                self.say(self.console.style.red("the upgrade stopped") + "\n")
                let again = "To continue, run the same command again when the cluster is healthy"
                throw ClusterError(
                    error.message,
                    hint: (error.hint.isEmpty ? "" : error.hint + "\n  ") + again
                )
            }
        }
    }

    /// The supervisor's answer; what it says of who runs what goes into the report.
    private mutating func ask(_ body: JSONValue) throws(ClusterError) -> JSONValue {
        // What was said before a step is not known to hold after it.
        self.report["programs"] = .null
        let (status, json) = try self.client.send(
            "POST",
            "/v1/upgrade",
            body,
            timeoutMilliseconds: Self.patienceMilliseconds
        )
        self.report["programs"] = json["programs"] ?? .null
        guard status == 200 else { throw ControlClient.error(json, status) }
        var rest = json
        rest["programs"] = nil
        return rest
    }

    private func text(of step: JSONValue) -> String {
        func time(_ name: String) -> String {
            Figures.duration((step[name]?.uint64 ?? 0) * 1_000_000)
        }
        let style = self.console.style
        let handed = step["handedOver"]?.int.map { "transferred \(Figures.count($0, "leader")), " }
        let isNoticed = step["unnoticed"]?.bool == false
        return (handed ?? "") + "ready in \(time("readyMs")), caught up in \(time("caughtUpMs")) "
            + style.green("✓")
            + (isNoticed
                ? style.yellow(
                    " other nodes could not take over everything: requests may have failed"
                ) : "")
    }

    private mutating func end(_ failure: ClusterError?) {
        self.report["done"] = .bool(failure == nil)
        self.say(ProgramView(self.report.list("programs")).text)
        if let failure {
            self.report["error"] = .string(failure.message)
            self.report["hint"] = .string(failure.hint)
            self.console.error(failure.message, hint: failure.hint)
        }
        if self.command.has("--json") { self.console.print(self.report) }
    }

    private func say(_ text: String) {
        if !self.command.has("--json") { self.console.print(text) }
    }
}
