import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import Experiments
import JSON
import OperatingSystem
import Topology
import UserText

/// Runs `atoll node` and `atoll region`, and `atoll cluster plan`, `apply` and `wait`.
///
/// The supervisor executes the change, so interrupting one of these commands does not cancel it.
struct MembershipChangeCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    private typealias TopologyFile = (path: String, bytes: [UInt8], project: ProjectFile?)

    private static let intervalMilliseconds: UInt64 = 100
    /// The minimum time between progress lines when the output is not a terminal.
    private static let lineInterval: UInt64 = 5_000_000_000

    private var printsText: Bool { !self.command.hasOption("--json") }

    func run() throws(ClusterError) -> Int32 {
        let verb = self.command.spec.verb
        let file = ["plan", "apply"].contains(verb) ? try self.readTopologyFile() : nil
        let status = try self.changeMembership(to: file)
        guard let project = file?.project, status == ExitCode.success else { return status }
        let tables = ProjectTables(project: project, command: self.command, console: self.console)
        let cluster = try ClusterDirectory.runningCluster(named: self.client.cluster.name)
        return verb == "plan" ? try tables.plan(in: cluster) : try tables.apply(to: cluster)
    }

    private func changeMembership(to file: TopologyFile?) throws(ClusterError) -> Int32 {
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
            try self.makeChangeSpec(file),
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
            self.printResult(
                text: text + self.nextStepHint(for: plan, hasTables: file?.project != nil),
                json: json
            )
            return ExitCode.success
        }
        if self.printsText { self.console.print(text) }
        return try self.followProgress(of: change, plan: json)
    }

    /// Returns the plan, even if it was rejected, and the JSON that `--json` prints.
    private func submitChange(
        _ spec: TopologyChangeSpec,
        to route: Route<TopologyChangeSpec, TopologyChangePreview>
    )
        throws(ClusterError) -> (
            TopologyChangePreview, JSONValue
        )
    {
        switch try self.client.callRouteForResult(
            route,
            spec,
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
            let serving = tables.flatMap(\.partitions).reduce(0) { total, partition in
                total + (moves.replicasPerPartition ?? partition.nodes.count)
            }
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
    private func nextStepHint(for plan: TopologyChangePreview, hasTables: Bool) -> String {
        let notice = plan.change?.renderProgress(self.console.style) ?? ""
        guard !plan.differences.isEmpty else {
            let match =
                hasTables
                ? "the regions, nodes and settings match the file"
                : "nothing to change: the cluster matches the file"
            return notice + match + "\n"
        }
        let file = self.command.positional(at: 0).map { " " + TextEscaper.quoteForShell($0) } ?? ""
        let replicas = self.command.hasOption("--without-replicas") ? " --without-replicas" : ""
        return notice
            + "to apply this to the running cluster: atoll cluster apply\(file)\(replicas)"
            + self.command.clusterOption + "\n"
    }

    private func makeChangeSpec(_ file: TopologyFile?) throws(ClusterError) -> TopologyChangeSpec {
        let command = self.command
        switch command.spec.name {
        case "node add":
            let count = try self.parseNodeCount(option: "--count") ?? 1
            return TopologyChangeSpec {
                ($0.kind, $0.region) = ("add", command.positionals[0])
                ($0.count, $0.zone) = (count, command.optionValue("--zone"))
            }
        case "node remove", "node replace":
            return TopologyChangeSpec {
                ($0.kind, $0.node) = (command.spec.verb, command.positionals[0])
            }
        case "region add":
            let count = try self.parseNodeCount(option: "--nodes")
            return TopologyChangeSpec {
                ($0.kind, $0.region, $0.count) = ("add-region", command.positionals[0], count)
                $0.roundTrip = command.optionValue("--round-trip")
                $0.replicas = !command.hasOption("--without-replicas")
            }
        case "region remove":
            return TopologyChangeSpec {
                ($0.kind, $0.region) = ("remove-region", command.positionals[0])
            }
        default:
            let text = file.map { String(decoding: $0.bytes, as: UTF8.self) }
            return TopologyChangeSpec {
                ($0.kind, $0.path, $0.text) = ("file", file?.path, text)
                $0.replicas = !command.hasOption("--without-replicas")
            }
        }
    }

    private func parseNodeCount(option: String) throws(ClusterError) -> Int? {
        guard let text = self.command.optionValue(option) else { return nil }
        guard let count = Int(text), count > 0 else {
            throw ClusterError(
                "\(option) \(text) is not a positive number",
                hint: "For example: \(option) 3"
            )
        }
        return count
    }

    /// Returns the file that the cluster started from, or its project's if that was a snapshot's.
    private static func defaultFile(of cluster: ClusterState) -> String {
        let file = ProjectFile.fileName
        let isInternal = cluster.topology.hasPrefix(cluster.directory + "/")
        let isOfProject = Files.exists(file) && ProjectFile.clusterName(in: file) == cluster.name
        return isInternal && isOfProject ? file : cluster.topology
    }

    private func readTopologyFile() throws(ClusterError) -> TopologyFile {
        let cluster = self.client.cluster
        do throws(TopologyError) {
            let word = self.command.positional(at: 0) ?? Self.defaultFile(of: cluster)
            let project = try ProjectFile.load(word, defaultName: cluster.name)
            let source: TopologySource =
                if let project { project.source } else {
                    try TopologySource(nameOrPath: word, defaultName: cluster.name)
                }
            return (Files.absolutePath(source.topology.path), source.bytes, project)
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
