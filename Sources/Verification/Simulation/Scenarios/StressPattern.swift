import Primitives

/// A combination of sizes and faults that independent random draws rarely produce.
///
/// Each one is known to expose bugs. A seed is biased toward its pattern but keeps its other draws,
/// so that it finds related bugs too.
public enum StressPattern: String, CaseIterable, Sendable {
    /// Disks are lost while much is written, and zones are far apart.
    case rebuild = "refill"
    /// Single links in a region are cut for long, while a table is repeatedly created and deleted.
    case lateCatalog = "late-catalog"
    /// Single links between regions delay messages for longer than a table exists.
    case delayedMessages = "late-word"
    /// Transactions write to a repeatedly deleted table and to a permanent one.
    case lostTable = "lost-table"
    /// Changes of many partitions pile up for another region.
    case backlog
    /// A region has no majority for most of the run, and others go on sending.
    case leaderless
    /// All disks of a region but one are full or broken for most of the run.
    case fullDisks = "full-disks"
    /// Some changes make their function fail every time.
    case poison
    /// A tagged mapping filters on metadata, and discards failed batches to a destination.
    case filters
    /// A Kinesis destination rejects some changes and large batches, and the stream has a policy.
    case kinesis
    /// Tables are counted, deleted and recreated while nodes crash or are isolated.
    case tableLifecycle = "table-lifecycle"
    /// Clocks are wrong by more than the retention of tombstones and streams, while items expire.
    case clocks

    /// The patterns that wild seeds draw; adding one would change every such seed.
    static let drawn = Self.allCases.filter {
        ![.filters, .kinesis, .fullDisks, .tableLifecycle, .clocks].contains($0)
    }

    /// Whether the pattern needs a second region.
    var isGlobal: Bool { [.delayedMessages, .backlog, .leaderless, .clocks].contains(self) }

    /// Returns what the cluster lacks for this pattern, if anything.
    public func unmetClusterRequirement(in plan: ClusterPlan) -> String? {
        if self.isGlobal, plan.regions.count < 2 { return "a second region" }
        let isAmongNodes = [.rebuild, .lateCatalog, .leaderless, .fullDisks].contains(self)
        let isAlone = plan.regions.indices.contains { plan.nodes(in: $0).count < 2 }
        return isAmongNodes && isAlone ? "several nodes in each region" : nil
    }
}

extension ScenarioGenerator {
    /// Picks a pattern for one wild seed in three, unless overridden.
    mutating func chooseStressPattern(_ given: Overrides) -> StressPattern? {
        let isFree = given.faults == .swarm && given.tables == .swarm && given.plan == nil
        let isDrawn =
            self.random.randomBool(1, outOf: 3) && given.isWild && isFree && !given.isStrong
        return given.stressPattern ?? (isDrawn ? self.randomElement(of: StressPattern.drawn) : nil)
    }

    /// Regions of three nodes: a majority is lost with two, and each has a copy of everything.
    mutating func generateCluster(for pattern: StressPattern) -> ClusterPlan {
        if pattern == .tableLifecycle {
            // Item counts need more nodes than replicas, and MRSC conversions need three regions.
            let (regions, nodes) = self.randomElement(of: [(1, 3), (1, 6), (3, 4)])
            return self.generateCluster(regions: regions, nodes: nodes)
        }
        return self.generateCluster(
            regions: self.randomElement(of: pattern.isGlobal ? [2, 2, 3] : [1, 1, 2]),
            nodes: 3
        )
    }

    mutating func applyStressPattern(
        to scenario: inout Scenario,
        pattern: StressPattern,
        overrides given: Overrides
    ) {
        switch pattern {
        case .rebuild: self.biasTowardRebuilds(&scenario, overrides: given)
        case .lateCatalog, .delayedMessages, .lostTable:
            self.biasTowardTableRecreation(&scenario, pattern: pattern)
        case .tableLifecycle: self.biasTowardMissedDeletions(&scenario)
        case .clocks: self.biasTowardClockFaults(&scenario)
        case .backlog:
            scenario.plan.partitionsPerTable = 16
            scenario.logRetained = 20 + self.random.next(below: 400)
            scenario.workload.padding = Int(self.randomLogUniformDuration(1_000, 4_000))
            self.addRecurringFaults(to: &scenario, shortest: .seconds(1), longest: .seconds(5)) {
                swarm,
                plan in
                swarm.randomRegionPair(in: plan).map { .pauseReplication(from: $0.0, to: $0.1) }
            }
        case .leaderless:
            let region = self.randomRegion(in: scenario.plan)
            let nodes = scenario.plan.nodes(in: region)
            let at = self.random.next(below: scenario.duration / 8)
            // Keep the streams open, because a reconnection would prompt senders to retry.
            for from in nodes {
                scenario.faults += nodes.filter { $0 != from }.map {
                    .init(at: at, lasts: scenario.duration - at, fault: .stall(from: from, to: $0))
                }
            }
        case .fullDisks: self.failAllDisksButOne(in: &scenario)
        case .poison:
            scenario.workload.table.stream = .init(
                hasOldImages: self.random.randomBool(2, outOf: 3),
                shardAge: self.randomLogUniformDuration(.seconds(1), .seconds(5)),
                keptFor: self.randomLogUniformDuration(.seconds(2), .seconds(10))
            )
            scenario.workload.table.stream?.poisonsOneOf = self.randomLogUniformDuration(20, 1_000)
        case .filters:
            let age = self.randomLogUniformDuration(.seconds(1), .seconds(5))
            scenario.workload.table.stream = .init(hasOldImages: true, shardAge: age, keptFor: nil)
            scenario.workload.table.stream?.isFiltered = true
        case .kinesis:
            scenario.workload.table.stream = .init(
                hasOldImages: true,
                shardAge: self.randomLogUniformDuration(.seconds(1), .seconds(5)),
                keptFor: nil
            )
            scenario.workload.table.stream?.kinesisRejectsOneOf = self.randomLogUniformDuration(
                5,
                100
            )
        }
    }

