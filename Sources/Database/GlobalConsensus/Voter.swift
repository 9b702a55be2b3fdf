public import Primitives
public import Raft

/// One region's member of the log that three regions share for a partition of a strong table.
///
/// It is a `Replica` of consensus whose peers are regions, with what nodes do for the replicas of
/// one region: it watches the others, and finds a way to them. Any region submits to the leader,
/// and learns the outcome by applying the log.
///
/// How to use it: call inputs as they happen, then `flush`; perform the effects as ``VoterEffect``
/// says; apply what is ``next``. A voter may be lost at any time, and another one begun from what
/// is on record. A former one that lingers does no harm, since it can put nothing on record.
public struct Voter {
    /// A committed entry.
    public struct Committed {
        public let position: LogPosition
        /// Nil for an entry of consensus' own.
        public let submission: Submission?
    }

    let own: RegionID
    let node: NodeID
    let epoch: UInt64
    public var electorate: Electorate
    /// The region has the log's end on record.
    public var hasEnded = false
    var raft: Replica
    var links: [Link]
    var submissions: OwnSubmissions
    var admission = Admission()
    private var committed: ArraySlice<Entry> = []
    private(set) var committedBytes = 0
    public private(set) var latest: UInt64
    /// Every region has the log up to here.
    public internal(set) var floor = LogIndex.zero
    var beatAt = Instant.zero
    /// All that was known to be committed at this instant is applied.
    private var levelAt: Instant
    /// What was known to be committed at a later one.
    private var goal: (index: LogIndex, at: Instant)
    let bug: Bug?

    /// `epoch` is greater than that of every former voter of the region.
    public init(
        _ own: RegionID,
        on node: NodeID,
        epoch: UInt64,
        _ electorate: Electorate,
        _ record: VoterRecord,
        _ log: some LogStorage,
        seed: UInt64,
        now: Instant,
        bug: Bug? = nil
    ) {
        (self.own, self.node, self.epoch) = (own, node, epoch)
        self.electorate = electorate
        self.links = electorate.voters.filter { $0 != own }.map(Link.init)
        self.submissions = OwnSubmissions(origin: own, epoch: epoch)
        self.latest = record.latest
        (self.levelAt, self.goal) = (now, (.zero, now))
        self.bug = bug
        var restored = Restored.fresh(electorate.configuration)
        (restored.term, restored.votedFor) = (record.term, record.vote?.voter)
        (restored.base, restored.last) = (record.base, record.last)
        (restored.commit, restored.applied) = (record.applied, record.applied)
        self.raft = Replica(id: own.voter, restored: restored, seed: seed, log)
        self.raft.appendsInFlightMax = QuorumLimits.appendsInFlightMax
    }

    // MARK: Questions

    public var leader: RegionID? { self.raft.leader.map(RegionID.init(voter:)) }
    public var applied: LogIndex { self.raft.appliedIndex }
    /// Requests that wait for it.
    public var waitingCount: Int { self.submissions.ticketCount }
    public var isIdle: Bool { self.submissions.isEmpty }

    public func hears(_ region: RegionID, now: Instant) -> Bool {
        self.links.contains { $0.region == region && $0.isHeard(now: now) }
    }

    /// Whether a region has said that it has the log's end on record.
    public func hasEnded(in region: RegionID) -> Bool {
        self.links.contains { $0.region == region && $0.beat?.hasEnded == true }
    }

    public func status(now: Instant) -> VoterStatus {
        VoterStatus(
            leader: self.leader,
            term: self.raft.term.value,
            commit: self.raft.commitIndex.value,
            applied: self.applied.value,
            heard: self.links.filter { $0.isHeard(now: now) }.map(\.region),
            isLevel: self.isLevel(now: now)
        )
    }

    private func isLevel(now: Instant) -> Bool { now.since(self.levelAt) <= QuorumLimits.lagMax }

    // MARK: Submitting

    /// Has something put into the log; the ticket comes back when it is applied or rejected.
    public mutating func submit(_ content: Submission.Content, _ ticket: UInt64?, now: Instant)
        -> Rejection?
    {
        guard self.isLevel(now: now) else { return .unavailable }
        guard !self.submissions.isFull else { return .overloaded }
        self.submissions.add(content, ticket, now: now, self.bug)
        return nil
    }

    /// The voter is given up, and with it all that waits.
    public mutating func abandon() -> [(ticket: UInt64, Rejection)] {
        self.submissions.expire(at: .distantFuture)
    }

    /// As the leader: appends a submission, or tells its region why not.
    mutating func admit(
        _ submission: Submission,
        in term: Term,
        _ time: Time,
        _ effects: inout [VoterEffect]
    ) {
        // What is passed over in silence its region submits again, to the next leader.
        guard self.raft.isLeader, term == self.raft.term, !self.raft.isHandingOver,
            self.admission.isNext(submission)
        else { return }
        guard !self.admission.conflicts(submission, commit: self.raft.commitIndex) else {
            return self.reject(submission, .conflict, time.now, &effects)
        }
        var entry = submission
        let earliest = self.bug == .stampFromLeadersClock ? 0 : self.latest + 1
        entry.time = max(earliest, time.wall.nanoseconds)
        entry.appendedAt = time.exact
        guard let index = try? self.raft.propose(entry.payload) else {
            return self.reject(submission, .overloaded, time.now, &effects)
        }
        self.latest = max(self.latest, entry.lastTime)
        self.admission.admitted(entry, at: index)
    }

