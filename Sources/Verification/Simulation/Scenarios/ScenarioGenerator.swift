public import Primitives

/// Draws a scenario from a seed: topology, links, clocks, disks, workload and what breaks.
///
/// Swarm testing (Groce et al., ISSTA 2012): each seed leaves out most of what could happen, so
/// that rare combinations of the rest come up.
public struct ScenarioGenerator: Sendable {
    /// The settings that are fixed instead of drawn at random.
    public struct Overrides: Sendable {
        /// The cluster, or nil for a random one.
        public var plan: ClusterPlan?
        public var rate: UInt64?
        /// The percentage of operations that are reads, half of them strong.
        public var readPercent: UInt64?
        public var duration: Nanoseconds = .seconds(60)
        public var faults = FaultSelection.swarm
        public var tables = TableFeatures.swarm
        public var requests = RequestKinds.swarm
        /// Sizes and faults are drawn from wider ranges.
        public var isWild = false
        /// Whether partitions are split and merged, or nil to decide by seed.
        public var repartitions: Bool?
        /// Whether capacity runs out, or nil to decide by seed.
        public var throttles: Bool?
        /// Whether tables are archived and restored, or nil to decide by seed.
        public var archives: Bool?
        /// Whether every seed runs in immediate mode.
        public var isImmediate = false
        /// The batching threshold, or nil to draw both it and immediate mode, which never batches.
        public var batchingThreshold: Int?
        /// Whether clients also write and search vectors.
        public var hasVectors = false
        /// Whether clients use caches, which selecting cache faults also enables.
        public var caches = false
        /// Whether the table is an MRSC table, in which case the cluster must have three regions.
        public var isStrong = false
        /// Regions lose their permission to replicate, and get it back in time.
        public var deniesReplication = false
        /// Operators disassociate one or two replicas of an MREC table.
        public var disassociates = false
        /// Whether the nodes run without syncing, and all lose power at the end.
        public var endsWithPowerCut = false
        /// Adds every kind of ``RequestOrReplicationFault`` to the other faults.
        public var isTargeted = false
        /// The stress pattern, or nil to draw one for some wild seeds.
        public var stressPattern: StressPattern?

        public init() {}
    }

    /// The table features to generate.
    public enum TableFeatures: String, CaseIterable, Sendable {
        /// No indexes, TTL or stream.
        case plain
        /// Indexes in some seeds, a time to live in some.
        case swarm
        /// Indexes, TTL, a stream and table churn in every seed.
        case full
        /// Only table churn.
        case churn
        /// Only table churn, with rapid creation and deletion.
        case again
        /// Only table churn, with concurrent changes to replica settings.
        case overrides
    }

    /// The kinds of request that clients send.
    public enum RequestKinds: String, CaseIterable, Sendable {
        /// One item at a time.
        case single
        /// Several items in some seeds: batches, queries and scans.
        case swarm
        /// Multi-item requests in every seed.
        case wide
        /// Transactions in every seed.
        case transactions
        /// In PartiQL in every seed: for one item, for several, and transactions that read.
        case statements
    }

    /// The kinds of fault to inject.
    public enum FaultSelection: Equatable, Sendable {
        case none
        /// A random subset of the kinds that are not opt-in.
        case swarm
        /// Exactly these, in every seed.
        case kinds([FaultKind])
    }

    var random: SplitMix64

    init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    public static func makeScenario(seed: UInt64, overrides given: Overrides) -> Scenario {
        var swarm = ScenarioGenerator(seed: seed ^ 0x5EED_0F57_A7E5)
        return swarm.generate(seed: seed, overrides: given)
    }

