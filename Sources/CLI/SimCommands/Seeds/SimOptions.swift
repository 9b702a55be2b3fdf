public import CommandKit
public import Primitives
public import Simulation
public import Topology

/// The parsed options of `atoll sim`.
public struct SimOptions: Sendable {
    enum Mode: Equatable, Sendable {
        case seeds
        case shrink
        case replay(String)
        case mutationTests
        case placement(Int)
        case scale(ScaleStudy.Size)
    }

    var mode = Mode.seeds
    public var first: UInt64 = 1
    var last: UInt64 = 1
    /// Whether the user chose `first` and `last`.
    var hasSeeds = false
    /// The step between seeds, for one of several processes.
    var stride: UInt64 = 1
    var jobs = 1
    public var overrides = ScenarioGenerator.Overrides()
    public var bug: Bug?
    var isTraced = false
    var isDrawn = false
    var isJSON = false
    var recording: Recording?
    var keepsGoing = false
    var checksInvariants = true
    var keepsHistory = true
    /// Whether this is a child process, which prints records and no summary.
    var isWorker = false
    /// The arguments to pass on to workers and replay commands.
    var arguments: [String] = []
    var output: String?

    /// The help lines for the options that define a scenario.
    public static let scenarioHelp = """
        --for DURATION: virtual time under faults (default 1m)
        --rate N: operations per virtual second (default: random)
        --reads PERCENT: share of reads, half of them strongly consistent (default: random)
        --shape RxN: R equal regions of N nodes, instead of a topology
        --faults LIST: swarm (a random subset; default), none, or kinds: crash,freeze,…
        --tables WHAT: table features: swarm (default), plain, full, churn, again, overrides
        --requests WHAT: request mix: swarm (default), single, wide, transactions, statements
        --wild: add up to ten regions, any replica count, large items, targeted faults, reboots
        --splits: split and merge partitions in every seed
        --vectors: write vectors and search them
        --throttles: exhaust capacity in every seed
        --backups: back up and restore tables in every seed
        --caches: send requests through DAX caches, and inject faults into them too
        --strong: use a strongly consistent (MRSC) table in three regions
        --denials: temporarily revoke regions' replication permission
        --disassociations: disassociate one or two replicas, unless the table is MRSC
        --targeted: add request faults, pauses of keys, indexes and streams, and early deliveries
        --immediate: run the nodes in immediate mode
        --situation NAME: force a rare scenario in every seed: refill, backlog, poison, …
        """

    public init(_ command: ParsedCommand) throws(UsageError) {
        try self.readSeeds(command)
        if let name = command.positional(0) {
            self.overrides.plan = try Self.plan(name)
            self.arguments.append(name)
        }
        if let text = self.forwardedValue(of: "--for", in: command) {
            self.overrides.duration = try Self.duration(text)
        }
        if let text = self.forwardedValue(of: "--rate", in: command) {
            self.overrides.rate = UInt64(try Self.number(text, "--rate", 1...1_000_000))
        }
        if let text = self.forwardedValue(of: "--reads", in: command) {
            self.overrides.readPercent = UInt64(try Self.number(text, "--reads", 0...100))
        }
        if let text = self.forwardedValue(of: "--shape", in: command) {
            guard self.overrides.plan == nil else {
                throw UsageError(
                    "--shape and a topology cannot be combined",
                    hint: "Use only one of them."
                )
            }
            self.overrides.plan = try Self.shape(text)
        }
        if let text = self.forwardedValue(of: "--faults", in: command) {
            self.overrides.faults = try Self.faults(text)
        }
        try self.readOverrides(command)
        if let name = self.forwardedValue(of: "--bug", in: command) {
            guard let bug = Bug(name: name) else {
                let names = Bug.allCases.map(\.name).joined(separator: ", ")
                throw UsageError("unknown bug \"\(name)\"", hint: "Available bugs: \(names)")
            }
            self.bug = bug
        }
        if let text = self.forwardedValue(of: "--check", in: command) { try self.readChecks(text) }
        self.isTraced = command.has("--trace")
        self.isDrawn = command.has("--draw")
        self.isJSON = self.forwardedFlag("--json", in: command)
        self.recording = Recording(for: command)
        self.keepsGoing = command.has("--keep-going")
        self.isWorker = command.has("--worker")
        self.output = command.value("--output")
        if let text = command.value("--jobs") {
            self.jobs = try Self.number(text, "--jobs", 1...256)
        }
        if let text = command.value("--stride") {
            self.stride = UInt64(try Self.number(text, "--stride", 1...256))
        }
        try self.readMode(command)
    }

