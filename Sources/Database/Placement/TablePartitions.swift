public import Primitives

/// The partitions of one table or global index.
public struct TablePartitions: Hashable, Sendable {
    public let table: TableID
    /// The first of those that it was placed with; the others had the next numbers.
    public let firstPlaced: PartitionID
    /// Those that serve: they cover all keys in order, without gaps.
    public internal(set) var partitions: [PlacedPartition]
    /// Groups that no key leads to: heirs that are still filled, and parents that have retired.
    public internal(set) var aside: [PlacedPartition] = []

    /// Every Raft group of the table.
    public var groups: [PlacedPartition] {
        self.aside.isEmpty ? self.partitions : self.partitions + self.aside
    }

    /// A partition by its place in ``groups``.
    subscript(group place: Int) -> PlacedPartition {
        get {
            place < self.partitions.count
                ? self.partitions[place] : self.aside[place - self.partitions.count]
        }
        set {
            if place < self.partitions.count {
                self.partitions[place] = newValue
            } else {
                self.aside[place - self.partitions.count] = newValue
            }
        }
    }

    /// The place of the last partition that does not start behind what is looked for.
    func place(startsLater: (KeyBoundary) -> Bool) -> Int {
        (1..<self.partitions.count).bisect { startsLater(self.partitions[$0].range.start) } - 1
    }

    /// Whether the ranges are what a table's ranges must be.
    var coversAllKeys: Bool {
        self.partitions.first?.range.start == KeyBoundary(0)
            && self.partitions.last?.range.end == nil
            && zip(self.partitions, self.partitions.dropFirst()).allSatisfy {
                $0.range.end == $1.range.start
            }
    }
}
