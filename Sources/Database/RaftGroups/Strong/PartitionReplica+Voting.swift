public import GlobalConsensus
import GlobalReplication
import PartitionStore
public import Primitives
import Raft

/// A partition of a strong table: its leader in the region votes on the log that the regions share.
extension PartitionReplica {
    // MARK: Questions

    /// Whether writes and strong reads must pass the shared log.
    ///
    /// The partition's record counts too: a leader may have an old copy of the catalog.
    @inline(__always)
    public var isStrong: Bool {
        let stage = self.partition.sharedLog.stage
        guard let quorum = self.readers.quorum else { return stage == .open }
        return !(quorum.isEnding && stage == .ended)
    }

    /// By the catalog, or by its own record.
    public var hasSharedLog: Bool {
        self.readers.quorum != nil || self.partition.sharedLog.stage != .closed
    }

    /// Whether the end of a turn has something to do about a shared log.
    public var sharesLog: Bool { self.raft.isLeader && (self.hasSharedLog || self.seat != nil) }

    /// It was to share a log, and had items, or was being split: the table cannot be strong.
    public var isOccupied: Bool {
        guard self.readers.quorum != nil, self.serves, self.partition.sharedLog.stage == .closed
        else { return false }
        return self.partition.itemCount != 0 || self.isInSuccession
    }

    /// Nil unless the region's voter runs here.
    public func voterStatus(now: Instant) -> VoterStatus? { self.seat?.voter.status(now: now) }

    /// Whether the shared log has a leader, and a region's voter is heard.
    public func votes(with region: RegionID, now: Instant) -> Bool {
        self.seat?.voter.leader != nil && self.seat?.voter.hears(region, now: now) == true
    }

    /// Whether a region has said that it has applied the end of the shared log.
    public func hasEndedLog(in region: RegionID) -> Bool {
        self.seat?.voter.hasEnded(in: region) == true
    }

    /// The region that the shared log has named to keep the table; nil where no voter runs.
    public var survivor: RegionID? {
        // The table may have become strong anew, and the seat be of the log before.
        self.partition.sharedLog.id == self.readers.quorum?.id ? self.seat?.survivor : nil
    }

    /// Whether the voter is there to be asked.
    public var takesSubmissions: Bool { self.seat?.isOver == false }

    // MARK: Inputs

    /// Has something put into the shared log; see ``takesSubmissions``.
    public func submit(_ content: Submission.Content, _ ticket: Ticket, _ turn: inout Turn) {
        turn.schedule.markDirty(self)
        if let rejection = self.seat!.voter.submit(content, ticket.number, now: turn.now) {
            turn.ask(.rejected(ticket, rejection))
        }
    }

    /// Asks the shared log of this id to name this region as the one that keeps the table.
    ///
    /// The first to ask is named, and another only in the place of one that is gone for good.
    public func askToSurvive(log: UInt64, _ turn: inout Turn) {
        guard let seat = self.seat, self.partition.sharedLog.id == log, seat.surviveAt <= turn.now,
            let present = self.readers.quorum?.electorate.present,
            seat.survivor.map(present.contains) != true,
            seat.voter.submit(.survive(inPlaceOf: seat.survivor), nil, now: turn.now) == nil
        else { return }
        seat.surviveAt = turn.now + QuorumLimits.patience
        turn.schedule.markDirty(self)
    }

    public func receive(_ message: QuorumMessage, _ turn: inout Turn) {
        guard let seat = self.seat else { return }
        var effects: [VoterEffect] = []
        seat.voter.receive(message, turn.voterTime, seat.log, into: &effects)
        seat.take(effects, &turn)
        turn.schedule.markDirty(self)
    }

    /// Leadership in the region is gone, or the log: whoever waits for the voter is told so.
    func vacateSeat(_ turn: inout Turn) {
        for (ticket, rejection) in self.seat?.voter.abandon() ?? []
        where ticket != ArchiveFence.ticket {
            turn.ask(.rejected(Ticket(ticket), rejection))
        }
        self.seat = nil
        self.seatChangedAt = .zero
    }

    // MARK: The end of a turn

    /// Lets the voter say and record what it has to; what is committed may be applied then.
    public func flushVoter(_ turn: inout Turn) {
        self.followQuorum(&turn)
        guard let seat = self.seat, let quorum = self.readers.quorum else { return }
        var effects: [VoterEffect] = []
        if seat.tickAt <= turn.now {
            seat.tickAt = turn.now + NodeTiming.tick
            seat.voter.electorate = quorum.electorate
            seat.voter.hasEnded = self.partition.sharedLog.stage == .ended
            if quorum.isEnding, !seat.isOver, seat.voter.isIdle || seat.endAt <= turn.now {
                seat.endAt = turn.now + QuorumLimits.patience
                _ = seat.voter.submit(.end, nil, now: turn.now)
            }
            seat.voter.tick(now: turn.now, into: &effects)
        }
        seat.voter.flush(turn.voterTime, seat.log, into: &effects)
        seat.take(effects, &turn)
        seat.flushed(turn.settings.bug)
        self.recordProgress(seat, now: turn.now)
        self.write(seat, &turn)
        self.release(seat, &turn)
        if let failure = seat.log.failure { turn.failure = failure }
        if let successor = seat.successor, seat.voter.waitingCount == 0 {
            seat.successor = nil
            self.handOver(to: successor, &turn)
        }
    }

