public import PartitionStore
public import Primitives

/// What a partition's leader sends another partition of its region.
public enum FeedBatch: Sendable {
    case index(IndexBatch)
    case bequest(Bequest)
}

/// A part of such a batch, for the answer to find its way.
public struct FeedOrigin: Hashable, Sendable {
    /// The partition whose changes they are.
    public var source: PartitionID
    /// Nil for heirs.
    var index: TableID?
    var sequence: UInt64
    var part: Int
}

/// How a part stands.
enum FeedState: Equatable {
    case waiting
    /// No leader of the receiving partition was found.
    case stalled
    case done
}

extension PartitionReplica {
    /// Somebody is there to take a part in.
    public func partDeparts(_ origin: FeedOrigin) {
        guard let index = origin.index else { return self.noteShare(.waiting, origin) }
        self.note(.waiting, of: origin, index)
    }

    /// A part was taken in, or was not.
    public func partDone(_ origin: FeedOrigin, isIn: Bool, _ turn: inout Turn) {
        guard let index = origin.index else { return self.shareDone(origin, isIn: isIn, &turn) }
        self.partDone(origin, index, isIn: isIn, &turn)
    }
}