    private mutating func generate(seed: UInt64, overrides given: Overrides) -> Scenario {
        // Every concern draws from a generator of its own.
        var plans = self.makeChildGenerator()
        var loads = self.makeChildGenerator()
        var faults = self.makeChildGenerator()
        var bends = ScenarioGenerator(seed: seed ^ 0x517A_7104)
        let situation = bends.chooseStressPattern(given)
        var plan =
            given.plan ?? situation.map { plans.generateCluster(for: $0) }
            ?? plans.generateCluster(like: given)
        if given.isWild, given.plan == nil, situation == nil { plans.varyRegionSizes(in: &plan) }
        var scenario = Scenario(
            seed: seed,
            plan: plan,
            workload: loads.generateWorkload(for: plan, overrides: given),
            duration: given.duration
        )
        if loads.random.randomBool(1, outOf: 2) {
            scenario.logRetained = 20 + loads.random.next(below: 400)
        }
        var kinds = faults.chooseFaultKinds(given.faults)
        // Power loss is allowed if every turn is synced, because no acknowledged data can be lost.
        if plan.durability == .disk, given.faults == .swarm, faults.random.randomBool(1, outOf: 2) {
            kinds.append(.power)
        }
        scenario.losesPower = kinds.contains(.power)
        scenario.faults = faults.generateFaults(kinds, for: scenario)
        // These are drawn last and in a fixed order, so that they do not shift earlier draws.
        var tables = self.makeChildGenerator()
        scenario.workload.table = tables.generateTablePlan(given.tables, duration: given.duration)
        var wide = self.makeChildGenerator()
        scenario.workload.multiItem = wide.generateMultiItemPlan(given.requests)
        var churn = self.makeChildGenerator()
        scenario.churn = churn.generateChurnPlan(given.tables)
        var late = self.makeChildGenerator()
        if given.faults == .swarm { scenario.faults += late.generateExtraFaults(scenario) }
        var bank = self.makeChildGenerator()
        scenario.bank = bank.generateBankPlan(requests: given.requests, cluster: plan)
        scenario.hasVectors = given.hasVectors
        scenario.workload.multiItem.transactPercent = bank.randomTransactionPercent(given.requests)
        var texts = self.makeChildGenerator()
        scenario.workload.statementPercent = texts.randomPartiQLPercent(given.requests)
        var wild = self.makeChildGenerator()
        if given.isWild { wild.addHeavyLoadAndRareFaults(to: &scenario, overrides: given) }
        if let situation {
            bends.applyStressPattern(to: &scenario, pattern: situation, overrides: given)
        }
        Self.addNodeChanges(to: &scenario, overrides: given)
        wild.pauseReplicationAtReboots(in: &scenario, faults: given.faults)
        if situation == nil {
            scenario.repartitions = Self.generateRepartitionPlan(seed: seed, overrides: given)
        }
        if situation == nil {
            scenario.capacity = Self.randomCapacityLimit(for: scenario, overrides: given)
        }
        if situation == nil || given.archives == true {
            scenario.backups = Self.generateBackupPlan(for: scenario, overrides: given)
        }
        if situation == nil { Self.addTimeScale(to: &scenario, overrides: given) }
        Self.convertToMRSC(&scenario, overrides: given)
        Self.addCaches(to: &scenario, overrides: given)
        Self.addReplicationDenials(to: &scenario, overrides: given)
        Self.addTargetedFaults(to: &scenario, overrides: given)
        Self.addDisassociations(to: &scenario, overrides: given)
        Self.chooseWriteMode(for: &scenario, overrides: given)
        scenario.adaptToSleepAndRebootFaults()
        if given.endsWithPowerCut { scenario.addPowerCut() }
        return scenario
    }

    // MARK: Chance

    private mutating func makeChildGenerator() -> ScenarioGenerator {
        ScenarioGenerator(seed: self.random.next())
    }

    mutating func randomElement<Element>(of choices: [Element]) -> Element {
        self.random.pick(from: choices)
    }

    /// Returns a value in the range, with each power of two equally likely.
    mutating func randomLogUniformDuration(_ low: Nanoseconds, _ high: Nanoseconds) -> Nanoseconds {
        var doublings: UInt64 = 0
        while low << (doublings + 1) <= high { doublings += 1 }
        let base = low << self.random.next(below: doublings + 1)
        return min(high, base + self.random.next(below: base))
    }

