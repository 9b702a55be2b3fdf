public import Primitives
public import Raft

/// What a voter's host must do: nothing is sent before all up to the next flush is on record.
public enum VoterEffect: Equatable, Sendable {
    case vote(Term, for: RegionID?)
    /// These take the place of whatever the log has from the first of them on.
    case append([Entry])
    /// To the voter of a region, which may not be the last one on its way; without a node to any.
    case send(QuorumMessage, over: RegionID, NodeID?)
    case rejected(ticket: UInt64, Rejection)
}

/// What a region has on record of its voter.
public struct VoterRecord: Equatable, Sendable {
    public var term = Term.zero
    public var vote: RegionID?
    /// The entry before the first that is kept, and the last.
    public var base = LogPosition.zero
    public var last = LogPosition.zero
    public var applied = LogIndex.zero
    /// No entry that the log ever had has a later time.
    public var latest: UInt64 = 0

    public init() {}
}

/// How a region's voter stands, for people.
public struct VoterStatus: Equatable, Sendable {
    public var leader: RegionID?
    public var term: UInt64
    public var commit: UInt64
    public var applied: UInt64
    /// The other regions that are heard.
    public var heard: [RegionID]
    /// False while writes and strong reads are refused: it has no quorum, or catches up.
    public var isLevel: Bool
}
