import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import JSON
import OperatingSystem
import Topology
import UserText

/// Runs `atoll node add`, `remove` and `replace`, and `atoll cluster plan`, `apply` and `wait`.
///
/// The supervisor executes the change, so interrupting one of these commands does not cancel it.
struct MembershipChangeCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    private static let intervalMilliseconds: UInt64 = 100
    /// The minimum time between progress lines when the output is not a terminal.
    private static let lineInterval: UInt64 = 5_000_000_000

    private var printsText: Bool { !self.command.hasOption("--json") }

    func run() throws(ClusterError) -> Int32 {
        let name = self.command.spec.verb
        guard name != "wait" else {
            if let change = try self.client.callRoute(SupervisorAPI.change).value {
                return try self.followProgress(of: change, plan: [:])
            }
            self.printResult(
                text: "no changes since the cluster started\n",
                json: ["change": .null]
            )
            return ExitCode.success
        }
        let (plan, json) = try self.submitChange(
            to: name == "plan" ? SupervisorAPI.planChange : SupervisorAPI.startChange
        )
        let text = plan.render(self.console.style) + self.explainUnlistedReplicas(plan)
        if let rejection = plan.refusals.first {
            let isOfFile = name == "plan" || name == "apply"
            self.printResult(
                text: isOfFile ? text + plan.rejectionText(self.console.style) : "",
                json: json
            )
            guard isOfFile else { throw ClusterError(rejection.reason, hint: rejection.wayOut) }
            throw ClusterError(
                name == "plan" ? "this plan cannot be applied" : "nothing was changed",
                hint: ""
            )
        }
        guard name != "plan", let change = plan.change else {
            self.printResult(text: text + self.nextStepHint(for: plan), json: json)
            return ExitCode.success
        }
        if self.printsText { self.console.print(text) }
        return try self.followProgress(of: change, plan: json)
    }

    /// Returns the plan, even if it was rejected, and the JSON that `--json` prints.
    private func submitChange(to route: Route<TopologyChangeSpec, TopologyChangePreview>)
        throws(ClusterError) -> (
            TopologyChangePreview, JSONValue
        )
    {
        switch try self.client.callRouteForResult(
            route,
            self.makeChangeSpec(),
            timeoutMilliseconds: 180_000
        ) {
        case .success(let reply): return (reply.value, reply.json)
        case .failure(let error):
            if let plan = try? error.details.decoded(as: TopologyChangePreview.self) {
                return (plan, JSONValue(encoding: plan))
            }
            if !self.printsText { self.console.print(error.details) }
            throw ClusterError(error.message, hint: error.hint ?? "")
        }
    }

    private func printResult(text: String, json: JSONValue) {
        self.console.print(json, for: self.command, or: text)
    }

    /// Explains the replicas that the plan counts and `atoll ring` does not list.
    private func explainUnlistedReplicas(_ plan: TopologyChangePreview) -> String {
        guard self.printsText, plan.refusals.isEmpty, !plan.differences.isEmpty else { return "" }
        var text = ""
        for moves in plan.moves where moves.replicas != 0 {
            let filter = SupervisorAPI.HashRingRequest { $0.region = moves.region }
            guard let tables = try? self.client.callRoute(SupervisorAPI.ring, filter).value.tables
            else { continue }
            let serving = tables.flatMap(\.partitions).map(\.nodes.count).reduce(0, +)
            guard serving < moves.replicas else { continue }
            let hasSplits = tables.contains { !$0.retired.isEmpty || !$0.underWay.isEmpty }
            let purpose =
                hasSplits
                ? "splits, merges or deleted tables" : "the streams or exports of deleted tables"
            text +=
                "  \(moves.region): the total includes "
                + "\(DisplayFormat.pluralize(moves.replicas - serving, "replica")) kept "
                + "for \(purpose)\n"
        }
        return text
    }

    /// Suggests the next step for a plan that was not started.
    private func nextStepHint(for plan: TopologyChangePreview) -> String {
        let notice = plan.change?.renderProgress(self.console.style) ?? ""
        guard !plan.differences.isEmpty else {
            return notice + "nothing to change: the cluster matches the file\n"
        }
        let file = self.command.positional(at: 0).map { " " + TextEscaper.quoteForShell($0) } ?? ""
        let replicas = self.command.hasOption("--without-replicas") ? " --without-replicas" : ""
        return notice
            + "to apply this to the running cluster: atoll cluster apply\(file)\(replicas)"
            + self.command.clusterOption + "\n"
    }

    private func makeChangeSpec() throws(ClusterError) -> TopologyChangeSpec {
        let command = self.command
        switch command.spec.name {
        case "node add":
            let text = command.optionValue("--count") ?? "1"
            guard let count = Int(text), count > 0 else {
                throw ClusterError(
                    "--count \(text) is not a positive number",
                    hint: "For example: --count 3"
                )
            }
            return TopologyChangeSpec {
                ($0.kind, $0.region) = ("add", command.positionals[0])
                ($0.count, $0.zone) = (count, command.optionValue("--zone"))
            }
        case "node remove", "node replace":
            return TopologyChangeSpec {
                ($0.kind, $0.node) = (command.spec.verb, command.positionals[0])
            }
        default:
            let (path, bytes) = try self.readTopologyFile()
            return TopologyChangeSpec {
                ($0.kind, $0.path, $0.text) = ("file", path, String(decoding: bytes, as: UTF8.self))
                $0.replicas = !command.hasOption("--without-replicas")
            }
        }
    }

    private func readTopologyFile() throws(ClusterError) -> (path: String, bytes: [UInt8]) {
        let cluster = self.client.cluster
        do throws(TopologyError) {
            let word = self.command.positional(at: 0) ?? cluster.topology
            let source = try TopologySource(nameOrPath: word, defaultName: cluster.name)
            return (Files.absolutePath(source.topology.path), source.bytes)
        } catch {
            throw ClusterError(
                "this topology cannot be read"
                    + error.diagnostics.map { "\n  \($0.description)" }.joined(),
                hint: "Check a file: atoll topology check FILE"
            )
        }
    }

    // MARK: Progress

    private func followProgress(of change: TopologyChangeStatus, plan: JSONValue)
        throws(ClusterError) -> Int32
    {
        let end = try MainLoop.run { loop throws(ClusterError) in
            try await self.waitForCompletion(of: change, on: loop)
        }
        var json = plan
        json["change"] = JSONValue(encoding: end)
        self.printResult(text: end.renderFinalReport(self.console.style), json: json)
        let calledBack = end.calledBack.dropFirst(change.calledBack.count)
        guard calledBack.isEmpty || ["wait", "remove"].contains(self.command.spec.verb) else {
            let names = calledBack.joined(separator: ", ")
            let text = "another command removed \(names) before the join finished"
            throw ClusterError(text, hint: "See: atoll status")
        }
        switch end.state {
        case "done": return ExitCode.success
        case "unproved": return ExitCode.inconclusive
        default: return ExitCode.failed
        }
    }

    @MainLoop private func waitForCompletion(of first: TopologyChangeStatus, on loop: EventLoop)
        async throws(ClusterError)
        -> TopologyChangeStatus
    {
        let isTerminal = isatty(STDOUT_FILENO) == 1
        var (change, printed, printedAt) = (first, Set<String>(), loop.now)
        defer { if self.printsText { self.console.eraseLine() } }
        while change.isInProgress {
            var text = ""
            for blocker in change.waitsFor where printed.insert(blocker).inserted {
                text += self.console.style.yellow("  waiting for ") + blocker + "\n"
            }
            let progress = "  " + change.progressText
            if isTerminal {
                text += progress.prefix((self.console.style.width ?? 80) - 1)
            } else if loop.now - printedAt >= Self.lineInterval, printed.insert(progress).inserted {
                text += progress + "\n"
                printedAt = loop.now
            }
            if self.printsText {
                self.console.eraseLine()
                self.console.print(text)
            }
            await loop.sleep(milliseconds: Self.intervalMilliseconds)
            do throws(ClusterError) {
                let query = TopologyChangeQuery { $0.id = "\(first.id)" }
                change =
                    try self.client.callRoute(SupervisorAPI.change, query).value
                    ?? TopologyChangeStatus()
            } catch {
                let hint =
                    "The change resumes when the cluster is running again; to follow it: atoll "
                    + "cluster wait"
                throw ClusterError(error.message, hint: hint + self.command.clusterOption)
            }
        }
        return change
    }
}
