public import Primitives

/// What is to become of partitions that serve.
public enum Reshaping: Equatable, Sendable {
    case split(PartitionID, at: KeyBoundary)
    /// A partition, and the one whose keys follow.
    case merge(PartitionID, PartitionID)

    public var parents: [PartitionID] {
        switch self {
        case .split(let partition, _): [partition]
        case .merge(let lower, let upper): [lower, upper]
        }
    }
}

/// Why partitions cannot be split or merged now, in words.
public enum ReshapingRefusal: String, Error, Equatable, Sendable {
    case unknown = "no such active partition; it may have been split or merged meanwhile"
    case underWay = "the partition is being split or merged already"
    case unsettled = "its table or index is still being created, or is being deleted"
    case strong = "the partitions of an MRSC table cannot be split or merged"
    case outside = "the split point is outside the partition"
    case localIndex = "an item collection cannot be split while its table has a local index"
    case apart = "the partitions are not neighbours in one table"
    case partitions = "the table has reached its partition limit"
    case retired = "too many retired partitions of the table still hold unread changes"
    case busy = "too many partitions of the region are being split or merged; try again"
}

/// A split or a merge: heirs take over the keys of their parents.
public struct Succession: Equatable, Sendable {
    public enum Cause: UInt8, Sendable { case size, heat, cold, hand }

    public enum Phase: UInt8, Sendable {
        /// The parents serve, and copy what they hold to the heirs.
        case filling
        /// They mark no more keys for transactions, so that none of them waits with the closing.
        case draining
        /// The parents close and pass on the rest. There is no way back.
        case closing
        /// The heirs serve.
        case done
        /// It came to nothing: the parents serve as before.
        case abandoned
    }

    /// The table or global index.
    public let home: TableID
    public let parents: [PartitionID]
    public let heirs: [PartitionID]
    /// The keys of all parents, and of all heirs.
    public let range: KeyRange
    /// Where it cuts, or where the parents meet.
    public let boundary: KeyBoundary
    public let cause: Cause
    public internal(set) var phase = Phase.filling
    public let beganAt: WallTime
    public internal(set) var endedAt: WallTime?

    /// No other succession has it.
    public var id: PartitionID { self.heirs[0] }
    public var isMerge: Bool { self.parents.count > 1 }
}

/// A parent whose heirs serve: it is kept for those who still read its log.
public struct RetiredPartition: Equatable, Sendable {
    public let id: PartitionID
    public let home: TableID
    public let range: KeyRange
    public let retiredAt: WallTime
    /// Global indexes may lack changes of it; until then its heirs send them none.
    public internal(set) var owesIndexes = true
    /// The same of other regions, which heirs do not wait for: stamps order what arrives.
    public internal(set) var owesRegions = true
    /// Triggers that have had all of its changes, and may go on with its heirs'.
    public internal(set) var triggersDone: [UInt64] = []

    /// Its items are of no use to anybody.
    public var isDischarged: Bool { !self.owesIndexes && !self.owesRegions }
}

/// What a retired partition has finished with.
public struct Discharge: Equatable, Sendable {
    public var indexes: Bool
    public var regions: Bool
    public var triggers: [UInt64]

    public init(indexes: Bool, regions: Bool, triggers: [UInt64]) {
        self.indexes = indexes
        self.regions = regions
        self.triggers = triggers
    }
}

/// What the catalog's log says of splits and merges; successions are named by their `id`.
public enum LineageCommand: Equatable, Sendable {
    case begin(Reshaping, Succession.Cause, at: WallTime)
    case drain(PartitionID)
    case close(PartitionID)
    case finish(PartitionID, at: WallTime)
    case abandon(PartitionID, at: WallTime)
    case discharge(PartitionID, Discharge)
    /// Nobody can want anything of a retired partition any more.
    case forget(PartitionID)
}
