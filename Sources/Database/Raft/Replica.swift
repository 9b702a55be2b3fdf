public import Primitives

/// One member of a Raft group, as a pure state machine that knows no items.
///
/// It decides who leads the group and which commands, in which order, every member applies: a
/// leader is elected by a majority, appends proposals to its log and copies its log to the others,
/// and an entry that a majority holds is permanently committed. The rules are those of "In Search
/// of an Understandable Consensus Algorithm" (Ongaro and Ousterhout, 2014; Figure 2 and §5), with
/// pre-vote, leadership transfer, single-server membership change and quorum checks from Ongaro's
/// thesis (2014; §9.6, §3.10, §4.1, §6.2).
///
/// We deviate in one thing: an idle group is silent. Heartbeats and leases belong to pairs of
/// nodes, not to groups, because a node hosts thousands of groups. So a replica has no timer; its
/// host reports when the leader's node is lost, and calls `tick` only while `needsTick`.
///
/// Pass in inputs as they occur; each may produce effects. At the end of a loop turn, call `flush`
/// on every replica that had an input. It produces the remaining effects, batched over the turn:
/// appends, entries to apply, and messages. Perform them as ``RaftEffect`` describes. While
/// ``needsFlush``, flush again in the next turn.
///
/// Messages may be lost, duplicated and reordered without harm to safety. For an idle group to make
/// progress, the host must call `handlePeerReconnected` at both ends whenever a message may have
/// been lost, such as after a reconnection.
public struct Replica: Sendable {
    enum Role: Equatable, Sendable {
        /// Follows `leader`, or waits for one. Can transition to:
        /// - `preCandidate` when no leader is known and `campaignAt` passes,
        /// - `candidate` when its leader or its host asks for that.
        case follower(leader: ReplicaID?, campaignAt: Instant?)
        /// Asks whether a majority would vote for it. Can transition to:
        /// - `candidate` when it would, `preCandidate` again when `retryAt` passes,
        /// - `follower` when a leader is heard of.
        case preCandidate(granted: [ReplicaID], retryAt: Instant?)
        /// Collects votes. Can transition to:
        /// - `leader` when a majority grants its vote, `preCandidate` when `retryAt` passes,
        /// - `follower` when a leader or a higher term is heard of.
        case candidate(granted: [ReplicaID], isTransfer: Bool, retryAt: Instant?)
        /// Owns the log of its term. Can transition to:
        /// - `follower` when a higher term is heard of, the majority falls silent, it is no longer
        ///   a voter, or it handed leadership over.
        case leader(LeaderState)
    }

    struct LeaderState: Equatable, Sendable {
        /// The no-op that began the term; everything from here on is of the leader's own term.
        var first: LogIndex
        var transfer: LeadershipTransfer?
    }

    struct LeadershipTransfer: Equatable, Sendable {
        var target: ReplicaID
        var deadline: Instant?
        /// Whether `timeoutNow` was sent; the target may then win despite leases, so this
        /// leadership must end.
        var isSent = false
    }

    public let id: ReplicaID
    public internal(set) var term: Term
    public internal(set) var votedFor: ReplicaID?
    var role: Role = .follower(leader: nil, campaignAt: nil) { didSet { self.updateCachedRole() } }
    // These properties cache the role. Hosts read them constantly, and a computed property would
    // copy the whole replica.
    public private(set) var isLeader = false
    /// The known leader, which may be this replica.
    public private(set) var leader: ReplicaID?
    /// The applied index at which the leader is ready; nil if not leading or after inviting a
    /// successor.
    public private(set) var readyAt: LogIndex?
    /// Whether the leader rejects proposals because it is transferring leadership.
    public private(set) var isTransferringLeadership = false

    var log: Log
    /// Invariant: `applied ≤ delivered ≤ commit ≤ log.last`.
    public internal(set) var commitIndex: LogIndex
    /// The last entry delivered to the host to be applied.
    var delivered: LogIndex
    public internal(set) var appliedIndex: LogIndex

    /// The latest in the log, committed or not (thesis §4.1).
    public internal(set) var configuration: Configuration
    public internal(set) var configurationIndex: LogIndex
    /// The configurations that uncommitted ones replaced, oldest first, for rollback on truncation.
    var formerConfigurations: [(index: LogIndex, configuration: Configuration)] = []