    private mutating func randomSignedOffset(_ limit: UInt64) -> Int64 {
        Int64(self.random.next(below: 2 * limit + 1)) - Int64(limit)
    }

    // MARK: Cluster

    private mutating func generateCluster() -> ClusterPlan {
        let regions = self.randomElement(of: [1, 2, 2, 2, 3, 3, 3, 4])
        return self.generateCluster(
            regions: regions,
            nodes: self.randomElement(of: [3, 3, 3, 3, 4, 5])
        )
    }

    mutating func generateCluster(regions: Int, nodes: Int) -> ClusterPlan {
        var plan = ClusterPlan(
            name: "drawn",
            regions: Array(ClusterPlan.regionNames.prefix(regions)),
            nodesPerRegion: nodes
        )
        plan.partitionsPerTable = self.randomElement(of: [1, 2, 2, 4])
        plan.usesHybridClocks = !self.random.randomBool(1, outOf: 8)
        plan.durability = self.randomElement(of: ClusterPlan.Durability.allCases)
        plan.transport = self.random.randomBool(1, outOf: 4) ? .bytes : .values
        if self.random.randomBool(3, outOf: 5) {
            plan.turnMax = self.randomLogUniformDuration(2_000, 500_000)
        }
        if plan.durability == .disk {
            plan.syncTime = self.randomLogUniformDuration(20_000, 4_000_000)
        }
        for from in 0..<regions {
            for to in 0..<regions {
                plan.links[from][to] = self.randomLink(
                    isIntraRegion: from == to,
                    transport: plan.transport
                )
            }
        }
        self.randomizeClocks(&plan)
        return plan
    }

    private mutating func randomLink(
        isIntraRegion isNear: Bool,
        transport streams: ClusterPlan.Transport
    ) -> LinkSettings {
        var link = LinkSettings()
        link.latency =
            isNear
            ? self.randomLogUniformDuration(50_000, 2_000_000)
            : self.randomLogUniformDuration(2_000_000, 150_000_000)
        if self.random.randomBool(1, outOf: 2) {
            link.jitter = self.random.next(below: link.latency / 2 + 1)
        }
        if !isNear, self.random.randomBool(1, outOf: 4) {
            link.lossPerMillion = UInt32(self.random.next(below: 5_000))
        }
        if !isNear, streams == .bytes, self.random.randomBool(1, outOf: 3) {
            link.bandwidth = self.randomLogUniformDuration(200_000, 20_000_000)
        }
        return link
    }

    private mutating func generateCluster(like given: Overrides) -> ClusterPlan {
        if given.isStrong { return self.generateMRSCCluster() }
        return given.isWild ? self.generateEdgeCaseCluster() : self.generateCluster()
    }

    mutating func randomizeClocks(_ plan: inout ClusterPlan) {
        if self.random.randomBool(1, outOf: 4) {
            plan.clockResolution = self.randomElement(of: [1_000_000, 10_000_000])
        }
        guard self.random.randomBool(1, outOf: 2) else { return }
        let offsetMax = self.randomLogUniformDuration(100_000, 2_000_000_000)
        let driftMax = self.randomLogUniformDuration(1, 500)
        for node in plan.clocks.indices {
            plan.clocks[node].offset = self.randomSignedOffset(offsetMax)
            plan.clocks[node].drift = Int32(self.randomSignedOffset(driftMax))
        }
    }

    // MARK: Workload