    /// Returns an option's value, and adds the option to `arguments`.
    private mutating func forwardedValue(of option: String, in command: ParsedCommand) -> String? {
        guard let text = command.value(option) else { return nil }
        self.arguments += [option, text]
        return text
    }

    /// Returns whether a flag is set, and if so adds it to `arguments`.
    private mutating func forwardedFlag(_ option: String, in command: ParsedCommand) -> Bool {
        if command.has(option) { self.arguments.append(option) }
        return command.has(option)
    }

    private mutating func readStrong(_ command: ParsedCommand) throws(UsageError) {
        guard self.forwardedFlag("--strong", in: command) else { return }
        let regions = self.overrides.plan?.regions.count ?? StrongTablePlan.regionCount
        guard regions == StrongTablePlan.regionCount, command.value("--situation") == nil else {
            throw UsageError(
                "--strong needs three regions and cannot be combined with --situation",
                hint: "For example: atoll sim --strong --shape 3x1"
            )
        }
        self.overrides.isStrong = true
    }

    /// Reads the options that force otherwise random features.
    private mutating func readOverrides(_ command: ParsedCommand) throws(UsageError) {
        self.overrides.isWild = self.forwardedFlag("--wild", in: command)
        if self.forwardedFlag("--splits", in: command) { self.overrides.repartitions = true }
        if self.forwardedFlag("--throttles", in: command) { self.overrides.throttles = true }
        if self.forwardedFlag("--backups", in: command) { self.overrides.archives = true }
        self.overrides.caches = self.forwardedFlag("--caches", in: command)
        self.overrides.denies = self.forwardedFlag("--denials", in: command)
        self.overrides.disassociates = self.forwardedFlag("--disassociations", in: command)
        self.overrides.isTargeted = self.forwardedFlag("--targeted", in: command)
        self.overrides.isImmediate = self.forwardedFlag("--immediate", in: command)
        self.overrides.hasVectors = self.forwardedFlag("--vectors", in: command)
        try self.readStrong(command)
        if let text = self.forwardedValue(of: "--situation", in: command) {
            guard let situation = StressPattern(rawValue: text) else {
                let names = StressPattern.allCases.map(\.rawValue).joined(separator: ", ")
                throw UsageError(
                    "unknown situation \"\(text)\"",
                    hint: "Available situations: \(names)"
                )
            }
            if let lack = self.overrides.plan.flatMap(situation.missingRequirement) {
                throw UsageError(
                    "the situation \(text) needs \(lack)",
                    hint: "For example: atoll sim --situation \(text) --shape 2x3"
                )
            }
            self.overrides.stressPattern = situation
        }
        if let text = self.forwardedValue(of: "--tables", in: command) {
            guard let tables = ScenarioGenerator.Tables(rawValue: text) else {
                throw UsageError(
                    "--tables \(text) is not valid",
                    hint: "plain: items only; swarm: some seeds add indexes, TTL or a second "
                        + "table that is created and deleted; full: all of these; churn: only "
                        + "the second table; again: the second table, recreated rapidly; "
                        + "overrides: the second table, with settings for each replica."
                )
            }
            self.overrides.tables = tables
        }
        if let text = self.forwardedValue(of: "--requests", in: command) {
            guard let requests = ScenarioGenerator.Requests(rawValue: text) else {
                throw UsageError(
                    "--requests \(text) is not valid",
                    hint: "single: one item per request; swarm: a random mix; wide, "
                        + "transactions, statements: multi-item requests, transactions or "
                        + "PartiQL in every seed."
                )
            }
            self.overrides.requests = requests
        }
    }