    /// The other members as their leader sees them; empty unless leader.
    var peers: [FollowerProgress] = []
    /// The size of the uncommitted entries of the leader's own term.
    var uncommittedBytes = 0
    /// The last index up to which this log agrees with the leader's, if not reported yet.
    var unreportedMatch: LogIndex?
    /// Pre-votes that found no majority since a leader was last known.
    var failedPreVotes: UInt8 = 0
    /// Whether the leader resigned, so that the election timeout can be skipped.
    var isLeaderGone = false
    var random: SplitMix64
    /// When the last turn ended.
    var lastFlushAt: Instant = .zero
    /// The limit on appends in flight to one follower; high-latency links need more.
    public var appendsInFlightMax = ConsensusLimits.inflightMessagesMax
    /// Whether the leader defers the messages that no commit depends on.
    ///
    /// While ``hasDeferredMessages``, the host must soon flush once with this turned off.
    public var isBatching = false
    /// Whether the last flush deferred a message.
    public internal(set) var hasDeferredMessages = false
    /// The injected bug; only simulations set it.
    public var bug: InjectedBug?

    /// A replica as its host restored it; `seed` must differ between members of a group.
    public init(
        id: ReplicaID,
        restored: RestoredRaftState,
        seed: UInt64,
        _ storage: some LogStorage
    ) {
        precondition(restored.base.index <= restored.applied)
        precondition(restored.applied <= restored.commit && restored.commit <= restored.last.index)
        precondition(restored.last.term <= restored.term)
        precondition(restored.configurationIndex <= restored.applied)
        self.id = id
        self.term = restored.term
        self.votedFor = restored.votedFor
        self.log = Log(base: restored.base, last: restored.last)
        self.commitIndex = restored.commit
        self.delivered = restored.applied
        self.appliedIndex = restored.applied
        self.configuration = restored.configuration
        self.configurationIndex = restored.configurationIndex
        self.random = SplitMix64(seed: seed)
        self.adoptConfigurations(after: restored.applied, storage)
    }

    // MARK: Queries

    private mutating func updateCachedRole() {
        self.isLeader = false
        self.leader = nil
        self.readyAt = nil
        self.isTransferringLeadership = false
        switch self.role {
        case .follower(let leader, _): self.leader = leader
        case .preCandidate, .candidate: break
        case .leader(let leadership):
            self.isLeader = true
            self.leader = self.id
            self.isTransferringLeadership = leadership.transfer != nil
            if leadership.transfer?.isSent != true { self.readyAt = leadership.first }
        }
    }

    public var isVoter: Bool { self.configuration.voters.contains(self.id) }

    /// The entry before the first that the log still has.
    public var base: LogPosition { self.log.base }
    public var last: LogPosition { self.log.last }

    /// Whether a configuration waits to be committed, so that no other may be proposed.
    public var isConfigurationPending: Bool { self.configurationIndex > self.commitIndex }

    /// Whether all entries of earlier terms are applied, so that a read under a lease is
    /// consistent.
    ///
    /// It stays false once a successor was invited.
    public var leaderReady: Bool {
        guard let readyAt = self.readyAt else { return false }
        return self.appliedIndex >= readyAt
    }

    /// Whether this peer accepted this leader in this term since its connection began.
    public func isLeadershipConfirmed(by peer: ReplicaID) -> Bool {
        self.peers.contains { $0.peer == peer && $0.isConfirmed }
    }

    // The next properties are inlined: every flush reads them, and a call would copy the replica.

    /// Whether the host must call `tick` about every ``ConsensusLimits/tickInterval``.
    @inline(__always)
    public var needsTick: Bool {
        if self.needsFlush || self.hasTrimmableTail { return true }
        switch self.role {
        case .follower(let leader, _):
            return leader == nil && self.isVoter
        case .preCandidate, .candidate:
            return true
        case .leader(let leadership):
            return leadership.transfer != nil || self.commitIndex < self.log.last.index
                || self.peers.contains {
                    !$0.isIdle(last: self.log.last.index, commit: self.commitIndex)
                }
        }
    }

