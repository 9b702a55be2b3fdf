import Catalog
import NodeCore
import Placement
public import Primitives

/// How operators split and merge partitions while everything else goes on.
public struct ReshapePlan: Equatable, Sendable {
    public var seed: UInt64
    /// Between two orders in a region, on average.
    public var pause: Nanoseconds
    /// A table or index that has so many partitions is seldom split, with twice as many never.
    public var partitionsMax: Int
    /// So small that partitions also split and merge by themselves.
    public var limits: SplitLimits?
}

extension Swarm {
    /// In one seed of three, unless it is asked for.
    static func reshaping(seed: UInt64, _ given: Given) -> ReshapePlan? {
        var swarm = Swarm(seed: seed ^ 0x5B11_7AD5)
        let isDrawn = swarm.random.chance(1, outOf: 3) && given.faults == .swarm
        guard given.reshapes ?? isDrawn else { return nil }
        return ReshapePlan(
            seed: swarm.random.next(),
            pause: swarm.spread(100_000_000, given.reshapes == nil ? 3_200_000_000 : 800_000_000),
            partitionsMax: swarm.one(of: [2, 3, 5, 8]),
            limits: swarm.random.chance(1, outOf: 4) ? swarm.splitLimits() : nil
        )
    }

    private mutating func splitLimits() -> SplitLimits {
        var limits = SplitLimits()
        limits.bytes = self.one(of: [16 << 10, 256 << 10])
        limits.readUnits = self.one(of: [20, 80])
        limits.writeUnits = self.one(of: [20, 80])
        limits.splitAfter = .seconds(1)
        limits.mergeAfter = .seconds(2)
        return limits
    }
}

/// An operator in each region who has partitions of all tables and indexes split and merged, each
/// region in its own way.
///
/// Many orders are refused, or lost with the catalog's leader.
final class Reshaper {
    private let world: World
    private let plan: ReshapePlan
    private var random: SplitMix64
    private var isResting = false

    init(_ world: World, _ plan: ReshapePlan) {
        self.world = world
        self.plan = plan
        self.random = SplitMix64(seed: plan.seed)
    }

    func start() {
        for region in self.world.plan.regions.indices { self.planOrder(in: region) }
    }

    func rest() { self.isResting = true }

    func unseed() -> UInt64 { self.random.next() }

    private func planOrder(in region: Int) {
        let pause = 1 + self.random.below(2 * self.plan.pause)
        self.world.after(pause) { [unowned self] in self.operate(in: region) }
    }

    private func operate(in region: Int) {
        guard !self.isResting else { return }
        self.planOrder(in: region)
        for machine in self.world.machines(in: region) where machine.isAlive && !machine.isPaused {
            guard let process = machine.process, process.loop.node.catalogLeader == machine.id,
                let order = self.order(process.loop.node.partitionMap, in: region)
            else { continue }
            self.world.put(.reshape(order), to: machine)
        }
    }

    private func order(_ map: PartitionMap, in region: Int) -> Reshaping? {
        guard !map.tables.isEmpty else { return nil }
        // The first table is that of the clients.
        let table =
            self.random.chance(1, outOf: 3) ? 0 : self.random.number(below: map.tables.count)
        let partitions = map.tables[table].partitions
        let place = self.random.number(below: partitions.count)
        let isCrowded =
            self.random.number(below: self.plan.partitionsMax - 1) < partitions.count - 1
        if isCrowded,
            partitions.count >= 2 * self.plan.partitionsMax || self.random.chance(3, outOf: 4)
        {
            let lower = min(place, partitions.count - 2)
            return .merge(partitions[lower].id, partitions[lower + 1].id)
        }
        return .split(partitions[place].id, at: self.boundary(in: partitions[place], region))
    }

    /// Before an item, before its item collection, or anywhere.
    private func boundary(in partition: PlacedPartition, _ region: Int) -> KeyBoundary {
        var keys: [[UInt8]] = []
        for machine in self.world.machines(in: region)
        where keys.isEmpty && !machine.disk.isRotten {
            self.world.eachVersion(on: machine, partition.id) { keys.append($0.key) }
        }
        let range = partition.range
        guard !keys.isEmpty, self.random.chance(3, outOf: 4) else {
            return KeyBoundary(range.first + self.random.below(max(1, range.last - range.first)))
        }
        let boundary = KeyBoundary(key: self.random.one(of: keys))
        return self.random.chance(2, outOf: 3) ? boundary : KeyBoundary(boundary.token)
    }
}

extension World {
    /// What a split or a merge in some regions still waits for, in words.
    func unfinishedSuccession(in regions: [Int]) -> String? {
        for machine in self.machines where regions.contains(Int(machine.region.rank)) {
            guard let text = machine.process?.loop.node.unfinishedSuccession else { continue }
            return "\(self.name(machine.index)): \(text)"
        }
        return nil
    }

    /// The splits and merges that were done, as far as the regions remember them.
    var successionCounts: (splits: Int, merges: Int) {
        let done = self.plan.regions.indices.flatMap { region in
            self.machines(in: region).lazy.compactMap { $0.process?.loop.node.lineage.history }
                .first ?? []
        }.filter { $0.phase == .done }
        return (done.count { !$0.isMerge }, done.count { $0.isMerge })
    }
}
