import ClusterReports
public import CommandKit
import ControlAPI
import JSON
import Primitives
import RunReports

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
            guard command.spec.name == "diff" else { throw error }
            // A comparison that could not run is inconclusive, not a difference.
            console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
    }

    /// Calls a route, and prints its response as JSON or through `text`.
    func callSupervisorAndPrint<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request = Request(),
        text: (Response, TextStyle) -> String
    ) throws(ClusterError) -> Int32 {
        let reply = try self.callSupervisor(route, request)
        let view = text(reply.value, self.console.style)
        self.console.print(reply.json, for: self.command, or: view)
        return ExitCode.success
    }

    /// Calls a route; with `--json`, it also prints an error response.
    func callSupervisor<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request = Request(),
        timeoutMilliseconds: Int = 60_000
    ) throws(ClusterError) -> ControlClient.Reply<Response> {
        switch try self.client.callRouteForResult(
            route,
            request,
            timeoutMilliseconds: timeoutMilliseconds
        ) {
        case .success(let reply): return reply
        case .failure(let error):
            if self.command.hasOption("--json") { self.console.print(error.details) }
            throw ClusterError(error.message, hint: error.hint ?? "")
        }
    }

    private func run() throws(ClusterError) -> Int32 {
        let (command, console) = (self.command, self.console)
        switch command.spec.name {
        case "status": return try self.showStatus()
        case "cluster upgrade": return try UpgradeCommand.run(command, console)
        case "tables": return try self.showTables()
        case "requests": return try self.showRequests()
        case "lag": return try self.showLag()
        case "conflicts": return try self.showConflicts()
        case "transactions":
            return try self.callSupervisorAndPrint(SupervisorAPI.transactions) {
                TransactionView($0, $1).text
            }
        case "streams":
            let request = SupervisorAPI.StreamsRequest { $0.table = command.positional(at: 0) }
            return try self.callSupervisorAndPrint(SupervisorAPI.streams, request) {
                StreamStatusView($0, $1).text
            }
        case "stream roll": return try self.rollOverStreamShards()
        case "partitions":
            return try self.callSupervisorAndPrint(SupervisorAPI.partitions, self.filter) {
                PartitionView($0, $1).text
            }
        case "ring", "ring locate": return try self.showRing()
        case "load", "load status": return try self.runLoadCommand()
        case "dax":
            return try self.callSupervisorAndPrint(
                SupervisorAPI.daxUse,
                .init { $0.region = self.filter.region }
            ) {
                CacheView($0, $1, clusterOption: command.clusterOption).text
            }
        case "dax flush": return try self.flushCaches()
        case "route": return try self.showRouting()
        case "route on", "route off": return try self.toggleRegionRouting()
        case "capacity": return try self.showCapacity()
        case "partition split", "partition merge":
            return try RepartitionCommand(command: command, console: console, client: self.client)
                .run()
        case "alarms": return try self.showAlarms()
        case "alarm route":
            return try AlarmsCommand(command: command, console: console, client: self.client)
                .setNotificationRoute()
        case "triggers":
            return try TriggersCommand(command: command, console: console, client: self.client)
                .run()
        case "trigger add", "trigger remove":
            let cluster = try self.client.cluster
            return try TriggerCommand(command: command, console: console, cluster: cluster).run()
        case "node add", "node remove", "node replace", "region add", "region remove",
            "cluster plan", "cluster apply", "cluster wait":
            return try MembershipChangeCommand(
                command: command,
                console: console,
                client: self.client
            ).run()
        case "diff": return try self.diffReplicas()
        case "faults":
            return try self.callSupervisorAndPrint(SupervisorAPI.faults) {
                FaultView($1, clusterOption: command.clusterOption).renderFaultList($0.faults)
            }
        case "pending": return try self.showPendingChanges()
        case "deliver": return try self.deliverPendingChanges()
        default: return try self.runCommandOfOwnType()
        }
    }

    /// Runs a command that finds its cluster itself, or needs none.
    private func runCommandOfOwnType() throws(ClusterError) -> Int32 {
        let (command, console) = (self.command, self.console)
        switch command.spec.name {
        case "down": return try DownCommand.run(command, console)
        case "env": return try EnvCommand.run(command, console)
        case "logs": return try LogsCommand.run(command, console)
        case "cluster list": return ListClustersCommand.run(command, console)
        case "cluster delete": return try DeleteClusterCommand.run(command, console)
        case "fault random": return try NemesisCommand.run(command, console)
        case "heal": return try HealCommand.run(command, console)
        case "topology check", "topology show": return TopologyCommand.run(command, console)
        default: return try FaultCommand.run(command, console)
        }
    }

    var client: ControlClient {
        get throws(ClusterError) { try ControlClient(for: self.command) }
    }

    private func showConflicts() throws(ClusterError) -> Int32 {
        if let id = self.command.positional(at: 0) {
            let reply = try self.callSupervisor(SupervisorAPI.conflict, .init { $0.id = id })
            let text = ConflictView(style: self.console.style).renderDetails(reply.value)
            self.console.print(reply.json, for: self.command, or: text)
            return ExitCode.success
        }
        let limit = self.command.optionValue("--limit") ?? "50"
        guard let number = Int(limit), number > 0 else {
            throw ClusterError(
                "--limit \(limit) is not a positive number",
                hint: "For example: --limit 10"
            )
        }
        let table = self.command.optionValue("--table")
        let grouped = max(number, ConflictCauseAnalysis.groupedMax)
        let reply = try self.fetchConflicts(limit: grouped, table: table)
        if let table, reply.value.total == 0 { self.warnIfMissing(table: table) }
        let view = ConflictView(style: self.console.style)
        let causes = self.explainConflicts(reply.value, limit: grouped, table: table)
        var json = reply.json
        for member in JSONValue(encoding: causes).members ?? [] { json[member.name] = member.value }
        json["conflicts"] = .array(Array(reply.json.arrayMember("conflicts").prefix(number)))
        let text = view.renderList(
            reply.value,
            limit: number,
            table: table,
            causes: causes,
            clusterOption: self.command.clusterOption
        )
        self.console.print(json, for: self.command, or: text)
        return ExitCode.success
    }

    /// Groups conflicts by a recording's requests, or else by those that the gateway still has.
    private func explainConflicts(
        _ list: SupervisorAPI.WriteConflictList,
        limit: Int,
        table: String?
    )
        -> SupervisorAPI.ConflictCauses
    {
        if let path = list.recording { return ConflictCauseAnalysis.explain(list, recording: path) }
        guard !list.conflicts.isEmpty else { return ConflictCauseAnalysis.explain(list, by: nil) }
        let request = SupervisorAPI.ConflictsRequest { ($0.limit, $0.table) = (limit, table) }
        do throws(ClusterError) {
            return try self.callSupervisor(SupervisorAPI.conflictCauses, request).value
        } catch {
            var causes = ConflictCauseAnalysis.explain(list, by: nil)
            causes.notes.append("expressions are unknown: \(error.message)")
            return causes
        }
    }

    /// Fetches the latest conflicts, in as many responses as they need.
    private func fetchConflicts(limit: Int, table: String?) throws(ClusterError)
        -> ControlClient.Reply<SupervisorAPI.WriteConflictList>
    {
        var request = SupervisorAPI.ConflictsRequest { ($0.limit, $0.table) = (limit, table) }
        var reply = try self.callSupervisor(SupervisorAPI.conflicts, request)
        var conflicts = reply.json.arrayMember("conflicts")
        while let cursor = reply.value.next, conflicts.count < limit {
            (request.cursor, request.limit) = (cursor, limit - conflicts.count)
            let page = try self.callSupervisor(SupervisorAPI.conflicts, request)
            conflicts += page.json.arrayMember("conflicts")
            reply.value.conflicts += page.value.conflicts
            reply.value.silent = Set(reply.value.silent + page.value.silent).sorted()
            reply.value.next = page.value.next
        }
        reply.json["conflicts"] = .array(conflicts)
        reply.json["silent"] = .array(reply.value.silent.map(JSONValue.string))
        reply.json["next"] = nil
        return reply
    }

    private var filter: SupervisorAPI.TableFilter {
        .init {
            ($0.table, $0.region) = (
                self.command.positional(at: 0), self.command.optionValue("--region")
            )
        }
    }

    private func showRing() throws(ClusterError) -> Int32 {
        guard let table = self.command.positional(at: 0), let key = self.command.positional(at: 1)
        else {
            let filter = SupervisorAPI.HashRingRequest {
                ($0.region, $0.table) = (self.filter.region, self.command.optionValue("--table"))
            }
            return try self.callSupervisorAndPrint(SupervisorAPI.ring, filter) {
                RingView.renderRing($0, isOfOneTable: filter.table != nil, style: $1)
            }
        }
        let request = SupervisorAPI.LocateKeyRequest {
            ($0.table, $0.key, $0.index) = (table, key, self.command.optionValue("--index"))
        }
        return try self.callSupervisorAndPrint(
            SupervisorAPI.locate,
            request,
            text: RingView.renderKeyLocation
        )
    }

    private func flushCaches() throws(ClusterError) -> Int32 {
        let reply = try self.client.callRoute(SupervisorAPI.flushDax, self.filter)
        let text = CacheView.renderFlushResult(reply.value, style: self.console.style)
        self.console.print(reply.json, for: self.command, or: text)
        return reply.value.unconfirmed.isEmpty ? ExitCode.success : ExitCode.failed
    }

    private func showCapacity() throws(ClusterError) -> Int32 {
        let span = try OptionValueParser.parseDuration(
            option: "--since",
            text: self.command.optionValue("--since") ?? "60s"
        )
        let request = SupervisorAPI.CapacityRequest {
            ($0.table, $0.region) = (self.filter.table, self.filter.region)
            $0.last = span / 1_000_000_000
        }
        return try self.callSupervisorAndPrint(SupervisorAPI.capacity, request) {
            CapacityView(report: $0, style: $1, isOfOneTable: request.table != nil).text
        }
    }

    private func rollOverStreamShards() throws(ClusterError) -> Int32 {
        let request = SupervisorAPI.ShardRolloverRequest {
            ($0.table, $0.region) = (self.command.positionals[0], self.filter.region)
        }
        let reply = try self.client.callRoute(SupervisorAPI.rollShards, request)
        let lines = reply.value.rolled.map {
            "\($0.region): \(DisplayFormat.pluralize($0.shards, "shard")) closed and replaced\n"
        }
        self.console.print(reply.json, for: self.command, or: lines.joined())
        return ExitCode.success
    }

    private func diffReplicas() throws(ClusterError) -> Int32 {
        var request = SupervisorAPI.RegionDiffRequest()
        (request.table, request.among) = (self.filter.table, self.command.optionValue("--regions"))
        if let text = self.command.optionValue("--wait") {
            request.waitMs =
                try OptionValueParser.parseDuration(option: "--wait", text: text) / 1_000_000
        }
        let reply = try self.callSupervisor(
            SupervisorAPI.diff,
            request,
            timeoutMilliseconds: Int(request.waitMs ?? 0) + 60_000
        )
        let among = request.among.map { " --regions \($0)" } ?? ""
        let view = ReplicaDiffView(
            reply.value,
            style: self.console.style,
            arguments: (request.table.map { " \($0)" } ?? "") + among,
            clusterOption: self.command.clusterOption
        )
        self.console.print(reply.json, for: self.command, or: view.text)
        switch reply.value.result {
        case .equal: return ExitCode.success
        case .different: return ExitCode.failed
        case .undecided: return ExitCode.inconclusive
        }
    }
}
