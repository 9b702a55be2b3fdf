import Catalog
import NodeCore
import Placement
public import Primitives

/// How operators split and merge partitions while everything else goes on.
public struct RepartitionWorkloadPlan: Equatable, Sendable {
    public var seed: UInt64
    /// The mean interval between requests in a region.
    public var pause: Nanoseconds
    /// The partition count at which splits become rare; at twice as many they stop.
    public var partitionsMax: Int
    /// Limits low enough that partitions also split and merge automatically.
    public var limits: PartitionSplitLimits?
}

extension ScenarioGenerator {
    /// Generates splits and merges for one seed in three, unless overridden.
    static func generateRepartitionPlan(seed: UInt64, overrides given: Overrides)
        -> RepartitionWorkloadPlan?
    {
        var swarm = ScenarioGenerator(seed: seed ^ 0x5B11_7AD5)
        let isDrawn = swarm.random.randomBool(1, outOf: 3) && given.faults == .swarm
        guard given.repartitions ?? isDrawn else { return nil }
        return RepartitionWorkloadPlan(
            seed: swarm.random.next(),
            pause: swarm.randomLogUniformDuration(
                100_000_000,
                given.repartitions == nil ? 3_200_000_000 : 800_000_000
            ),
            partitionsMax: swarm.randomElement(of: [2, 3, 5, 8]),
            limits: swarm.random.randomBool(1, outOf: 4) ? swarm.randomSplitLimits() : nil
        )
    }

    private mutating func randomSplitLimits() -> PartitionSplitLimits {
        var limits = PartitionSplitLimits()
        limits.bytes = self.randomElement(of: [16 << 10, 256 << 10])
        limits.readUnits = self.randomElement(of: [20, 80])
        limits.writeUnits = self.randomElement(of: [20, 80])
        limits.splitAfter = .seconds(1)
        limits.mergeAfter = .seconds(2)
        return limits
    }
}

/// Requests random splits and merges of all tables and indexes, independently in each region.
///
/// Many requests are rejected, or lost with the catalog's leader.
final class RepartitionWorkload {
    private let world: SimulatedCluster
    private let plan: RepartitionWorkloadPlan
    private var random: SplitMix64
    private var isStopped = false

    init(_ world: SimulatedCluster, _ plan: RepartitionWorkloadPlan) {
        self.world = world
        self.plan = plan
        self.random = SplitMix64(seed: plan.seed)
    }

    func start() {
        for region in self.world.plan.regions.indices { self.scheduleRequest(in: region) }
    }

    func stop() { self.isStopped = true }

    func rngChecksum() -> UInt64 { self.random.next() }

    private func scheduleRequest(in region: Int) {
        let pause = 1 + self.random.next(below: 2 * self.plan.pause)
        self.world.schedule(after: pause) { [unowned self] in self.sendRequest(in: region) }
    }

    private func sendRequest(in region: Int) {
        guard !self.isStopped else { return }
        self.scheduleRequest(in: region)
        for machine in self.world.machines(in: region) where machine.isAlive && !machine.isPaused {
            guard let process = machine.process, process.loop.node.catalogLeader == machine.id,
                let order = self.randomSplitOrMerge(process.loop.node.partitionMap, in: region)
            else { continue }
            self.world.enqueue(.reshape(order), to: machine)
        }
    }

    private func randomSplitOrMerge(_ map: PartitionMap, in region: Int) -> RepartitionPlan? {
        guard !map.tables.isEmpty else { return nil }
        // The first table is that of the clients.
        let table =
            self.random.randomBool(1, outOf: 3) ? 0 : self.random.nextInt(below: map.tables.count)
        let partitions = map.tables[table].partitions
        let index = self.random.nextInt(below: partitions.count)
        let isCrowded =
            self.random.nextInt(below: self.plan.partitionsMax - 1) < partitions.count - 1
        if isCrowded,
            partitions.count >= 2 * self.plan.partitionsMax || self.random.randomBool(3, outOf: 4)
        {
            let lower = min(index, partitions.count - 2)
            return .merge(partitions[lower].id, partitions[lower + 1].id)
        }
        return .split(
            partitions[index].id,
            at: self.randomSplitPoint(in: partitions[index], region: region)
        )
    }

    /// Picks a split point before an item, before its item collection, or anywhere in the range.
    private func randomSplitPoint(in partition: PlacedPartition, region: Int) -> KeyBoundary {
        var keys: [[UInt8]] = []
        for machine in self.world.machines(in: region)
        where keys.isEmpty && !machine.disk.isCorrupt {
            self.world.forEachStoredVersion(on: machine, in: partition.id) { keys.append($0.key) }
        }
        let range = partition.range
        guard !keys.isEmpty, self.random.randomBool(3, outOf: 4) else {
            return KeyBoundary(
                range.first + self.random.next(below: max(1, range.last - range.first))
            )
        }
        let boundary = KeyBoundary(key: self.random.pick(from: keys))
        return self.random.randomBool(2, outOf: 3) ? boundary : KeyBoundary(boundary.token)
    }
}

extension SimulatedCluster {
    /// Describes an unfinished split or merge in these regions, if any.
    func unfinishedRepartition(in regions: [Int]) -> String? {
        for machine in self.machines where regions.contains(Int(machine.region.rank)) {
            guard let text = machine.process?.loop.node.reporter.unfinishedRepartition else {
                continue
            }
            return "\(self.nodeName(machine.index)): \(text)"
        }
        return nil
    }

    /// The splits and merges that were done, as far as the regions remember them.
    var repartitionCounts: (splits: Int, merges: Int) {
        let done = self.plan.regions.indices.flatMap { region in
            self.machines(in: region).lazy.compactMap { $0.process?.loop.node.lineage.history }
                .first ?? []
        }.filter { $0.phase == .done }
        return (done.count { !$0.isMerge }, done.count { $0.isMerge })
    }
}