    /// Opens or closes the shared log as the catalog says, and seats the voter of one that is open.
    private func followQuorum(_ turn: inout Turn) {
        guard !self.isSealed else { return self.vacateSeat(&turn) }
        guard self.partition.isLeading,
            // The voter reads the store, which must show what former leaders recorded.
            self.partition.settled.index
                >= max(self.raft.readyAt?.value ?? .max, self.seatChangedAt.value),
            self.readers.version >= self.partition.sharedLog.catalog
        else { return }
        let record = self.partition.sharedLog
        let wanted = self.readers.quorum
        if let wanted, record.stage != .closed, record.id == wanted.id {
            if self.seat == nil, !self.hasEnded { self.seat = self.newSeat(wanted, record, &turn) }
            return
        }
        let command: SharedLogCommand
        if record.stage != .closed {
            self.vacateSeat(&turn)
            command = .closed(catalog: self.readers.version)
        } else if let wanted, wanted.mayOpen, !self.isOccupied,
            self.raft.appliedIndex == self.logEnds.last.index, self.partition.isFreeOfMarks
        {
            command = .opened(id: wanted.id, catalog: self.readers.version)
        } else {
            return
        }
        self.seatChangedAt = (try? self.propose(self.partition.proposal(command), &turn)) ?? .zero
    }

    private func newSeat(_ quorum: Readership.Quorum, _ stored: SharedLog, _ turn: inout Turn)
        -> VoterSeat
    {
        var record = VoterRecord()
        (record.term, record.vote) = (Term(stored.term), stored.vote)
        (record.base, record.last) = (LogPosition(stored.base), LogPosition(stored.last))
        (record.applied, record.latest) = (LogIndex(stored.applied), stored.latest)
        let log = SharedEntries(of: self.id, turn.store)
        let voter = Voter(
            turn.settings.region,
            on: self.replica.node,
            epoch: self.term.value,
            quorum.electorate,
            record,
            log,
            seed: turn.random.next(),
            now: turn.now,
            bug: turn.settings.bug
        )
        return VoterSeat(voter, log, stored)
    }

    /// Now and then puts on record how far the log is applied, and drops what all regions have.
    private func recordProgress(_ seat: VoterSeat, now: Instant) {
        let (applied, base) = (seat.voter.applied.value, seat.passed.base.index)
        let through = min(applied, seat.voter.floor.value, base + GroupLimits.sharedTrimEntries)
        let isLong = through == base + GroupLimits.sharedTrimEntries
        guard applied > seat.passed.applied || through > base, seat.unwritten.isEmpty,
            now.since(seat.passed.at) >= (isLong ? NodeTiming.tick : GroupTiming.sharedRecord)
        else { return }
        if let base = seat.voter.trim(through: LogIndex(through), seat.log) {
            seat.passed.base = .init(index: base.index.value, term: base.term.value)
        }
        (seat.passed.applied, seat.passed.at) = (applied, now)
        seat.unwritten.append(.passed(applied: applied, base: seat.passed.base))
    }

    /// What the partition's log does not take now is tried again with the next tick.
    private func write(_ seat: VoterSeat, _ turn: inout Turn) {
        while let command = seat.unwritten.first,
            let index = try? self.propose(self.partition.proposal(command), &turn)
        {
            seat.proposed(at: index)
        }
    }

    private func release(_ seat: VoterSeat, _ turn: inout Turn) {
        let shown = self.partition.settled.index
        for (message, region, known) in seat.follow(applied: self.raft.appliedIndex, shown: shown) {
            // A leader that its own region has given up must not keep the others waiting for it.
            guard self.leads(turn.peers, now: turn.now),
                !turn.peers.isPaused(self.readers.table, to: region),
                let node = known.flatMap({ turn.peers.isConnected(to: $0) ? $0 : nil })
                    ?? turn.peers.reachable(in: region, &turn.random)
            else { continue }
            turn.ask(.vote(message, to: node, self))
        }
    }
}

extension Turn {
    fileprivate var voterTime: Voter.Time {
        Voter.Time(now: self.now, wall: self.wall, exact: self.clocks.exact)
    }
}

extension LogPosition {
    fileprivate init(_ position: SharedLog.Position) {
        self.init(index: LogIndex(position.index), term: Term(position.term))
    }
}
