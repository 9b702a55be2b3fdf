import Primitives

/// A leader's replication state for one peer (Raft Figure 2: `nextIndex`, `matchIndex`).
struct FollowerProgress: Sendable {
    enum State: Equatable, Sendable {
        /// It is unknown where the logs agree: one append at a time. Can transition to:
        /// - `replicating` when an append is accepted,
        /// - `restoring` when the log no longer reaches back far enough.
        case probing(isSent: Bool)
        /// Appends are pipelined, and `next` is optimistic.
        ///
        /// Transitions to `probing` when an append is rejected or times out, or when the connection
        /// is new.
        case replicating
        /// The host ships a snapshot. Can transition to:
        /// - `probing` when it was sent or given up,
        /// - `replicating` when the peer reports an entry that the log still follows.
        case restoring
    }

    /// The kind of message that the peer needs next.
    enum NextMessage {
        /// The entries that the peer lacks were compacted.
        case snapshot
        /// A single append that checks whether the logs agree before `next`.
        case probe(hasEntries: Bool)
        /// Entries from `next` on, whether or not earlier ones are acknowledged.
        case entries
        /// The peer was sent all entries but not the current commit index.
        case commit
    }

    let peer: ReplicaID
    var isVoter: Bool
    private(set) var state: State = .probing(isSent: false)
    /// The index up to which the peer's log is known to match the leader's; it never decreases.
    private(set) var match: LogIndex = .zero
    /// The first entry of the next append; always `match < next ≤ last + 1`.
    private(set) var next: LogIndex
    /// The highest commit index that the peer was sent and could accept.
    private(set) var commitSent: LogIndex = .zero
    /// Whether the host reported the peer's node as lost; nothing is sent until it reconnects.
    private(set) var isDown = false
    /// Whether the peer has accepted this leader since the connection opened.
    private(set) var isConfirmed = false
    /// The last index when the peer entered `replicating`, which it must reach to count as caught
    /// up.
    private var caughtUpAt: LogIndex = .zero
    /// Whether the peer was in the majority that last advanced the commit index.
    private(set) var wasInQuorum = true
    /// Empty unless `replicating`.
    private var window = InFlightAppends()
    /// The time since which a response is due, or nil if none is or one arrived since the last
    /// flush.
    private var awaitingSince: Instant?
    /// The time of the next retry, or nil until the first flush on a new connection.
    private var retryAt: Instant?
    private var retryInterval = ConsensusLimits.appendRetryMin

    init(peer: ReplicaID, isVoter: Bool, next: LogIndex) {
        self.peer = peer
        self.isVoter = isVoter
        self.next = next
    }

    // MARK: Queries

    private var hasUnacknowledged: Bool {
        self.state == .probing(isSent: true) || !self.window.isEmpty
    }

    /// Returns whether nothing needs to be sent to the peer, or nothing can be.
    func isIdle(last: LogIndex, commit: LogIndex) -> Bool {
        if self.isDown || self.state == .restoring { return true }
        return self.state == .replicating && self.isConfirmed && self.match == last
            && self.commitSent >= commit
    }

    /// Whether the peer is replicating and has reached `caughtUpAt`.
    var isCaughtUp: Bool { self.state == .replicating && self.match >= self.caughtUpAt }

    /// Whether the leader can expect this peer to help commit the next entry.
    var isInActiveQuorum: Bool { self.isVoter && self.wasInQuorum && self.state == .replicating }

    func isUnresponsive(at now: Instant) -> Bool {
        guard let since = self.awaitingSince else { return false }
        return now.since(since) >= ConsensusLimits.electionTimeout
    }

    // MARK: Sending

    /// Applies flow control, returning nil if the peer is current or must respond first.
    ///
    /// Inlined, since most peers need nothing and a call would copy their state.
    @inline(__always)
    func nextMessage(base: LogIndex, last: LogIndex, commit: LogIndex, appendsMax: Int)
        -> NextMessage?
    {
        guard !self.isDown else { return nil }
        let lacksEntries = self.next <= last
        switch self.state {
        case .restoring, .probing(isSent: true): return nil
        case .probing(isSent: false):
            guard self.next > base else { return .snapshot }
            // A repeated probe is empty, so that entries do not pile up for an unresponsive peer.
            let isRepeated = self.retryInterval > ConsensusLimits.appendRetryMin
            return .probe(hasEntries: lacksEntries && !isRepeated)
        case .replicating:
            guard lacksEntries || self.commitSent < commit else { return nil }
            guard self.next > base else { return .snapshot }
            guard lacksEntries else { return .commit }
            return self.window.hasRoom(appendsMax: appendsMax) ? .entries : nil
        }
    }

    /// Records an append that ``nextMessage(base:last:commit:appendsMax:)`` called for.
    mutating func recordSent(_ append: RaftMessage.Append) {
        let end = append.previous.index.advanced(by: append.entries.count)
        // The receiver caps the commit index at the append's last entry.
        let commit = min(append.commit, end)
        guard self.state == .replicating else {
            self.state = .probing(isSent: true)
            self.commitSent = commit
            return
        }
        self.recordCommitSent(commit)
        guard !append.entries.isEmpty else { return }
        precondition(end >= self.next)
        self.next = end.next
        self.window.recordSent(through: end, bytes: append.entries.reduce(0) { $0 + $1.size })
    }