    private mutating func biasTowardRebuilds(_ scenario: inout Scenario, overrides given: Overrides)
    {
        scenario.plan.partitionsPerTable = 1
        self.increaseZoneLatency(&scenario.plan)
        scenario.plan.removeBandwidthLimits()
        scenario.logRetained = 20
        scenario.workload.rate = given.rate ?? 400
        scenario.workload.clientsPerRegion = 64
        scenario.workload.keys = 400
        scenario.workload.hotPercent = 0
        scenario.workload.padding = 4_000
        scenario.workload.mix.put += 100
        self.addRecurringFaults(to: &scenario, shortest: .seconds(2), longest: .seconds(8)) {
            swarm,
            plan in
            .wipe(node: swarm.randomNode(in: plan))
        }
    }

    private mutating func failAllDisksButOne(in scenario: inout Scenario) {
        let nodes = scenario.plan.nodes(in: self.randomElement(of: scenario.workload.regions))
        let spared = self.randomElement(of: nodes)
        let at = self.random.next(below: scenario.duration / 8 + 1)
        for node in nodes where node != spared {
            let fault = self.randomElement(of: [
                Fault.fullDisk(node: node), .brokenDisk(node: node),
            ])
            scenario.faults.append(.init(at: at, lasts: scenario.duration - at, fault: fault))
        }
    }

    private mutating func biasTowardTableRecreation(
        _ scenario: inout Scenario,
        pattern: StressPattern
    ) {
        scenario.plan.partitionsPerTable = pattern == .delayedMessages ? 1 : 4
        scenario.churn = self.generateChurnPlan(.again)
        scenario.churn?.operatorsPerRegion = pattern == .delayedMessages ? 2 : 4
        if pattern == .lostTable {
            // Whenever a link stalls, some transaction is about to be decided.
            scenario.churn?.operatorsPerRegion = 16
            scenario.churn?.keepsReceipts = true
            self.increaseZoneLatency(&scenario.plan)
        }
        // Stall several of the many links between regions at a time.
        for _ in 0..<(pattern == .delayedMessages ? 4 : 1) {
            // Some faults outlast the timeout of a node that has forwarded work.
            let longest = Nanoseconds.seconds(pattern == .lostTable ? 8 : 5)
            self.addRecurringFaults(to: &scenario, shortest: .seconds(2), longest: longest) {
                swarm,
                plan in
                let from = swarm.randomNode(in: plan)
                let others = plan.regionOfNode.indices.filter {
                    $0 != from
                        && (plan.regionOfNode[$0] != plan.regionOfNode[from])
                            == (pattern == .delayedMessages)
                }
                guard !others.isEmpty else { return nil }
                let to = swarm.randomElement(of: others)
                return pattern == .lateCatalog
                    ? .cut(from: from, to: to) : .stall(from: from, to: to)
            }
        }
    }

    private mutating func biasTowardMissedDeletions(_ scenario: inout Scenario) {
        scenario.hasTableLifecycle = true
        scenario.plan.partitionsPerTable = 4
        self.increaseZoneLatency(&scenario.plan)
        let isolates = self.random.randomBool(1, outOf: 2)
        let shortest = Nanoseconds.seconds(isolates ? 4 : 1)
        self.addRecurringFaults(to: &scenario, shortest: shortest, longest: 2 * shortest) {
            swarm,
            plan in
            let node = swarm.randomElement(of: Array(plan.nodes(in: 0)))
            return isolates
                ? .isolate(node: node, inbound: true, outbound: true) : .crash(node: node)
        }
    }

    /// Makes round trips within a region slow enough for faults to interrupt them.
    private mutating func increaseZoneLatency(_ plan: inout ClusterPlan) {
        for region in plan.links.indices {
            plan.links[region][region].latency = self.randomLogUniformDuration(
                .milliseconds(10),
                .milliseconds(30)
            )
        }
    }

    /// Adds consecutive faults with durations in the given range, separated by shorter pauses.
    mutating func addRecurringFaults(
        to scenario: inout Scenario,
        shortest: Nanoseconds,
        longest: Nanoseconds,
        _ draw: (inout ScenarioGenerator, ClusterPlan) -> Fault?
    ) {
        var at = self.random.next(below: shortest)
        while at < scenario.duration, scenario.faults.count < 4_000 {
            let lasts = self.randomLogUniformDuration(shortest, longest)
            if let fault = draw(&self, scenario.plan) {
                scenario.faults.append(PlannedFault(at: at, lasts: lasts, fault: fault))
            }
            at += lasts + self.random.next(below: shortest)
        }
    }
}
