public import CommandKit
import LabKit
public import Primitives
public import Simulation
import Topology

/// The parsed options of `atoll sim`.
public struct SimOptions: Sendable {
    enum Mode: Equatable, Sendable {
        case seeds
        case shrink
        case replay(String)
        case mutationTests
        case placement(Int)
        case scale(ScalabilityBenchmark.ClusterSize)
    }

    var mode = Mode.seeds
    public var firstSeed: UInt64 = 1
    var lastSeed: UInt64 = 1
    /// Whether the user chose `firstSeed` and `lastSeed`.
    var hasSeeds = false
    /// The step between seeds, for one of several processes.
    var stride: UInt64 = 1
    var jobs = 1
    public var overrides = ScenarioGenerator.Overrides()
    public var bug: InjectedBug?
    var isTraced = false
    var isDrawn = false
    var isJSON = false
    var recording: HistoryRecordingFiles?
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
        --tables WHAT: table features: swarm (random; default), plain (none), full (all), churn \
        (create and delete a table), again (recreate it rapidly), overrides (replica settings)
        --requests WHAT: request mix: swarm (default), single, wide, transactions, statements
        --wild: add up to ten regions, any replica count, large items, targeted faults, reboots
        --splits: split and merge partitions in every seed
        --vectors: write vectors and search them
        --power-cut: end with a power cut of all nodes, and check the repair
        --throttles: exhaust capacity in every seed
        --backups: back up and restore tables in every seed
        --caches: send requests through DAX caches, and inject faults into them too
        --strong: use a strongly consistent (MRSC) table in three regions
        --denials: temporarily revoke regions' replication permission
        --disassociations: disassociate one or two replicas, unless the table is MRSC
        --targeted: add request faults, pauses of keys, indexes and streams, and early deliveries
        --immediate: run the nodes in immediate mode in every seed
        --batching N: leaders batch at N concurrent writes in 250 ms (0: always; real nodes: 32), \
        and no seed draws immediate mode
        --situation NAME: force a rare scenario in every seed: refill (replica rebuilds), backlog \
        (replication backlog), poison (records that always fail a trigger), …
        """

    /// The same options, for a command that accepts them without listing them in its help.
    static let hiddenScenarioHelp = scenarioHelp.split(separator: "\n").map { line in
        let synopsis = line.prefix { $0 != ":" }
        return "(\(synopsis))\(line.dropFirst(synopsis.count))"
    }.joined(separator: "\n")

    public init(_ command: ParsedCommand) throws(UsageError) {
        try self.parseSeeds(command)
        if let name = command.positional(at: 0) {
            self.overrides.plan = try Self.loadClusterPlan(topology: name)
            self.arguments.append(name)
        }
        if let text = self.readOptionAndKeepArgument("--for", in: command) {
            self.overrides.duration = try Self.parseDuration(text)
        }
        if let text = self.readOptionAndKeepArgument("--rate", in: command) {
            self.overrides.rate = UInt64(
                try Self.parseInteger(text, option: "--rate", in: 1...1_000_000)
            )
        }
        if let text = self.readOptionAndKeepArgument("--reads", in: command) {
            self.overrides.readPercent = UInt64(
                try Self.parseInteger(text, option: "--reads", in: 0...100)
            )
        }
        if let text = self.readOptionAndKeepArgument("--shape", in: command) {
            guard self.overrides.plan == nil else {
                throw UsageError(
                    "--shape and a topology cannot be combined",
                    hint: "Use only one of them."
                )
            }
            self.overrides.plan = try Self.parseClusterShape(text)
        }
        if let text = self.readOptionAndKeepArgument("--faults", in: command) {
            self.overrides.faults = try Self.parseFaultSelection(text)
        }
        try self.parseOverrides(command)
        if let name = self.readOptionAndKeepArgument("--bug", in: command) {
            guard let bug = InjectedBug(name: name) else {
                let names = InjectedBug.allCases.map(\.name).joined(separator: ", ")
                throw UsageError("unknown bug \"\(name)\"", hint: "Available bugs: \(names)")
            }
            self.bug = bug
        }
        if let text = self.readOptionAndKeepArgument("--check", in: command) {
            try self.parseCheckLevel(text)
        }
        self.isTraced = command.hasOption("--trace")
        self.isDrawn = command.hasOption("--draw")
        self.isJSON = self.readFlagAndKeepArgument("--json", in: command)
        self.recording = HistoryRecordingFiles(for: command)
        self.keepsGoing = command.hasOption("--keep-going")
        self.isWorker = command.hasOption("--worker")
        self.output = command.optionValue("--output")
        if let text = command.optionValue("--jobs") {
            self.jobs = try Self.parseInteger(text, option: "--jobs", in: 1...256)
        }
        if let text = command.optionValue("--stride") {
            self.stride = UInt64(try Self.parseInteger(text, option: "--stride", in: 1...256))
        }
        try self.parseMode(command)
    }

    /// Returns an option's value, and adds the option to `arguments`.
    private mutating func readOptionAndKeepArgument(_ option: String, in command: ParsedCommand)
        -> String?
    {
        guard let text = command.optionValue(option) else { return nil }
        self.arguments += [option, text]
        return text
    }

    /// Returns whether a flag is set, and if so adds it to `arguments`.
    private mutating func readFlagAndKeepArgument(_ option: String, in command: ParsedCommand)
        -> Bool
    {
        if command.hasOption(option) { self.arguments.append(option) }
        return command.hasOption(option)
    }

    private mutating func parseStrongFlag(_ command: ParsedCommand) throws(UsageError) {
        guard self.readFlagAndKeepArgument("--strong", in: command) else { return }
        let regions = self.overrides.plan?.regions.count ?? MRSCTablePlan.regionCount
        guard regions == MRSCTablePlan.regionCount, command.optionValue("--situation") == nil else {
            throw UsageError(
                "--strong needs three regions and cannot be combined with --situation",
                hint: "For example: atoll sim --strong --shape 3x1"
            )
        }
        self.overrides.isStrong = true
    }

    /// Reads the options that force otherwise random features.
    private mutating func parseOverrides(_ command: ParsedCommand) throws(UsageError) {
        self.overrides.isWild = self.readFlagAndKeepArgument("--wild", in: command)
        if self.readFlagAndKeepArgument("--splits", in: command) {
            self.overrides.repartitions = true
        }
        if self.readFlagAndKeepArgument("--throttles", in: command) {
            self.overrides.throttles = true
        }
        if self.readFlagAndKeepArgument("--backups", in: command) { self.overrides.archives = true }
        self.overrides.caches = self.readFlagAndKeepArgument("--caches", in: command)
        self.overrides.deniesReplication = self.readFlagAndKeepArgument("--denials", in: command)
        self.overrides.disassociates = self.readFlagAndKeepArgument(
            "--disassociations",
            in: command
        )
        self.overrides.isTargeted = self.readFlagAndKeepArgument("--targeted", in: command)
        self.overrides.isImmediate = self.readFlagAndKeepArgument("--immediate", in: command)
        self.overrides.hasVectors = self.readFlagAndKeepArgument("--vectors", in: command)
        self.overrides.endsWithPowerCut = self.readFlagAndKeepArgument("--power-cut", in: command)
        if let text = self.readOptionAndKeepArgument("--batching", in: command) {
            self.overrides.batchingThreshold =
                try Self.parseInteger(text, option: "--batching", in: Scenario.batchingThresholds)
        }
        try self.parseStrongFlag(command)
        if let text = self.readOptionAndKeepArgument("--situation", in: command) {
            guard let situation = StressPattern(rawValue: text) else {
                let names = StressPattern.allCases.map(\.rawValue).joined(separator: ", ")
                throw UsageError(
                    "unknown situation \"\(text)\"",
                    hint: "Available situations: \(names)"
                )
            }
            if let lack = self.overrides.plan.flatMap(situation.unmetClusterRequirement) {
                throw UsageError(
                    "the situation \(text) needs \(lack)",
                    hint: "For example: atoll sim --situation \(text) --shape 2x3"
                )
            }
            self.overrides.stressPattern = situation
        }
        if let text = self.readOptionAndKeepArgument("--tables", in: command) {
            guard let tables = ScenarioGenerator.TableFeatures(rawValue: text) else {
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
        if let text = self.readOptionAndKeepArgument("--requests", in: command) {
            guard let requests = ScenarioGenerator.RequestKinds(rawValue: text) else {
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

    private mutating func parseMode(_ command: ParsedCommand) throws(UsageError) {
        if let file = command.optionValue("--replay") { self.mode = .replay(file) }
        if command.hasOption("--shrink") { self.mode = .shrink }
        if command.hasOption("--zoo") { self.mode = .mutationTests }
        if let text = command.optionValue("--placement") {
            let range = RingBalanceAnalysis.nodes
            guard let nodes = Int(text), range.contains(nodes) else {
                throw UsageError(
                    "--placement takes \(range.lowerBound) to \(range.upperBound) nodes",
                    hint: "For example: atoll sim --placement 1000"
                )
            }
            self.mode = .placement(nodes)
        }
        if let text = command.optionValue("--scale") {
            self.mode = .scale(try self.parseClusterSize(text, in: command))
        } else if command.hasOption("--replicas") || command.hasOption("--idle") {
            throw UsageError(
                "--replicas and --idle require --scale",
                hint: "For example: atoll sim --scale 10x3 --replicas 2"
            )
        }
        let modes = ["--replay", "--shrink", "--zoo", "--placement", "--scale"].filter(
            command.hasOption
        )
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
        let isSingle = self.firstSeed == self.lastSeed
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

    private func parseClusterSize(
        _ text: String,
        in command: ParsedCommand
    ) throws(UsageError) -> ScalabilityBenchmark.ClusterSize {
        typealias Size = ScalabilityBenchmark.ClusterSize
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
        if let text = command.optionValue("--replicas") {
            size.replicas = try Self.parseInteger(text, option: "--replicas", in: 1...size.regions)
        }
        if let text = command.optionValue("--idle") {
            size.idleTables = try Self.parseInteger(
                text,
                option: "--idle",
                in: 0...Size.idleTablesMax
            )
        }
        if let text = command.optionValue("--rate") {
            size.writesPerSecond = try Self.parseInteger(
                text,
                option: "--rate",
                in: 1...Size.writesPerSecondMax
            )
        }
        return size
    }

    private mutating func parseSeeds(_ command: ParsedCommand) throws(UsageError) {
        if let text = command.optionValue("--seed") {
            guard let seed = UInt64(text) else {
                throw UsageError(
                    "--seed \(text) is not a valid seed",
                    hint: "A seed is a whole number."
                )
            }
            (self.firstSeed, self.lastSeed, self.hasSeeds) = (seed, seed, true)
        }
        guard let text = command.optionValue("--seeds") else { return }
        let parts = text.split(separator: ".", omittingEmptySubsequences: true)
        guard parts.count == 2, text.contains(".."), let first = UInt64(parts[0]),
            let last = UInt64(parts[1]), first <= last, last - first < .max
        else {
            throw UsageError(
                "--seeds \(text) is not a range of seeds",
                hint: "For example: --seeds 1..100"
            )
        }
        guard command.optionValue("--seed") == nil else {
            throw UsageError("--seed and --seeds cannot be combined", hint: "Use only one of them.")
        }
        (self.firstSeed, self.lastSeed, self.hasSeeds) = (first, last, true)
    }

    private mutating func parseCheckLevel(_ text: String) throws(UsageError) {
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

    private static func parseInteger(
        _ text: String,
        option name: String,
        in range: ClosedRange<Int>
    ) throws(UsageError) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw UsageError(
                "\(name) \(text) is not a number from \(range.lowerBound) to \(range.upperBound)",
                hint: "For example: \(name) \(min(range.upperBound, max(range.lowerBound, 2)))"
            )
        }
        return number
    }

    private static func parseDuration(_ text: String) throws(UsageError) -> Nanoseconds {
        let span = (try? UnitValueParser.parseDuration(text)) ?? 0
        if span >= .milliseconds(100), span <= .seconds(30 * 24 * 3_600) { return span }
        throw UsageError(
            "--for \(text) is not a duration from 100ms to 720h",
            hint: "For example: --for 10m"
        )
    }

    private static func parseFaultSelection(_ text: String) throws(UsageError)
        -> ScenarioGenerator.FaultSelection
    {
        switch text {
        case "swarm": return .swarm
        case "none": return .none
        default:
            var kinds: [FaultKind] = []
            for word in text.split(separator: ",") {
                guard let kind = FaultKind(rawValue: String(word)) else {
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

    private static func parseClusterShape(_ text: String) throws(UsageError) -> ClusterPlan {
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

    private static func loadClusterPlan(topology name: String) throws(UsageError) -> ClusterPlan {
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
