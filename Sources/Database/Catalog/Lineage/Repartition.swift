public import Primitives

/// A requested split or merge of serving partitions.
public enum RepartitionPlan: Equatable, Sendable {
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

/// The reason why partitions cannot be split or merged now.
public enum RepartitionRejection: String, Error, Equatable, Sendable {
    case unknown = "no such active partition; it may have been split or merged meanwhile"
    case inFlight = "the partition is being split or merged already"
    case unsettled = "its table or index is still being created, or is being deleted"
    case strong = "the partitions of an MRSC table cannot be split or merged"
    case outside = "the split point is outside the partition"
    case localIndex = "an item collection cannot be split while its table has a local index"
    case notAdjacent = "the partitions are not neighbours in one table"
    case partitions = "the table has reached its partition limit"
    case retired = "too many retired partitions of the table still hold unread changes"
    case busy = "too many partitions of the region are being split or merged; try again"
}

/// A split or merge, in which child partitions take over the keys of their parents.
public struct Repartition: Equatable, Sendable {
    public enum Cause: UInt8, Sendable { case size, heat, cold, hand }

    public enum Phase: UInt8, Sendable {
        /// The parents serve and copy their records to the children.
        case filling
        /// The parents accept no new write intents, so that no transaction delays closing.
        case draining
        /// The parents close and transfer the remaining changes.
        ///
        /// This phase cannot be abandoned.
        case closing
        /// The children serve.
        case done
        /// The repartition was cancelled, and the parents serve as before.
        case abandoned
    }

    /// The table or global index.
    public let table: TableID
    public let parents: [PartitionID]
    public let children: [PartitionID]
    /// The combined key range of the parents, which equals that of the children.
    public let range: KeyRange
    /// The split point, or the boundary between the merged parents.
    public let boundary: KeyBoundary
    public let cause: Cause
    public internal(set) var phase = Phase.filling
    public let beganAt: WallTime
    public internal(set) var endedAt: WallTime?

    /// The ID of the first child, which identifies the repartition.
    public var id: PartitionID { self.children[0] }
    public var isMerge: Bool { self.parents.count > 1 }
}

/// A parent whose children now serve, retained for the readers of its log.
public struct RetiredPartition: Equatable, Sendable {
    public let id: PartitionID
    public let table: TableID
    public let range: KeyRange
    public let retiredAt: WallTime
    /// Whether global indexes may lack its changes; its children send them nothing meanwhile.
    public internal(set) var hasPendingIndexChanges = true
    /// Whether other regions may lack its changes.
    ///
    /// Children need not wait, because timestamps order the changes at the destination.
    public internal(set) var hasUnreplicatedChanges = true
    /// The triggers that have consumed all its changes and may continue with its children.
    public internal(set) var triggersDone: [UInt64] = []

    /// Whether its items are no longer needed.
    public var isFullyDelivered: Bool {
        !self.hasPendingIndexChanges && !self.hasUnreplicatedChanges
    }
}

/// The consumers to which a retired partition has delivered all its changes.
public struct RetiredPartitionProgress: Equatable, Sendable {
    public var indexes: Bool
    public var regions: Bool
    public var triggers: [UInt64]

    public init(indexes: Bool, regions: Bool, triggers: [UInt64]) {
        self.indexes = indexes
        self.regions = regions
        self.triggers = triggers
    }
}

/// A catalog command for a split or merge, which it identifies by ``Repartition/id``.
public enum SplitMergeCommand: Equatable, Sendable {
    case begin(RepartitionPlan, Repartition.Cause, at: WallTime)
    case drain(PartitionID)
    case close(PartitionID)
    case finish(PartitionID, at: WallTime)
    case abandon(PartitionID, at: WallTime)
    case recordDelivery(PartitionID, RetiredPartitionProgress)
    /// Removes a retired partition that has nothing left to read.
    case forget(PartitionID)
}
