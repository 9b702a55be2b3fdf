import Primitives

/// What a leader knows of one other member (Raft Figure 2: `nextIndex`, `matchIndex`).
struct Progress: Sendable {
    enum State: Equatable, Sendable {
        /// It is unknown where the logs agree: one append at a time. Can transition to:
        /// - `replicating` when an append is accepted,
        /// - `restoring` when the log no longer reaches back far enough.
        case probing(isSent: Bool)
        /// Appends are sent without waiting, `next` being a guess. Can transition to:
        /// - `probing` when one is refused or goes unanswered, or when the connection is new.
        case replicating
        /// The host ships a snapshot. Can transition to:
        /// - `probing` when it was sent or given up,
        /// - `replicating` when the peer reports an entry that the log still follows.
        case restoring
    }

    /// What the peer is to be sent next.
    enum Need {
        /// The log no longer reaches back to what it lacks.
        case snapshot
        /// The one append that asks whether the logs agree before `next`.
        case probe(hasEntries: Bool)
        /// Entries from `next` on, whether or not those before are answered.
        case entries
        /// It was sent all entries, and not yet told that they are committed.
        case commit
    }

    let peer: ReplicaID
    var isVoter: Bool
    private(set) var state: State = .probing(isSent: false)
    /// Its log is known to agree with the leader's up to here; never falls.
    private(set) var match: LogIndex = .zero
    /// The first entry of the next append; always `match < next ≤ last + 1`.
    private(set) var next: LogIndex
    /// The highest commit index that the peer was told and could take in.
    private var commitSent: LogIndex = .zero
    /// The host reported its node as gone: nothing is sent until the connection is new.
    private(set) var isDown = false
    /// It accepted this leader since the connection began.
    private(set) var isConfirmed = false
    /// Where the log ended when the peer was last found to follow it: what it must hold to count as
    /// level, since the end itself moves on.
    private var levelAt: LogIndex = .zero
    /// Empty unless `replicating`.
    private var window = AppendWindow()
    /// Since when an answer is due; nil when none is, or when one came since the last flush.
    private var awaitingSince: Instant?
    private var retryAt: Instant = .zero
    private var retryInterval = ConsensusLimits.appendRetryMin

    init(peer: ReplicaID, isVoter: Bool, next: LogIndex) {
        self.peer = peer
        self.isVoter = isVoter
        self.next = next
    }

    // MARK: Queries

    private var hasUnanswered: Bool { self.state == .probing(isSent: true) || !self.window.isEmpty }

    /// Nothing is left to tell this peer, or it cannot be told now.
    func isSettled(last: LogIndex, commit: LogIndex) -> Bool {
        if self.isDown || self.state == .restoring { return true }
        return self.state == .replicating && self.isConfirmed && self.match == last
            && self.commitSent >= commit
    }

    /// The peer holds the log as it was when the peer was found, and goes on from there.
    var isLevel: Bool { self.state == .replicating && self.match >= self.levelAt }

    func isSilent(at now: Instant) -> Bool {
        guard let since = self.awaitingSince else { return false }
        return now.since(since) >= ConsensusLimits.electionTimeout
    }

    // MARK: Sending

    /// All of flow control; nil while the peer lacks nothing, or has to answer first.
    ///
    /// Inlined, since most peers need nothing and a call copies all that is known of them.
    @inline(__always)
    func need(base: LogIndex, last: LogIndex, commit: LogIndex, appendsMax: Int) -> Need? {
        guard !self.isDown else { return nil }
        let lacksEntries = self.next <= last
        switch self.state {
        case .restoring, .probing(isSent: true): return nil
        case .probing(isSent: false):
            guard self.next > base else { return .snapshot }
            // A repeated probe is empty: entries would pile up before a peer that does not answer.
            let isRepeated = self.retryInterval > ConsensusLimits.appendRetryMin
            return .probe(hasEntries: lacksEntries && !isRepeated)
        case .replicating:
            guard lacksEntries || self.commitSent < commit else { return nil }
            guard self.next > base else { return .snapshot }
            guard lacksEntries else { return .commit }
            return self.window.hasRoom(appendsMax: appendsMax) ? .entries : nil
        }
    }

