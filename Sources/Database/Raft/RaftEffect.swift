public import Primitives

/// An action that the host must perform after a replica's inputs.
///
/// In each loop turn, the host first puts every `.setVote`, `.truncate` and `.append`, in order,
/// into one batch with the changes of `.apply`, and makes that batch durable. Only then does it
/// perform the `.send`s and respond to clients.
///
/// Because of this order, a leader counts its own log and a candidate its own vote at once. If the
/// batch cannot be made durable, nothing of the turn may leave the node until it can.
public enum RaftEffect: Equatable, Sendable {
    /// Delete every durable entry from this index on; always followed by an `.append`.
    case truncate(from: LogIndex)
    /// Make these entries durable; they follow the log's last entry.
    case append([Entry])
    /// Persist this term and the vote cast in it.
    case setVote(Term, votedFor: ReplicaID?)
    case send(ReplicaID, RaftMessage)
    /// Apply these committed entries, which are delivered once and in order.
    ///
    /// Every kind is included: the host stores a configuration entry's payload, with its index, as
    /// applied state. Confirm with `markApplied(through:)`.
    case apply([Entry])
    /// Proposals are accepted from here on; strong reads only once ``Replica/leaderReady``.
    case becameLeader(Term)
    /// Proposals of an earlier leadership that were not applied may or may not commit later.
    case becameFollower(Term, leader: ReplicaID?)
    /// ``Replica/configuration`` has changed, possibly to an uncommitted one.
    case configurationChanged
    /// The entries that a peer lacks were compacted: send it a snapshot, then call `snapshotEnded`.
    case snapshotNeeded(to: ReplicaID)
}

/// Why a proposal was not appended.
public enum ProposalError: Error, Equatable, Sendable {
    case notLeader(hint: ReplicaID?)
    /// Leadership is being transferred.
    case transferring(to: ReplicaID)
    /// Too many entries are uncommitted; retry later.
    case backlogFull
    case payloadTooLarge
    /// The leader has not committed an entry of its own term, or another change is uncommitted.
    ///
    /// See thesis §4.1. The first condition fixes the "bug in single-server membership changes"
    /// (2015).
    case configurationPending
    /// More than one voter differs, a member occurs twice, or no voter is left.
    case configurationInvalid
    /// The learner lags too far behind to become a voter.
    case learnerBehind(ReplicaID)
    /// Not a voter of the group.
    case notVoter(ReplicaID)
}