    private mutating func readMode(_ command: ParsedCommand) throws(UsageError) {
        if let file = command.value("--replay") { self.mode = .replay(file) }
        if command.has("--shrink") { self.mode = .shrink }
        if command.has("--zoo") { self.mode = .mutationTests }
        if let text = command.value("--placement") {
            let range = PlacementStudy.nodes
            guard let nodes = Int(text), range.contains(nodes) else {
                throw UsageError(
                    "--placement takes \(range.lowerBound) to \(range.upperBound) nodes",
                    hint: "For example: atoll sim --placement 1000"
                )
            }
            self.mode = .placement(nodes)
        }
        if let text = command.value("--scale") {
            self.mode = .scale(try self.size(text, command))
        } else if command.has("--replicas") || command.has("--idle") {
            throw UsageError(
                "--replicas and --idle require --scale",
                hint: "For example: atoll sim --scale 10x3 --replicas 2"
            )
        }
        let modes = ["--replay", "--shrink", "--zoo", "--placement", "--scale"].filter(command.has)
        guard !self.isTraced || !self.isDrawn else {
            throw UsageError(
                "--trace and --draw cannot be combined",
                hint: "Run the seed once with each."
            )
        }
        guard modes.count <= 1 else {
            throw UsageError(
                modes.joined(separator: " and ") + " cannot be combined",
                hint: "Use only one of them."
            )
        }
        let isSingle = self.first == self.last
        if self.mode == .shrink, !isSingle {
            throw UsageError(
                "--shrink takes one seed",
                hint: "For example: atoll sim --shrink --seed 17"
            )
        }
        if self.isTraced || self.isDrawn || self.recording != nil, !isSingle {
            throw UsageError(
                "--trace, --draw and --record take one seed",
                hint: "For example: atoll sim --seed 17 --trace"
            )
        }
    }

    private func size(
        _ text: String,
        _ command: ParsedCommand
    ) throws(UsageError) -> ScaleStudy.Size {
        typealias Size = ScaleStudy.Size
        let parts = text.split(separator: "x").map { Int($0) ?? 0 }
        guard parts.count == 2, (1...Size.regionsMax).contains(parts[0]),
            (1...Size.nodesPerRegionMax).contains(parts[1]), parts[0] * parts[1] <= Size.nodesMax
        else {
            throw UsageError(
                "--scale \(text) is not valid",
                hint: "For example: --scale 10x3 (at most \(Size.regionsMax) regions, "
                    + "\(Size.nodesPerRegionMax) nodes in each and \(Size.nodesMax) in all)"
            )
        }
        var size = Size(regions: parts[0], nodesPerRegion: parts[1])
        if let text = command.value("--replicas") {
            size.replicas = try Self.number(text, "--replicas", 1...size.regions)
        }
        if let text = command.value("--idle") {
            size.idleTables = try Self.number(text, "--idle", 0...Size.idleTablesMax)
        }
        if let text = command.value("--rate") {
            size.writesPerSecond = try Self.number(text, "--rate", 1...Size.writesPerSecondMax)
        }
        return size
    }

    private mutating func readSeeds(_ command: ParsedCommand) throws(UsageError) {
        if let text = command.value("--seed") {
            guard let seed = UInt64(text) else {
                throw UsageError(
                    "--seed \(text) is not a valid seed",
                    hint: "A seed is a whole number."
                )
            }
            (self.first, self.last, self.hasSeeds) = (seed, seed, true)
        }
        guard let text = command.value("--seeds") else { return }
        let parts = text.split(separator: ".", omittingEmptySubsequences: true)
        guard parts.count == 2, text.contains(".."), let first = UInt64(parts[0]),
            let last = UInt64(parts[1]), first <= last
        else {
            throw UsageError(
                "--seeds \(text) is not a range of seeds",
                hint: "For example: --seeds 1..100"
            )
        }
        guard command.value("--seed") == nil else {
            throw UsageError("--seed and --seeds cannot be combined", hint: "Use only one of them.")
        }
        (self.first, self.last, self.hasSeeds) = (first, last, true)
    }

    private mutating func readChecks(_ text: String) throws(UsageError) {
        switch text {
        case "all": break
        case "history": self.checksInvariants = false
        case "none":
            self.checksInvariants = false
            self.keepsHistory = false
        default:
            throw UsageError(
                "--check \(text) is not valid",
                hint: "all: invariants and histories; history: no invariants; none: neither."
            )
        }
    }

