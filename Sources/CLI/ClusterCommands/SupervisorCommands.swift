import ClusterReports
public import CommandKit
import ControlAPI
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
            // A comparison that could not run is inconclusive, not a difference.
            console.error(error.message, hint: error.hint)
            return ExitCode.inconclusive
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
        return ExitCode.success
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
        case "tables": return try self.tables()
        case "requests": return try self.requests()
        case "lag": return try self.lag()
        case "conflicts": return try self.conflicts()
        case "transactions":
            return try self.show(SupervisorAPI.transactions) { TransactionView($0, $1).text }
        case "streams":
            let request = SupervisorAPI.StreamsRequest { $0.table = command.positional(0) }
            return try self.show(SupervisorAPI.streams, request) { StreamTable($0, $1).text }
        case "stream roll": return try self.rollShards()
        case "partitions":
            return try self.show(SupervisorAPI.partitions, self.filter) {
                PartitionView($0, $1).text
            }
        case "ring", "ring locate": return try self.ring()
        case "load", "load status": return try self.load()
        case "dax":
            return try self.show(SupervisorAPI.daxUse, .init { $0.region = self.filter.region }) {
                CacheView($0, $1, clusterOption: command.clusterOption).text
            }
        case "dax flush": return try self.flushCaches()
        case "route": return try self.route()
        case "route on", "route off": return try self.switchRoute()
        case "capacity": return try self.capacity()
        case "partition split", "partition merge":
            return try RepartitionCommand(command: command, console: console, client: self.client).run()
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
            return try MembershipChangeCommand(command: command, console: console, client: self.client).run()
        case "diff": return try self.diff()
        case "faults":
            return try self.show(SupervisorAPI.faults) {
                FaultView($1, clusterOption: command.clusterOption).list($0.faults)
            }
        case "fault random": return try NemesisCommand.run(command, console)
        case "pending": return try self.pending()
        case "deliver": return try self.deliver()
        case "heal": return try HealCommand.run(command, console)
        case "topology check", "topology show": return TopologyCommand.run(command, console)
        default: return try FaultCommand.run(command, console)
        }
    }

    var client: ControlClient {
        get throws(ClusterError) { try ControlClient(for: self.command) }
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
        guard self.command.has("--indexes") else {
            return try self.show(SupervisorAPI.lag) {
                LagView(report: $0, style: $1, seconds: seconds).text
            }
        }
        return try self.show(SupervisorAPI.indexLag) { indexes, style in
            var view = LagView(
                report: .init { $0.lag = indexes.lag },
                style: style,
                seconds: seconds
            )
            (view.isOfIndexes, view.silent) = (true, indexes.silent)
            return view.text
        }
    }

    private func conflicts() throws(ClusterError) -> Int32 {
        if let id = self.command.positional(0) {
            return try self.show(SupervisorAPI.conflict, .init { $0.id = id }) {
                ConflictView(style: $1).details($0)
            }
        }
        let limit = self.command.value("--limit") ?? "50"
        guard let number = Int(limit), number > 0 else {
            throw ClusterError(
                "--limit \(limit) is not a positive number",
                hint: "For example: --limit 10"
            )
        }
        let table = self.command.value("--table")
        let request = SupervisorAPI.ConflictsRequest {
            ($0.limit, $0.table) = (max(number, ConflictCauses.groupedMax), table)
        }
        let reply = try self.call(SupervisorAPI.conflicts, request)
        let causes = ConflictCauses(reply.value)
        var json = reply.json.adding(LossCauseView.json(causes.causes))
        json["conflicts"] = .array(Array(reply.json.list("conflicts").prefix(number)))
        json["notes"] = .array(causes.notes.map(JSONValue.string))
        let view = ConflictView(style: self.console.style)
        let text = view.list(reply.value, limit: number, table: table, causes)
        self.console.print(json, for: self.command, or: text)
        return ExitCode.success
    }

    private var filter: SupervisorAPI.TableFilter {
        .init {
            ($0.table, $0.region) = (self.command.positional(0), self.command.value("--region"))
        }
    }

    private func ring() throws(ClusterError) -> Int32 {
        guard let table = self.command.positional(0), let key = self.command.positional(1) else {
            var filter = self.filter
            filter.table = self.command.value("--table")
            return try self.show(SupervisorAPI.ring, filter) {
                RingView.text($0, isOfOneTable: filter.table != nil, $1)
            }
        }
        let request = SupervisorAPI.LocateRequest {
            ($0.table, $0.key, $0.index) = (table, key, self.command.value("--index"))
        }
        return try self.show(SupervisorAPI.locate, request, text: RingView.text)
    }

    private func flushCaches() throws(ClusterError) -> Int32 {
        let reply = try self.client.call(SupervisorAPI.flushDax, self.filter)
        let text = CacheView.flushed(reply.value, self.console.style)
        self.console.print(reply.json, for: self.command, or: text)
        return reply.value.unconfirmed.isEmpty ? ExitCode.success : ExitCode.failed
    }

    private func capacity() throws(ClusterError) -> Int32 {
        let span = try OptionValue.duration("--since", self.command.value("--since") ?? "60s")
        let request = SupervisorAPI.CapacityRequest {
            ($0.table, $0.region) = (self.filter.table, self.filter.region)
            $0.last = span / 1_000_000_000
        }
        return try self.show(SupervisorAPI.capacity, request) {
            CapacityView(report: $0, style: $1, isOfOneTable: request.table != nil).text
        }
    }

    private func rollShards() throws(ClusterError) -> Int32 {
        let request = SupervisorAPI.RollRequest {
            ($0.table, $0.region) = (self.command.positionals[0], self.filter.region)
        }
        let reply = try self.client.call(SupervisorAPI.rollShards, request)
        let lines = reply.value.rolled.map {
            "\($0.region): \(DisplayFormat.count($0.shards, "shard")) closed and replaced\n"
        }
        self.console.print(reply.json, for: self.command, or: lines.joined())
        return ExitCode.success
    }

    private func diff() throws(ClusterError) -> Int32 {
        // The deprecated "verify" has its own route, and exits 1 where "diff" is inconclusive.
        let isVerify = self.command.alias == "verify"
        var request = SupervisorAPI.DiffRequest()
        (request.table, request.among) = (self.filter.table, self.command.value("--regions"))
        if let text = self.command.value("--wait") {
            request.waitMs = try OptionValue.duration("--wait", text) / 1_000_000
        }
        let reply = try self.call(
            isVerify ? SupervisorAPI.verify : SupervisorAPI.diff,
            request,
            timeoutMilliseconds: Int(request.waitMs ?? 0) + 60_000
        )
        let among = request.among.map { " --regions \($0)" } ?? ""
        let view = ComparisonView(
            reply.value,
            style: self.console.style,
            arguments: (request.table.map { " \($0)" } ?? "") + among,
            clusterOption: self.command.clusterOption
        )
        self.console.print(reply.json, for: self.command, or: view.text)
        switch reply.value.result {
        case .equal: return ExitCode.success
        case .different: return ExitCode.failed
        case .undecided: return isVerify ? ExitCode.failed : ExitCode.inconclusive
        }
    }
}