    private mutating func generateWorkload(for plan: ClusterPlan, overrides given: Overrides)
        -> WorkloadPlan
    {
        var regions = Array(plan.regions.indices)
        if regions.count > 1, self.random.randomBool(1, outOf: 3) {
            regions = [self.randomElement(of: regions)]
        } else if regions.count > 2, self.random.randomBool(1, outOf: 2) {
            regions.remove(at: self.random.nextInt(below: regions.count))
        }
        var load = WorkloadPlan(regions: regions)
        let rate = self.randomLogUniformDuration(20, 400)
        load.rate = given.rate ?? rate
        load.keys = Int(self.randomLogUniformDuration(3, 120))
        load.hotPercent = self.randomElement(of: [0, 30, 60, 90])
        load.keysHaveHomeRegions = self.random.randomBool(1, outOf: 2)
        load.clientsPerRegion = Int(self.randomLogUniformDuration(4, 32))
        load.attemptsMax = self.randomElement(of: [1, 1, 3])
        load.timeout = self.randomLogUniformDuration(300_000_000, 10_000_000_000)
        load.latencyMax = self.randomLogUniformDuration(10_000, 4_000_000)
        load.padding =
            self.random.randomBool(1, outOf: 4) ? Int(self.randomLogUniformDuration(100, 4_000)) : 0
        load.mix.put = self.random.next(below: 40)
        load.mix.update = self.random.next(below: 30)
        load.mix.conditionalPut = self.random.next(below: 40)
        load.mix.delete = self.random.next(below: 20)
        load.mix.strongGet = 5 + self.random.next(below: 40)
        load.mix.eventualGet = self.random.next(below: 40)
        if let percent = given.readPercent {
            let writes = 100 - percent
            load.mix.put = writes * 2
            load.mix.update = writes
            load.mix.conditionalPut = writes / 2
            load.mix.delete = writes - writes / 2
            load.mix.strongGet = percent * 2
            load.mix.eventualGet = percent * 2
        }
        if given.rate != nil {
            // Provide enough clients to sustain the requested rate.
            load.clientsPerRegion = max(load.clientsPerRegion, Int(min(4_000, load.rate)))
        }
        return load
    }

    // MARK: Faults

    private mutating func chooseFaultKinds(_ faults: FaultSelection) -> [FaultKind] {
        switch faults {
        case .none: return []
        case .kinds(let kinds): return kinds
        case .swarm:
            let isFaultFree = self.random.randomBool(1, outOf: 16)
            let known = FaultKind.allCases.filter {
                !(FaultKind.drawnLast + FaultKind.optIn + FaultKind.wild + [.nodes]).contains($0)
            }
            return known.filter { kind in
                let isDrawn = self.random.randomBool(2, outOf: 5)
                return isDrawn && !isFaultFree && kind != .power
            }
        }
    }

    mutating func generateFaults(_ kinds: [FaultKind], for scenario: Scenario) -> [PlannedFault] {
        guard !kinds.isEmpty else { return [] }
        let gap = self.randomLogUniformDuration(300_000_000, 15_000_000_000)
        let longest = self.randomLogUniformDuration(1_000_000_000, 20_000_000_000)
        var planned: [PlannedFault] = []
        var at = self.random.next(below: gap)
        while at < scenario.duration, planned.count < 2_000 {
            let lasts = self.randomLogUniformDuration(20_000_000, longest)
            if let fault = self.randomFault(self.randomElement(of: kinds), for: scenario) {
                let span = fault.isInstant ? 0 : lasts
                planned.append(PlannedFault(at: at, lasts: span, fault: fault))
            }
            at += 1 + self.random.next(below: 2 * gap)
        }
        return planned
    }

    /// Adds faults of the kinds in ``FaultKind/drawnLast`` for one seed in three.
    private mutating func generateExtraFaults(_ scenario: Scenario) -> [PlannedFault] {
        guard self.random.randomBool(1, outOf: 3) else { return [] }
        let kinds = FaultKind.drawnLast.filter { _ in self.random.randomBool(1, outOf: 2) }
        return self.generateFaults(
            kinds.isEmpty ? [self.randomElement(of: FaultKind.drawnLast)] : kinds,
            for: scenario
        )
    }