    mutating func recordCommitSent(_ commit: LogIndex) {
        self.commitSent = max(self.commitSent, commit)
    }

    mutating func snapshotBegan() { self.transition(to: .restoring) }

    /// Starts the response timer at the end of a turn.
    ///
    /// `needsResponse` is true for a peer that is down while the leader waits for a majority.
    mutating func updateResponseTimer(now: Instant, needsResponse: Bool) {
        guard self.hasUnacknowledged || needsResponse else {
            self.awaitingSince = nil
            return
        }
        guard self.awaitingSince == nil || self.retryAt == nil else { return }
        self.awaitingSince = self.awaitingSince ?? now
        self.retryAt = now + self.retryInterval
    }

    /// Returns to probing, with exponential backoff, if a response is overdue.
    mutating func retryIfDue(now: Instant) {
        guard self.hasUnacknowledged, self.awaitingSince != nil, let due = self.retryAt, due <= now
        else { return }
        self.retryInterval = min(2 * self.retryInterval, ConsensusLimits.appendRetryMax)
        self.retryAt = now + self.retryInterval
        self.becomeProbing()
    }

    // MARK: Responses

    /// Records any response in this term, which shows that the peer is alive and following.
    mutating func recordResponse() {
        self.isDown = false
        self.isConfirmed = true
        self.awaitingSince = nil
        self.retryInterval = ConsensusLimits.appendRetryMin
    }

    /// Records that the peer has all entries up to `index`.
    ///
    /// `base` and `last` are the bounds of the leader's log.
    mutating func advanceMatchIndex(_ index: LogIndex, base: LogIndex, last: LogIndex) {
        if index > self.match {
            self.match = index
            self.window.acknowledge(through: index)
        }
        switch self.state {
        case .probing:
            self.becomeReplicating(last: last)
        case .replicating:
            self.next = max(self.next, self.match.next)
        case .restoring:
            if self.match >= base { self.becomeReplicating(last: last) }
            self.next = max(self.next, self.match.next)
        }
    }

    /// Records that the leader's commit index has advanced to `index`.
    mutating func recordCommit(through index: LogIndex) { self.wasInQuorum = self.match >= index }

    /// Returns false for a stale rejection, such as one of an entry that the peer has acknowledged.
    func isFreshAppendRejection(previous: LogIndex) -> Bool {
        guard previous > self.match else { return false }
        switch self.state {
        case .probing: return previous == self.next.previous
        case .replicating: return previous < self.next
        case .restoring: return false
        }
    }

    mutating func recordRejection(next: LogIndex) {
        self.becomeProbing()
        self.next = max(next, self.match.next)
    }

    // MARK: The connection and the snapshot

    /// Probes the peer on a new connection, and keeps the response timer running.
    ///
    /// A connection is not a response: a node with a failing disk accepts and closes each one.
    mutating func connectionReset(bug: InjectedBug?) {
        self.isDown = false
        self.isConfirmed = false
        if bug == .commitAwaitedForever { self.awaitingSince = nil }
        self.retryAt = nil
        self.retryInterval = ConsensusLimits.appendRetryMin
        self.becomeProbing()
    }

    mutating func markDown() {
        self.isDown = true
        self.isConfirmed = false
        self.becomeProbing()
    }

    /// Probes a peer that does not know its leader, unless a probe or snapshot is already pending.
    mutating func probePeerUnawareOfLeader() {
        self.isDown = false
        if self.state == .replicating { self.becomeProbing() }
    }

    mutating func snapshotEnded(last: LogIndex) {
        guard self.state == .restoring else { return }
        self.becomeProbing()
        self.next = last.next
    }

    // MARK: Transitions

    private mutating func becomeProbing() {
        self.transition(to: .probing(isSent: false))
        self.commitSent = .zero
        // A match of zero usually means unknown, so keep the optimistic `next`.
        if self.match > .zero { self.next = self.match.next }
    }

    private mutating func becomeReplicating(last: LogIndex) {
        self.transition(to: .replicating)
        self.caughtUpAt = last
        self.next = self.match.next
    }

    /// Changes the state and discards the appends in flight.
    private mutating func transition(to state: State) {
        self.state = state
        self.window = InFlightAppends()
    }

    func checkInvariants(last: LogIndex, appendsMax: Int) -> [String] {
        var broken = InvariantViolations()
        broken.recordUnless(self.match < self.next, "next does not exceed match")
        broken.recordUnless(self.next <= last.next, "next is past the end of the log")
        if self.state != .replicating {
            broken.recordUnless(self.window.isEmpty, "appends are in flight outside replication")
        }
        if self.isDown {
            broken.recordUnless(!self.isConfirmed, "a follower is both down and confirmed")
        }
        return broken.list + self.window.checkInvariants(next: self.next, appendsMax: appendsMax)
    }
}