    /// An append leaves that ``need(base:last:commit:appendsMax:)`` asked for.
    mutating func sent(_ append: RaftMessage.Append) {
        let end = append.previous.index.advanced(by: append.entries.count)
        // Its receiver takes no commit index from behind what the append speaks of.
        let commit = min(append.commit, end)
        guard self.state == .replicating else {
            self.state = .probing(isSent: true)
            self.commitSent = commit
            return
        }
        self.commitSent = max(self.commitSent, commit)
        guard !append.entries.isEmpty else { return }
        precondition(end >= self.next)
        self.next = end.next
        self.window.add(through: end, bytes: append.entries.reduce(0) { $0 + $1.size })
    }

    mutating func snapshotBegan() { self.enter(.restoring) }

    /// Starts the clock of what was sent, at the end of a turn; `needsAnswer` is true for a peer
    /// that is down while the leader waits for a majority.
    mutating func turnEnded(now: Instant, needsAnswer: Bool) {
        guard self.hasUnanswered || needsAnswer else {
            self.awaitingSince = nil
            return
        }
        guard self.awaitingSince == nil else { return }
        self.awaitingSince = now
        self.retryAt = now + self.retryInterval
    }

    /// An answer is overdue: forgets what is on its way and probes, each time after a longer wait.
    mutating func retryIfDue(now: Instant) {
        guard self.hasUnanswered, self.awaitingSince != nil, self.retryAt <= now else { return }
        self.retryInterval = min(2 * self.retryInterval, ConsensusLimits.appendRetryMax)
        self.retryAt = now + self.retryInterval
        self.becomeProbing()
    }

    // MARK: Answers

    /// Any answer of this term: the peer lives and follows.
    mutating func answered() {
        self.isDown = false
        self.isConfirmed = true
        self.awaitingSince = nil
        self.retryInterval = ConsensusLimits.appendRetryMin
    }

    /// The peer holds everything up to `index`; `base` is the entry before the first available,
    /// `last` the last.
    mutating func matched(_ index: LogIndex, base: LogIndex, last: LogIndex) {
        if index > self.match {
            self.match = index
            self.window.free(through: index)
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

    /// Whether a refusal of an append after `previous` still says something; what the peer once
    /// acknowledged it cannot refuse.
    func isCurrent(rejectionOf previous: LogIndex) -> Bool {
        guard previous > self.match else { return false }
        switch self.state {
        case .probing: return previous == self.next.previous
        case .replicating: return previous < self.next
        case .restoring: return false
        }
    }

    mutating func rejected(next: LogIndex) {
        self.becomeProbing()
        self.next = max(next, self.match.next)
    }

    // MARK: The connection and the snapshot

    mutating func connectionReset() {
        self.isDown = false
        self.isConfirmed = false
        self.awaitingSince = nil
        self.retryInterval = ConsensusLimits.appendRetryMin
        self.becomeProbing()
    }

    mutating func nodeLost() {
        self.isDown = true
        self.isConfirmed = false
        self.becomeProbing()
    }

    /// The peer does not know its leader; tells it, unless that is on its way.
    mutating func leaderMissed() {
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
        self.enter(.probing(isSent: false))
        self.commitSent = .zero
        // A match of zero is mostly ignorance, where the guess serves better.
        if self.match > .zero { self.next = self.match.next }
    }

    private mutating func becomeReplicating(last: LogIndex) {
        self.enter(.replicating)
        self.levelAt = last
        self.next = self.match.next
    }

    /// No answer is expected any more to what was sent in the former state.
    private mutating func enter(_ state: State) {
        self.state = state
        self.window = AppendWindow()
    }

    func checkInvariants(last: LogIndex, appendsMax: Int) -> [String] {
        var broken = BrokenInvariants()
        broken.expect(self.match < self.next, "next is not behind match")
        broken.expect(self.next <= last.next, "next is behind the log")
        if self.state != .replicating {
            broken.expect(self.window.isEmpty, "appends on their way to who is probed")
        }
        if self.isDown { broken.expect(!self.isConfirmed, "who is down has confirmed") }
        return broken.list + self.window.checkInvariants(next: self.next, appendsMax: appendsMax)
    }
}