    mutating func randomNode(in plan: ClusterPlan) -> Int {
        self.random.nextInt(below: plan.nodeCount)
    }

    mutating func randomRegion(in plan: ClusterPlan) -> Int {
        self.random.nextInt(below: plan.regions.count)
    }

    private mutating func randomNodePair(in plan: ClusterPlan) -> (Int, Int) {
        let from = self.randomNode(in: plan)
        let mates = plan.nodes(in: plan.regionOfNode[from]).filter { $0 != from }
        // Mostly inside a region.
        if !mates.isEmpty, self.random.randomBool(3, outOf: 4) {
            return (from, self.randomElement(of: mates))
        }
        let to = self.randomNode(in: plan)
        return (from, to == from ? (from + 1) % plan.nodeCount : to)
    }

    mutating func randomRegionPair(in plan: ClusterPlan) -> (Int, Int)? {
        guard plan.regions.count > 1 else { return nil }
        let from = self.randomRegion(in: plan)
        let step = 1 + self.random.nextInt(below: plan.regions.count - 1)
        return (from, (from + step) % plan.regions.count)
    }

    /// One fault of a kind; nil where the cluster has nothing that could break like that.
    private mutating func randomFault(_ kind: FaultKind, for scenario: Scenario) -> Fault? {
        let plan = scenario.plan
        switch kind {
        case .crash: return .crash(node: self.randomNode(in: plan))
        case .power: return .powerLoss(node: self.randomNode(in: plan))
        case .freeze: return .freeze(node: self.randomNode(in: plan))
        case .diskLoss: return .diskLoss(node: self.randomNode(in: plan))
        case .region: return .regionCrash(region: self.randomRegion(in: plan))
        case .partition:
            let node = self.randomNode(in: plan)
            // Both ways, one of them, or a single link.
            let direction = self.random.next(below: 4)
            guard direction == 3 else {
                return .isolate(node: node, inbound: direction != 2, outbound: direction != 1)
            }
            let (from, to) = self.randomNodePair(in: plan)
            return .cut(from: from, to: to)
        case .regionCut:
            guard let (from, to) = self.randomRegionPair(in: plan) else { return nil }
            return self.random.randomBool(1, outOf: 3)
                ? .regionIsolate(region: from) : .regionCut(from: from, to: to)
        case .stall:
            let (from, to) = self.randomNodePair(in: plan)
            return .stall(from: from, to: to)
        case .reset:
            let (from, to) = self.randomNodePair(in: plan)
            guard let (one, other) = self.randomRegionPair(in: plan),
                self.random.randomBool(1, outOf: 2)
            else {
                return .reset(from: from, to: to)
            }
            return .regionReset(from: one, to: other)
        case .slow, .clock, .slowDisk, .fullDisk, .bitRot, .replication, .rejoin:
            return self.randomDegradationFault(kind, for: scenario)
        case .wipe: return .wipe(node: self.randomNode(in: plan))
        case .ambush: return .ambush(region: self.randomRegion(in: plan))
        // Node changes are drawn separately, because each depends on the earlier ones.
        case .nodes: return nil
        // `addCaches` draws these.
        case .cache: return nil
        // `addTargetedFaults` draws these.
        case .request, .keyPause, .indexPause, .streamPause, .deliver: return nil
        case .sleep: return .sleep(self.randomOfflineDuration())
        case .reboot:
            return .reboot(away: self.randomOfflineDuration(), uptime: self.randomUptime())
        case .silence:
            let node = self.randomNode(in: plan)
            let direction = self.random.next(below: 3)
            return .silence(node: node, inbound: direction != 1, outbound: direction != 0)
        case .regionClock:
            let region = self.randomRegion(in: plan)
            // A second or a week, ahead as often as behind.
            return .regionClock(
                region: region,
                by: self.randomSignedOffset(self.randomLogUniformDuration(1 << 30, 1 << 49))
            )
        case .endpoint:
            let region = self.randomRegion(in: plan)
            let delay = self.randomLogUniformDuration(1_000_000, 2_000_000_000)
            let shapes: [SimulatedEndpointFault] = [
                .reject, .silent, .holding, .errors, .slow(delay),
            ]
            return .endpoint(region: region, self.randomElement(of: shapes))
        }
    }