    /// Whether `flush` has work to do even without further input.
    @inline(__always)
    public var needsFlush: Bool {
        self.log.flushed < self.log.last.index || self.unreportedMatch != nil
            || (self.delivered < self.commitIndex && self.delivered == self.appliedIndex)
    }

    /// The leader's view of one peer.
    public struct PeerStatus: Equatable, Sendable {
        public var peer: ReplicaID
        public var isVoter: Bool
        public var match: LogIndex
        /// The highest commit index that the peer was sent and could accept.
        public var commitSent: LogIndex
        public var isDown: Bool
        public var isRestoring: Bool
        public var isConfirmed: Bool
        /// Whether the peer lacks only the entries in flight.
        public var isCaughtUp: Bool
    }

    public var peerStatuses: [PeerStatus] {
        self.peers.map {
            PeerStatus(
                peer: $0.peer,
                isVoter: $0.isVoter,
                match: $0.match,
                commitSent: $0.commitSent,
                isDown: $0.isDown,
                isRestoring: $0.state == .restoring,
                isConfirmed: $0.isConfirmed,
                isCaughtUp: $0.isCaughtUp
            )
        }
    }

    /// Returns ``needsFlush`` and ``needsTick`` together.
    ///
    /// It is `mutating` only to avoid copying the replica.
    public mutating func flushAndTickFlags() -> (needsFlush: Bool, needsTick: Bool) {
        (self.needsFlush, self.needsTick)
    }

    // MARK: Messages

    /// Handles a message from another replica of the group.
    ///
    /// `leaseHeld` means that the lease this node granted to the current leader is still valid. The
    /// connection authenticates the sender.
    public mutating func receive(
        from peer: ReplicaID,
        _ message: RaftMessage,
        leaseHeld: Bool,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        precondition(peer != self.id)
        switch message {
        case .append(let append):
            self.handleAppend(append, from: peer, storage, into: &effects)
        case .appendResponse(let response):
            self.handleAppendResponse(response, by: peer, storage, into: &effects)
        case .requestVote(let request):
            self.handleVoteRequest(request, by: peer, leaseHeld: leaseHeld, into: &effects)
        case .voteResponse(let response):
            self.handleVoteResponse(response, by: peer, into: &effects)
        case .timeoutNow(let term):
            guard term == self.term, self.isVoter, case .follower = self.role else { return }
            self.becomeCandidate(isTransfer: true, into: &effects)
        case .resigned(let term):
            guard peer == self.leader, term >= self.term else { return }
            self.becomeFollower(term, leader: nil, into: &effects)
            self.isLeaderGone = true
        }
    }

    /// Becomes a follower if `term` is higher than the current one (Raft §5.1).
    mutating func stepDownIfHigherTerm(_ term: Term, into effects: inout [RaftEffect]) {
        if term > self.term { self.becomeFollower(term, leader: nil, into: &effects) }
    }

    /// `votingFor` may only be given with a new term.
    mutating func becomeFollower(
        _ term: Term,
        leader: ReplicaID?,
        votingFor candidate: ReplicaID? = nil,
        into effects: inout [RaftEffect]
    ) {
        precondition(term >= self.term)
        if candidate != nil { precondition(term > self.term) }
        precondition(leader != self.id)
        let known = self.leader
        let wasLeader = self.isLeader
        let isNewTerm = term > self.term
        if isNewTerm {
            self.term = term
            self.votedFor = candidate
            effects.append(.setVote(term, votedFor: candidate))
        }
        self.role = .follower(leader: leader, campaignAt: nil)
        self.peers = []
        self.uncommittedBytes = 0
        if isNewTerm || leader != known { self.unreportedMatch = nil }
        if leader != nil {
            self.failedPreVotes = 0
            self.isLeaderGone = false
        }
        if isNewTerm || wasLeader || leader != known {
            effects.append(.becameFollower(term, leader: leader))
        }
    }

    // MARK: Time

    /// Runs the timers; call it about every ``ConsensusLimits/tickInterval`` while `needsTick`,
    /// then `flush`.
    public mutating func tick(now: Instant, into effects: inout [RaftEffect]) {
        if self.isLeader {
            self.tickLeader(now: now, into: &effects)
        } else {
            self.campaignIfDue(now: now, into: &effects)
        }
    }

