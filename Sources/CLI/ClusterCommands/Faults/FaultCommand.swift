public import CommandKit
public import ControlAPI
import JSON
import Topology

/// `atoll fault`: turns a command line into a ``FaultRequest`` and sends it to the supervisor.
public enum FaultCommand {
    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        var request = try self.request(command)
        // Programs that use the former name expect it in the response.
        request.usesFormerName = command.alias == "fault pause"
        if case .endpoint(let outage) = request.spec, outage.shape == nil, !outage.refuse,
            !outage.blackhole, command.has("--error") || command.has("--latency")
        {
            let shape = command.has("--error") ? "errors" : "slow"
            console.error("omitting --shape is deprecated; use --shape \(shape)")
        }
        let client = try ControlClient(for: command)
        let view = FaultView(console.style, clusterOption: command.clusterOption)
        let printsText = !command.has("--json")
        switch try client.attempt(SupervisorAPI.injectFault, request, timeoutMilliseconds: 120_000)
        {
        case .failure(let error):
            if !printsText { console.print(error.details) }
            if printsText, let failure = try? error.details.decoded(as: FaultFailure.self) {
                console.print(view.table(of: failure.measurements))
            }
            throw ClusterError(error.message, hint: error.hint ?? "")
        case .success(var reply):
            if printsText { console.print(view.injected(reply.value)) }
            var isRebuilt = true
            // A killed node is rebuilt only after its heal.
            if reply.value.wipes, request.kind == .restart {
                let rebuild = RefillView(client: client, console: console, isShown: printsText)
                (isRebuilt, reply.json["refill"]) = try rebuild.follow(reply.value)
            }
            if !printsText { console.print(reply.json) }
            return self.exitCode(reply.value, isRebuilt: isRebuilt)
        }
    }

    /// An incomplete rebuild is a failure, unless `--force` allowed the loss that causes it.
    public static func exitCode(_ fault: FaultStatus, isRebuilt: Bool) -> Int32 {
        isRebuilt || fault.hasLostData ? ExitCode.success : ExitCode.failed
    }

    public static func request(_ command: ParsedCommand) throws(ClusterError) -> FaultRequest {
        var request = FaultRequest(try self.spec(command))
        request.timing.forMs = try command.duration("--for").map { max(1, $0 / 1_000_000) } ?? 0
        request.timing.everyMs = try command.duration("--every").map { max(1, $0 / 1_000_000) } ?? 0
        guard let text = command.value("--count") else { return request }
        guard let count = UInt64(text), count > 0 else {
            throw ClusterError(
                "--count \(text) is not a positive whole number",
                hint: "For example: --every 5s --count 3"
            )
        }
        request.timing.count = count
        return request
    }

    private static func spec(_ command: ParsedCommand) throws(ClusterError) -> FaultSpec {
        guard let kind = FaultSpec.Kind(rawValue: command.spec.verb) else {
            throw ClusterError(
                "\(command.spec.verb) is a schedule of faults, not one fault",
                hint: "Print its steps: atoll \(command.spec.name) --dry-run"
            )
        }
        let (first, second) = (command.positional(0) ?? "", command.positional(1))
        let (oneWay, tables) = (command.has("--one-way"), command.values("--table"))
        let region = command.value("--region")
        switch kind {
        case .kill, .restart:
            var options = FaultSpec.Kill { $0.target = first }
            (options.wipe, options.force) = (command.has("--wipe"), command.has("--force"))
            options.leader = try self.leader(command)
            return kind == .kill ? .kill(options) : .restart(options)
        case .freeze, .pause:
            let leader = try self.leader(command)
            return .freeze(.init { ($0.target, $0.leader) = (first, leader) })
        case .partition:
            var cut = FaultSpec.Partition {
                ($0.a, $0.b, $0.oneWay) = (first, second ?? "", oneWay)
            }
            cut.leader = try self.leader(command)
            return .partition(cut)
        case .slow:
            var slow = FaultSpec.Slow { ($0.a, $0.b, $0.oneWay) = (first, second ?? "", oneWay) }
            slow.leader = try self.leader(command)
            slow.latencyUs = try (command.duration("--latency") ?? 0) / 1_000
            slow.jitterUs = try (command.duration("--jitter") ?? 0) / 1_000
            slow.lossPpm = UInt64(try command.read("--loss", .ratio, Quantity.partsPerMillion) ?? 0)
            slow.bandwidth = try command.read("--bandwidth", .bandwidth, Quantity.bandwidth) ?? 0
            return .slow(slow)
        case .clock:
            var clock = FaultSpec.Clock { $0.target = first }
            clock.leader = try self.leader(command)
            clock.offsetNs =
                try command.read("--offset", .signedDuration, Quantity.signedDuration) ?? 0
            clock.driftPpm = Int64(try command.read("--drift", .drift, Quantity.drift) ?? 0)
            return .clock(clock)
        case .disk:
            var disk = FaultSpec.Disk { ($0.target, $0.shape) = (first, command.value("--shape")) }
            disk.leader = try self.leader(command)
            disk.latencyUs = try (command.duration("--latency") ?? 0) / 1_000
            return .disk(disk)
        case .pauseReplication:
            var pause = FaultSpec.PauseReplication { ($0.a, $0.b) = (first, second) }
            (pause.oneWay, pause.tables, pause.key) = (oneWay, tables, try command.singleValue("--key"))
            return .pauseReplication(pause)
        case .pauseIndex:
            return .pauseIndex(.init { ($0.table, $0.index, $0.region) = (first, second, region) })
        case .pauseStream: return .pauseStream(.init { ($0.table, $0.region) = (first, region) })
        case .denyReplication:
            return .denyReplication(.init { ($0.region, $0.tables) = (first, tables) })
        case .endpoint: return .endpoint(try self.outage(command))
        case .regionDown: return .regionDown(try self.outage(command))
        case .request: return .request(try self.effect(command))
        case .emptyDNS: return .emptyDNS(.init { $0.region = first })
        }
    }

    private static func leader(_ command: ParsedCommand) throws(ClusterError) -> FaultSpec.Leader? {
        guard let table = command.value("--table") else {
            guard let option = ["--key", "--region"].first(where: command.has) else { return nil }
            throw ClusterError(
                "\(option) requires the target leader and --table",
                hint: "For example: atoll fault kill leader --table shop --key pk=tea"
            )
        }
        return FaultSpec.Leader {
            ($0.table, $0.key, $0.region) = (
                table, command.value("--key"), command.value("--region")
            )
        }
    }

    private static func effect(_ command: ParsedCommand) throws(ClusterError) -> FaultSpec.Request {
        guard let effect = command.value("--effect") else {
            throw ClusterError(
                "the fault requires --effect",
                hint: "For example: atoll fault request --effect lost-response --nth 1"
            )
        }
        var options = FaultSpec.Request {
            ($0.effect, $0.error) = (effect, command.value("--error"))
        }
        options.selector = try self.selector(command)
        options.selector.region = try command.singleValue("--region")
        options.selector.table = try command.singleValue("--table")
        options.latencyUs = try command.duration("--latency").map { $0 / 1_000 }
        return options
    }

    private static func selector(_ command: ParsedCommand) throws(ClusterError) -> RequestSelector {
        var selector = RequestSelector { $0.table = command.value("--table") }
        let lists = command.values("--operation") + command.values("--operations")
        if !lists.isEmpty {
            selector.operations = lists.flatMap { $0.split(separator: ",") }.map(String.init)
        }
        (selector.index, selector.key) = (
            try command.singleValue("--index"), try command.singleValue("--key")
        )
        (selector.nth, selector.times) = (
            try command.number("--nth"), try command.number("--times")
        )
        selector.sharePpm = try command.read("--share", .ratio, Quantity.partsPerMillion).map(
            UInt64.init
        )
        selector.seed = try command.number("--seed")
        return selector
    }

    private static func outage(_ command: ParsedCommand) throws(ClusterError) -> FaultSpec.Endpoint
    {
        if command.has("--shape"),
            let option = ["--refuse", "--blackhole"].first(where: command.has)
        {
            throw ClusterError("\(option) conflicts with --shape", hint: "Use only --shape.")
        }
        var outage = FaultSpec.Endpoint()
        (outage.region, outage.shape) = (command.positionals[0], command.value("--shape"))
        (outage.refuse, outage.blackhole) = (command.has("--refuse"), command.has("--blackhole"))
        outage.error = command.value("--error").map(JSONValue.string)
        outage.latencyUs = try (command.duration("--latency") ?? 0) / 1_000
        (outage.inFlight, outage.selector) = (
            command.value("--in-flight"), try self.selector(command)
        )
        return outage
    }
}

extension ParsedCommand {
    /// The value of an option that a user might expect to be repeatable, but is not.
    fileprivate func singleValue(_ option: String) throws(ClusterError) -> String? {
        guard self.values(option).count <= 1 else {
            throw ClusterError(
                "\(option) can be given only once",
                hint: "Inject one fault for each."
            )
        }
        return self.value(option)
    }

    func number(_ option: String) throws(ClusterError) -> UInt64? {
        guard let text = self.value(option) else { return nil }
        guard let number = UInt64(text) else {
            throw ClusterError(
                "\(option) \(text) is not a whole number",
                hint: "For example: \(option) 3"
            )
        }
        return number
    }

    func duration(_ option: String) throws(ClusterError) -> UInt64? {
        guard let text = self.value(option) else { return nil }
        return try OptionValue.duration(option, text)
    }

    fileprivate func read<Value>(
        _ option: String,
        _ kind: Quantity.Form,
        _ parse: (String) throws(QuantityError) -> Value
    ) throws(ClusterError) -> Value? {
        guard let text = self.value(option) else { return nil }
        return try OptionValue.read(option, text, kind, parse)
    }
}
