public import PartitionStore
public import Primitives

/// A batch that a leader sends to another partition in its region.
public enum FeedBatch: Sendable {
    case index(IndexBatch)
    case transfer(TransferBatch)
}

/// Identifies one part of a ``FeedBatch``, so that its response can be routed back.
public struct FeedPartID: Hashable, Sendable {
    /// The partition whose changes they are.
    public var source: PartitionID
    /// The destination index, or nil for a child partition.
    var index: TableID?
    var sequence: UInt64
    var part: Int
}

/// The delivery state of one part of a batch.
enum FeedPartState: Equatable {
    case waiting
    /// No leader of the receiving partition was found.
    case stalled
    case done
}

extension PartitionReplica {
    /// Records that a part was sent to its destination's leader.
    public func markPartSent(_ origin: FeedPartID) {
        guard let index = origin.index else { return self.setTransferPartState(.waiting, origin) }
        self.setIndexPartState(.waiting, of: origin, index)
    }

    /// Records whether the destination applied a part.
    public func finishPart(_ origin: FeedPartID, isApplied isIn: Bool, _ turn: inout Turn) {
        guard let index = origin.index else { return self.finishTransferPart(origin, isApplied: isIn, &turn) }
        self.finishIndexPart(origin, of: index, isApplied: isIn, &turn)
    }
}
