public import PartitionStore
public import Primitives

/// A batch that a leader sends to another partition in its region.
public enum ChangeFeedBatch: Sendable {
    case index(IndexUpdateBatch)
    case transfer(PartitionTransferBatch)
}

/// Identifies one part of a ``ChangeFeedBatch``, so that its response can be routed back.
public struct FeedBatchPartID: Hashable, Sendable {
    /// The partition whose changes they are.
    public var source: PartitionID
    /// The destination index, or nil for a child partition.
    var index: TableID?
    var sequence: UInt64
    var part: Int
}

/// The delivery state of one part of a batch.
enum FeedDeliveryState: Equatable {
    case waiting
    /// No leader of the receiving partition was found.
    case stalled
    case done
}

extension PartitionReplica {
    /// Records that a part was sent to its destination's leader.
    public func markBatchPartSent(_ origin: FeedBatchPartID) {
        guard let index = origin.index else {
            return self.setChildDeliveryState(.waiting, of: origin)
        }
        self.setIndexDeliveryState(.waiting, of: origin, index: index)
    }

    /// Records whether the destination applied a part.
    public func handleBatchPartResult(
        _ origin: FeedBatchPartID,
        isApplied isIn: Bool,
        _ turn: inout EventLoopContext
    ) {
        guard let index = origin.index else {
            return self.handleChildBatchResult(origin, isApplied: isIn, &turn)
        }
        self.handleIndexUpdateResult(origin, of: index, isApplied: isIn, &turn)
    }
}
