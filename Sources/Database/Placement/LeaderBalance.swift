public import Primitives

/// Which partitions are to prefer another of their replicas, so that nodes lead equally many.
///
/// A node that leads two more than another passes one on, through other nodes where the two share
/// no partition. When no such path is left, no choice of leaders is more even (Harvey, Ladner,
/// Lovász and Tamir, "Semi-matchings for bipartite graphs and load balancing", 2006).
public struct LeaderBalance {
    public struct Shift: Equatable, Sendable {
        public var partition: PartitionID
        public var leader: NodeID

        public init(_ partition: PartitionID, to leader: NodeID) {
            self.partition = partition
            self.leader = leader
        }
    }

    private let partitions: [PlacedPartition]
    private let nodes: [NodeID]
    /// Places in `partitions`.
    private var led: [NodeID: [Int]] = [:]

    /// About `limit` shifts at most; none when leaders are as even as they can be.
    public static func shifts(of partitions: [PlacedPartition], limit: Int) -> [Shift] {
        var balance = LeaderBalance(partitions)
        var shifts: [Shift] = []
        while shifts.count < limit, let path = balance.nextPath() {
            for (from, place, to) in path {
                balance.led[from]?.removeAll { $0 == place }
                balance.led[to, default: []].append(place)
                shifts.append(Shift(partitions[place].id, to: to))
            }
        }
        return shifts
    }

    private init(_ partitions: [PlacedPartition]) {
        self.partitions = partitions
        self.nodes = Set(partitions.flatMap { $0.replicas.map(\.node) }).sorted()
        for (place, partition) in partitions.enumerated() {
            self.led[partition.preferredLeader.node, default: []].append(place)
        }
    }

    private typealias Step = (from: NodeID, place: Int, to: NodeID)

    private func load(_ node: NodeID) -> Int { self.led[node]?.count ?? 0 }

    private func nextPath() -> [Step]? {
        let least = self.nodes.map(self.load).min() ?? 0
        let busiest = self.nodes.sorted { (self.load($1), $0) < (self.load($0), $1) }
        for node in busiest where self.load(node) >= least + 2 {
            if let path = self.path(from: node) { return path }
        }
        return nil
    }

    /// A shortest one, to a node that leads at least two less.
    private func path(from start: NodeID) -> [Step]? {
        var reached: [NodeID: Step] = [:]
        var queue = [start]
        var head = 0
        while head < queue.count {
            let from = queue[head]
            head += 1
            for place in self.led[from] ?? [] {
                for replica in self.partitions[place].replicas
                where replica.node != start && reached[replica.node] == nil {
                    let step = (from: from, place: place, to: replica.node)
                    if self.load(step.to) + 2 <= self.load(start) {
                        return Array(sequence(first: step) { reached[$0.from] })
                    }
                    reached[step.to] = step
                    queue.append(step.to)
                }
            }
        }
        return nil
    }
}