    private static func number(
        _ text: String,
        _ name: String,
        _ range: ClosedRange<Int>
    ) throws(UsageError) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw UsageError(
                "\(name) \(text) is not a number from \(range.lowerBound) to \(range.upperBound)",
                hint: "For example: \(name) \(min(range.upperBound, max(range.lowerBound, 2)))"
            )
        }
        return number
    }

    private static func duration(_ text: String) throws(UsageError) -> Nanoseconds {
        let span = (try? Quantity.duration(text)) ?? 0
        if span >= .milliseconds(100), span <= .seconds(30 * 24 * 3_600) { return span }
        throw UsageError(
            "--for \(text) is not a duration from 100ms to 720h",
            hint: "For example: --for 10m"
        )
    }

    private static func faults(_ text: String) throws(UsageError) -> ScenarioGenerator.Faults {
        switch text {
        case "swarm": return .swarm
        case "none": return .none
        default:
            var kinds: [FaultKind] = []
            for word in text.split(separator: ",") {
                guard let kind = FaultKind(rawValue: word == "pause" ? "freeze" : String(word))
                else {
                    let names = FaultKind.allCases.map(\.rawValue).joined(separator: ", ")
                    throw UsageError(
                        "unknown fault \"\(word)\"",
                        hint: "Use swarm, none, or any of: \(names)"
                    )
                }
                kinds.append(kind)
            }
            guard !kinds.isEmpty else {
                throw UsageError("--faults is empty", hint: "For example: --faults crash,freeze")
            }
            return .kinds(kinds)
        }
    }

    private static func shape(_ text: String) throws(UsageError) -> ClusterPlan {
        let parts = text.split(separator: "x").compactMap { Int($0) }
        let names = ClusterPlan.regionNames
        guard parts.count == 2, (1...names.count).contains(parts[0]), (1...100).contains(parts[1])
        else {
            throw UsageError(
                "--shape \(text) is not valid",
                hint: "For example: --shape 3x3 (at most \(names.count) regions of 100 nodes)"
            )
        }
        let regions = Array(names.prefix(parts[0]))
        return ClusterPlan(name: text, regions: regions, nodesPerRegion: parts[1])
    }

    private static func plan(_ name: String) throws(UsageError) -> ClusterPlan {
        do throws(TopologyError) {
            return ClusterPlan(try Topology.load(nameOrPath: name))
        } catch {
            throw UsageError(error.description, hint: "Check a file: atoll topology check FILE")
        }
    }

    public var simulation: SimulationOptions {
        var options = SimulationOptions()
        options.bug = self.bug
        options.checksInvariants = self.checksInvariants
        options.keepsHistory = self.keepsHistory
        return options
    }
}

extension ClusterPlan {
    /// A topology file's cluster, with exactly its links and clocks.
    public init(_ topology: Topology) {
        self.init(name: topology.name, regions: [], nodesPerRegion: 0)
        self.regions = topology.regions.map { Region(name: $0.name, nodes: $0.nodes.count) }
        self.replicationFactor = topology.replicationFactor
        self.partitionsPerTable = topology.partitionsPerNewTable
        self.isImmediate = topology.tables.isImmediate
        self.isHybrid = topology.timestamps == .hybrid
        self.durability = topology.durability == .disk ? .disk : .process
        self.syncTime = self.durability == .disk ? .microseconds(500) : 0
        self.replicationDelay = topology.replication
        self.time = topology.tables.time
        self.links = topology.regions.map { from in
            topology.regions.map { to in
                from.id == to.id
                    ? LinkSettings(latency: topology.zoneLatency)
                    : topology.linkSettings(from: from.id, to: to.id)
            }
        }
        let isBounded = self.links.contains { row in row.contains { $0.bandwidth != nil } }
        if isBounded { self.streams = .bytes }
        self.clocks = topology.nodes.map {
            ClockSetting(offset: $0.clock.offsetNanoseconds, drift: $0.clock.driftPPM)
        }
    }
}
