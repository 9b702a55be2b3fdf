public import Primitives

/// Which partitions of a region are being split or merged, and what is left of those that were.
///
/// Ids rise from parents to heirs, and of two partitions that have served the same key one descends
/// from the other: so whoever has a lower id and a key in common is an ancestor.
public struct Lineage: Equatable, Sendable {
    /// Successions that a region has under way at once.
    public static let underWayMax = 8
    /// Retired partitions of one table or index.
    static let retiredMax = 256
    /// Successions of a region that are remembered.
    static let historyMax = 512

    /// The oldest first.
    public internal(set) var underWay: [Succession] = []
    public internal(set) var retired: [RetiredPartition] = []
    /// Those that are done or abandoned, the last at the end.
    public internal(set) var history: [Succession] = []

    /// The one under way that a partition is a parent of.
    public func succession(of parent: PartitionID) -> Succession? {
        self.underWay.first { $0.parents.contains(parent) }
    }

    /// Whether a partition is an heir that does not serve yet.
    public func isFilled(_ heir: PartitionID) -> Bool {
        self.underWay.contains { $0.heirs.contains(heir) }
    }

    /// Whether a parent marks no more keys for transactions; it may be closed already.
    public func isDraining(_ parent: PartitionID) -> Bool {
        self.underWay.contains { $0.phase != .filling && $0.parents.contains(parent) }
    }

    public func retirement(of id: PartitionID) -> RetiredPartition? {
        self.retired.first { $0.id == id }
    }

    /// The retired partitions that held keys of a partition before it.
    public func ancestors(of id: PartitionID, _ range: KeyRange, in home: TableID)
        -> [RetiredPartition]
    {
        self.retired.filter { $0.home == home && $0.id < id && $0.range.overlaps(range) }
    }

    mutating func end(_ place: Int, as phase: Succession.Phase, at time: WallTime) -> Succession {
        var succession = self.underWay.remove(at: place)
        succession.phase = phase
        succession.endedAt = time
        self.history.append(succession)
        if self.history.count > Self.historyMax { self.history.removeFirst() }
        return succession
    }

    /// Nothing of a table or index outlives it.
    mutating func forget(_ home: TableID) {
        self.underWay.removeAll { $0.home == home }
        self.retired.removeAll { $0.home == home }
        self.history.removeAll { $0.home == home }
    }
}
