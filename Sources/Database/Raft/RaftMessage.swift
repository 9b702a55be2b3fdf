import Primitives

/// A message between the replicas of one group.
///
/// The sender travels outside the message. The large cases are boxed so that a ``RaftEffect`` stays
/// small.
public enum RaftMessage: Equatable, Sendable {
    indirect case append(Append)
    case appendResponse(AppendResponse)
    indirect case requestVote(VoteRequest)
    case voteResponse(VoteResponse)
    /// The leader of this term asks its successor to campaign at once (thesis §3.10).
    case timeoutNow(Term)
    /// The sender is not the leader, which releases its followers of this or an earlier term.
    case resigned(Term)

    /// AppendEntries (Raft Figure 2); the sender is the leader.
    public struct Append: Equatable, Sendable {
        public var term: Term
        /// The entry before the first of `entries`.
        public var previous: LogPosition
        /// Contiguous from `previous.index + 1`.
        public var entries: [Entry]
        public var commit: LogIndex
        /// False if the append only announces a commit index; the follower then responds only to
        /// reject.
        public var wantsResponse: Bool

        public init(
            term: Term,
            previous: LogPosition,
            entries: [Entry],
            commit: LogIndex,
            wantsResponse: Bool
        ) {
            self.term = term
            self.previous = previous
            self.entries = entries
            self.commit = commit
            self.wantsResponse = wantsResponse
        }
    }

    public struct AppendResponse: Equatable, Sendable {
        public enum Outcome: Equatable, Sendable {
            /// The follower's log agrees with the leader's up to here.
            case matched(LogIndex)
            /// The follower lacks the entry before `previous + 1`, or has another one there. No
            /// entry after `hint` can agree (Raft §5.3, last paragraphs).
            indirect case rejected(previous: LogIndex, hint: LogPosition)
        }

        public var term: Term
        public var outcome: Outcome

        public init(term: Term, outcome: Outcome) {
            self.term = term
            self.outcome = outcome
        }
    }

    /// RequestVote (Raft Figure 2).
    public struct VoteRequest: Equatable, Sendable {
        /// The term to be led: for a pre-vote the one that the candidate would start.
        public var term: Term
        public var last: LogPosition
        /// Asks only whether a vote would be given, and changes nothing (thesis §9.6).
        public var isPreVote: Bool
        /// Whether the leader requested this election, so that its lease does not block it.
        public var isTransfer: Bool

        public init(term: Term, last: LogPosition, isPreVote: Bool, isTransfer: Bool) {
            self.term = term
            self.last = last
            self.isPreVote = isPreVote
            self.isTransfer = isTransfer
        }
    }

    public struct VoteResponse: Equatable, Sendable {
        /// A granted pre-vote carries the term asked for, everything else the voter's own term.
        public var term: Term
        public var isPreVote: Bool
        public var isGranted: Bool

        public init(term: Term, isPreVote: Bool, isGranted: Bool) {
            self.term = term
            self.isPreVote = isPreVote
            self.isGranted = isGranted
        }
    }
}