    private mutating func reject(
        _ submission: Submission,
        _ rejection: Rejection,
        _ now: Instant,
        _ effects: inout [VoterEffect]
    ) {
        let number = submission.number
        guard submission.origin != self.own else {
            return self.rejected(number, rejection, &effects)
        }
        let body = QuorumMessage.Body.rejected(epoch: number.epoch, count: number.count, rejection)
        self.send(body, to: submission.origin, now, &effects)
    }

    mutating func rejected(
        _ number: Submission.Number,
        _ rejection: Rejection,
        _ effects: inout [VoterEffect]
    ) {
        effects += self.submissions.remove(number).map { .rejected(ticket: $0, rejection) }
    }

    // MARK: The end of a turn

    /// Leaves what remained to be done after inputs.
    public mutating func flush(
        _ time: Time,
        _ log: some LogStorage,
        into effects: inout [VoterEffect]
    ) {
        if let leader = self.leader, !self.raft.isHandingOver {
            let term = self.raft.term
            for submission in self.submissions.send(in: term, now: time.now, self.bug) {
                if leader == self.own {
                    self.admit(submission, in: term, time, &effects)
                } else {
                    self.send(.submit(term, submission), to: leader, time.now, &effects)
                }
            }
        }
        self.step(time.now, &effects) { $0.flush(now: $1, log, into: &$2) }
        self.admission.committed(through: self.raft.commitIndex)
        self.measureLag(now: time.now)
    }

    /// The region was level when the leader had committed what is applied here by now.
    private mutating func measureLag(now: Instant) {
        let told = self.links.first { $0.region == self.leader }?.beat
        guard self.raft.leaderReady || told?.leads == true else { return }
        guard self.applied >= self.goal.index else { return }
        self.levelAt = self.goal.at
        self.goal = (max(self.raft.commitIndex, told?.commit ?? .zero), now)
        if self.applied >= self.goal.index { self.levelAt = now }
    }

    /// Passes an input to consensus, by its own slow clock, and translates what it asks for.
    mutating func step(
        _ now: Instant,
        _ effects: inout [VoterEffect],
        _ input: (inout Replica, Instant, inout [RaftEffect]) -> Void
    ) {
        var asked: [RaftEffect] = []
        input(&self.raft, Instant(nanoseconds: now.nanoseconds / QuorumLimits.slowdown), &asked)
        for effect in asked {
            switch effect {
            case .truncate, .configurationChanged, .becameFollower: break
            case .setVote(let term, let vote):
                effects.append(.vote(term, for: vote.map(RegionID.init(voter:))))
            case .append(let entries):
                // Times rise along a log, so that the last submission tells.
                let last = entries.reversed().lazy.compactMap { Submission(payload: $0.payload) }
                self.latest = max(self.latest, last.first?.lastTime ?? 0)
                effects.append(.append(entries))
            case .send(let peer, let message):
                self.send(.raft(message), to: RegionID(voter: peer), now, &effects)
            case .apply(let entries):
                self.committed += entries
                self.committedBytes += entries.reduce(0) { $0 + $1.size }
            case .becameLeader:
                self.admission = Admission()
                for link in self.links where link.isLost { self.raft.peerDown(link.region.voter) }
            // The log is kept for every region: only a late answer makes it seem too short.
            case .snapshotNeeded(let peer): self.raft.snapshotEnded(to: peer)
            }
        }
    }

    // MARK: Applying

    /// The first entry that is committed and not applied.
    public var next: Committed? {
        self.committed.first.map {
            Committed(position: $0.position, submission: Submission(payload: $0.payload))
        }
    }

    /// What was ``next`` is applied.
    ///
    /// - Returns: the tickets that waited for it.
    public mutating func applied(_ entry: Committed) -> [UInt64] {
        self.committedBytes -= self.committed.removeFirst().size
        if self.committed.isEmpty { self.committed = [] }
        self.raft.applied(through: entry.position.index)
        return self.submissions.applied(entry.submission, in: entry.position.term)
    }

    /// Forgets the log up to an entry that is applied.
    ///
    /// - Returns: where it begins now; nil when that has not changed.
    public mutating func trim(through index: LogIndex, _ log: some LogStorage) -> LogPosition? {
        self.raft.compact(through: index, log) ? self.raft.base : nil
    }

    public func checkInvariants() -> [String] { self.raft.checkInvariants() }
}

extension Voter {
    /// The voter's clocks; the wall clocks date entries, and decide nothing.
    public struct Time {
        let now: Instant
        let wall: WallTime
        /// The machine's time, which clock faults do not change.
        let exact: WallTime?

        public init(now: Instant, wall: WallTime, exact: WallTime? = nil) {
            self.now = now
            self.wall = wall
            self.exact = exact
        }
    }
}