    /// Emits the remaining effects at the end of a turn in which this replica had an input.
    ///
    /// It may be called several times per turn with the same instant. A later instant means that
    /// the previous turn's batch is durable.
    public mutating func flush(
        now: Instant,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        if now > self.lastFlushAt {
            self.lastFlushAt = now
            self.log.markFlushedAsDurable()
        }
        if self.isLeader, self.configuration.voters.count == 1 {
            self.commitIfMajority(into: &effects)
        }
        self.hasDeferredMessages = false
        self.log.flush(into: &effects)
        self.emitCommittedEntries(storage, into: &effects)
        if self.isLeader {
            self.sendAppends(now: now, storage, into: &effects)
            self.transferIfCaughtUp(into: &effects)
        } else {
            self.acknowledgeAppends(into: &effects)
        }
        self.log.evictCachedEntries(through: self.trimmable)
    }

    /// Delivers committed entries: all at once from memory, or a slice at a time from storage.
    private mutating func emitCommittedEntries(
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        guard self.delivered < self.commitIndex else { return }
        let isInMemory = self.delivered.next >= self.log.tailFirst
        if !isInMemory, self.appliedIndex < self.delivered { return }
        guard
            let entries = self.log.entries(
                self.delivered.next,
                through: self.commitIndex,
                bytesMax: isInMemory ? Int.max : ConsensusLimits.applyBytesMax,
                countMax: isInMemory ? Int.max : ConsensusLimits.appendEntriesMax,
                storage
            ),
            let last = entries.last
        else { return }
        self.delivered = last.index
        if case .leader(let leadership) = self.role {
            for entry in entries where entry.index > leadership.first {
                self.uncommittedBytes -= entry.size
            }
        }
        effects.append(.apply(entries))
    }

    /// The host applied everything up to `index`, in the batch of this turn.
    public mutating func markApplied(through index: LogIndex) {
        precondition(index >= self.appliedIndex && index <= self.delivered)
        self.appliedIndex = index
    }

    // MARK: Trimming

    /// The last entry that can leave memory: applied and, unless the cache is full, sent to all
    /// live peers.
    @inline(__always)
    private var trimmable: LogIndex {
        guard self.log.tailBytes <= ConsensusLimits.cacheBytesMax else { return self.appliedIndex }
        return self.peers.reduce(self.appliedIndex) { kept, peer in
            peer.isDown || peer.state == .restoring ? kept : min(kept, peer.next.previous)
        }
    }

    @inline(__always)
    private var hasTrimmableTail: Bool {
        !self.log.tail.isEmpty && self.log.tailFirst <= self.trimmable
    }
}

/// The durable state from which a replica starts.
public struct RestoredRaftState: Equatable, Sendable {
    public var term: Term
    public var votedFor: ReplicaID?
    /// The last applied configuration, or the group's initial one.
    public var configuration: Configuration
    public var configurationIndex: LogIndex
    /// The entry before the first in the log: the last one compacted or covered by a snapshot.
    public var base: LogPosition
    public var last: LogPosition
    /// The last entry known to be committed; `applied` if the host does not keep it.
    public var commit: LogIndex
    public var applied: LogIndex

    public init(
        term: Term,
        votedFor: ReplicaID?,
        configuration: Configuration,
        configurationIndex: LogIndex,
        base: LogPosition,
        last: LogPosition,
        commit: LogIndex,
        applied: LogIndex
    ) {
        self.term = term
        self.votedFor = votedFor
        self.configuration = configuration
        self.configurationIndex = configurationIndex
        self.base = base
        self.last = last
        self.commit = commit
        self.applied = applied
    }

    /// Returns the state of an empty replica.
    ///
    /// All replicas of a new group pass the same members. A replica that joins an existing group
    /// passes ``Configuration/none`` and learns the members from the log.
    public static func initial(_ configuration: Configuration) -> RestoredRaftState {
        RestoredRaftState(
            term: .zero,
            votedFor: nil,
            configuration: configuration,
            configurationIndex: .zero,
            base: .zero,
            last: .zero,
            commit: .zero,
            applied: .zero
        )
    }
}