    private mutating func randomDegradationFault(_ kind: FaultKind, for scenario: Scenario)
        -> Fault?
    {
        let plan = scenario.plan
        let node = self.randomNode(in: plan)
        switch kind {
        case .slow: return self.randomSlowLinkFault(in: plan)
        case .clock:
            if self.random.randomBool(1, outOf: 2) {
                let limit = self.randomLogUniformDuration(1_000_000, 5_000_000_000)
                return .clockStep(node: node, by: self.randomSignedOffset(limit))
            }
            var setting = ClusterPlan.ClockSetting()
            setting.offset = self.randomSignedOffset(
                self.randomLogUniformDuration(1_000_000, 5_000_000_000)
            )
            setting.drift = Int32(self.randomSignedOffset(2_000))
            return .clock(node: node, setting)
        case .slowDisk:
            return .slowDisk(node: node, self.randomLogUniformDuration(1_000_000, 500_000_000))
        case .fullDisk:
            return self.random.randomBool(1, outOf: 2)
                ? .fullDisk(node: node) : .brokenDisk(node: node)
        case .bitRot:
            let space = self.randomElement(of: [UInt8(1), 2, 3, 3])
            return .bitRot(node: node, space: space, place: self.random.next(below: 40))
        case .replication:
            return self.randomRegionPair(in: plan).map { .pauseReplication(from: $0.0, to: $0.1) }
        case .rejoin:
            // Choose only regions without clients, because a leaving region loses its unreplicated
            // writes.
            let idle = plan.regions.indices.filter { !scenario.workload.regions.contains($0) }
            return idle.isEmpty ? nil : .rejoin(region: self.randomElement(of: idle))
        case .crash, .power, .freeze, .diskLoss, .region, .partition, .regionCut, .stall, .reset,
            .wipe, .silence, .regionClock, .endpoint, .ambush, .sleep, .reboot, .nodes, .cache,
            .request, .keyPause, .indexPause, .streamPause, .deliver:
            return nil
        }
    }

    private mutating func randomSlowLinkFault(in plan: ClusterPlan) -> Fault {
        let region = self.randomRegion(in: plan)
        let (from, to) = self.randomRegionPair(in: plan) ?? (region, region)
        let isNear = self.random.randomBool(1, outOf: 3) || from == to
        var settings = LinkSettings()
        settings.latency =
            isNear
            ? self.randomLogUniformDuration(500_000, 300_000_000)
            : self.randomLogUniformDuration(10_000_000, 2_000_000_000)
        settings.jitter = self.random.next(below: settings.latency + 1)
        settings.lossPerMillion = UInt32(
            self.random.next(below: self.randomElement(of: [1, 1_000, 50_000]))
        )
        if plan.transport == .bytes, self.random.randomBool(1, outOf: 3) {
            settings.bandwidth = self.randomLogUniformDuration(20_000, 2_000_000)
        }
        return isNear ? .link(from: from, to: from, settings) : .link(from: from, to: to, settings)
    }
}

extension Fault {
    /// Whether the fault has no duration.
    var isInstant: Bool {
        switch self {
        case .reset, .regionReset, .bitRot, .sleep, .nodes, .targeted(.deliver): true
        case .crash, .powerLoss, .freeze, .diskLoss, .wipe, .regionCrash, .cut, .isolate,
            .regionCut, .regionIsolate, .stall, .silence, .link, .clock, .clockStep, .regionClock,
            .slowDisk, .fullDisk, .brokenDisk, .pauseReplication, .deny, .rejoin, .endpoint,
            .ambush, .reboot, .cache, .targeted, .onLeader:
            false
        }
    }
}
