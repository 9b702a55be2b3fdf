import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
import Raft

/// A partition that is split or merged: its leader copies it to its heirs, follows the log, closes,
/// and passes on the rest.
extension PartitionReplica {
    // MARK: What the catalog says

    /// Of a replica that is new here.
    public func expect(_ kin: Kin) {
        self.kin = kin
        self.isInSuccession = !kin.heirs.isEmpty || kin.isFilled || kin.isRetired
    }

    public func follow(_ kin: Kin, _ turn: inout Turn) {
        self.expect(kin)
        guard self.serves else { return }
        self.openReaders(&turn)
        turn.schedule.markDirty(self)
    }

    /// Indexes and regions have all of it, as the catalog or its own log says.
    var isSpent: Bool { self.kin.isDischarged || self.partition.handover?.isEmptied == true }

    /// Makes the partition's own record, and the reader, what the catalog wants.
    func openHandover(_ turn: inout Turn) {
        guard self.serves, !self.isSealed, self.partition.isLeading
        else { return self.feed.heirs = nil }
        let partition = self.partition
        if let command = self.nextStep(partition) {
            _ = try? self.propose(partition.proposal(command), &turn)
        }
        guard let handover = partition.handover, handover.succession == self.kin.succession,
            partition.pending.handover?.start == handover.start
        else { return self.feed.heirs = nil }
        guard self.feed.heirs?.start != handover.start else { return }
        self.feed.heirs = HeirReader(handover, now: turn.now)
    }

    /// Proposes the last entry of a split or merge again, in case the log rejected it.
    public func resumeHandover(_ turn: inout Turn) {
        if self.partition.handover?.isEmptied == false { self.openHandover(&turn) }
    }

    private func nextStep(_ partition: Partition) -> HandoverCommand? {
        let record = partition.pending.handover
        switch partition.pending.stage {
        case .inheriting: return nil
        case .closed: return self.kin.isDischarged && record?.isEmptied == false ? .emptied : nil
        case .open:
            guard record?.succession != self.kin.succession,
                self.kin.version >= record?.catalog ?? 0
            else { return nil }
            return self.kin.succession.map { .began($0, catalog: self.kin.version) } ?? .abandoned
        }
    }

    // MARK: Sending

    /// Goes on with whatever a split or a merge asks of this leader.
    public func feedHeirs(_ turn: inout Turn) {
        guard self.serves else { return }
        let stage = self.partition.stage
        if self.stageFollowed != stage { self.openReaders(&turn) } else { self.openHandover(&turn) }
        guard let reader = self.feed.heirs, reader.phase != .handedOver else { return }
        turn.schedule.lookAgain(self)
        if reader.flight == nil {
            self.closeOrRecord(reader, &turn)
            do throws(StoreError) { try self.depart(reader, &turn) } catch { turn.failure = error }
        }
        guard let flight = self.feed.heirs?.flight, flight.retryAt <= turn.now else { return }
        self.feed.heirs?.flight?.retryAt = turn.now + GroupTiming.indexRetry
        for (number, part) in flight.parts.enumerated() where part.state == .stalled {
            let origin = FeedOrigin(
                source: self.id,
                index: nil,
                sequence: flight.sequence,
                part: number
            )
            turn.ask(.feed(origin, .bequest(part.share), part.heir, self))
        }
    }

    /// Closes only when the heirs have just answered: from then on the keys are served by nobody
    /// until they have the rest.
    private func closeOrRecord(_ reader: HeirReader, _ turn: inout Turn) {
        guard reader.phase == .following, self.partition.pending.stage == .open else { return }
        let isHeard = reader.heardAt.map { turn.now.since($0) <= GroupTiming.bequestRest } == true
        if self.kin.isClosing, reader.isCaughtUp, isHeard,
            self.recordTokens(&turn),
            let closing = self.partition.closingProposal(cursor: reader.read, turn.clocks)
        {
            _ = try? self.propose(closing, &turn)
            return
        }
        let isDue = turn.now.since(reader.recordedAt) >= GroupTiming.indexRecord
        guard reader.recorded.map({ isDue && reader.read > $0 + 1 }) ?? true,
            (try? self.propose(self.partition.proposal(.moved(upTo: reader.read)), &turn)) != nil
        else { return }
        self.feed.heirs?.recorded = reader.read
        self.feed.heirs?.recordedAt = turn.now
    }

    /// Reads what comes next.
    ///
    /// Without a change the heirs are asked all the same, to know that they are there.
    private func depart(_ reader: HeirReader, _ turn: inout Turn) throws(StoreError) {
        guard
            self.partition.stage == .closed
                || self.partition.pending.stage == .open && reader.restsUntil <= turn.now
        else { return }
        let partition = self.partition
        let bequest: Bequest
        var next = HeirReader.Phase.following
        if case .copying(let position) = reader.phase {
            guard partition.settled.index >= reader.start else { return }
            let part = try partition.copy(
                from: position,
                bytesMax: GroupLimits.bequestBytes * turn.haste,
                recordsMax: turn.settings.indexBackfillRecords,
                turn.store
            )
            bequest = part.bequest
            if let position = part.next { next = .copying(position) }
        } else {
            bequest = try self.changes(after: reader.read, partition)
            // The store does not show the turn's own entries; the next turn goes on.
            guard bequest.upTo > reader.read || self.feed.heirs?.isCaughtUp == true else { return }
            if bequest.isLast { next = .handedOver }
        }
        self.feed.heirs?.flight = HeirReader.Flight(
            sequence: turn.nextBatch(),
            phase: next,
            read: max(reader.read, bequest.upTo),
            parts: self.kin.heirs.map { .init(heir: $0.id, share: bequest.share(of: $0.range)) }
        )
    }

    private func changes(after read: UInt64, _ partition: Partition) throws(StoreError) -> Bequest {
        let last = partition.handover?.closedAt ?? self.raft.appliedIndex.value
        var collector = BequestCollector(self.id, after: read, bytesMax: GroupLimits.batchBytes)
        if read < last {
            try self.feed.read(
                from: read + 1,
                through: LogIndex(last),
                bytesMax: GroupLimits.batchBytes,
                self.stored.log
            ) { (index, payload) throws(StoreError) in
                try collector.take(payload, at: index)
                return !collector.isFull && index < last
            }
        }
        self.feed.heirs?.isCaughtUp = collector.read == last
        return partition.bequest(of: collector)
    }

    // MARK: Answers

    /// What became of an heir's share.
    func noteShare(_ state: FeedState, _ origin: FeedOrigin) {
        guard let flight = self.feed.heirs?.flight, flight.sequence == origin.sequence,
            flight.parts.indices.contains(origin.part)
        else { return }
        self.feed.heirs?.flight?.parts[origin.part].state = state
    }

    func shareDone(_ origin: FeedOrigin, isIn: Bool, _ turn: inout Turn) {
        self.noteShare(isIn ? .done : .stalled, origin)
        guard var reader = self.feed.heirs, let flight = reader.flight,
            flight.parts.allSatisfy({ $0.state == .done })
        else { return }
        // A reader that is behind does not rest, or it would never catch up.
        let wasCopying = reader.phase != .following
        let rests = wasCopying || reader.isCaughtUp
        reader.restsUntil = rests ? turn.now + GroupTiming.bequestRest : .zero
        reader.flight = nil
        reader.phase = flight.phase
        reader.read = flight.read
        if turn.settings.bug == .copyMissesChanges, wasCopying {
            reader.read = self.raft.appliedIndex.value
        }
        reader.heard(behind: self.raft.appliedIndex.value - reader.read, now: turn.now)
        self.feed.heirs = reader
        turn.schedule.markDirty(self)
        // Requests wait for the last steps: these are not left to the next round of reports.
        let progress = self.handoverProgress(now: turn.now)?.1
        guard progress != reader.told else { return }
        self.feed.heirs?.told = progress
        turn.ask(.progressed(self))
    }

    /// Decides what a parent sends this heir.
    public func evaluate(_ bequest: Bequest, _ turn: Turn) throws(StoreError) -> BatchEvaluated {
        try self.partition.evaluate(bequest, turn.store)
    }

    // MARK: Progress

    /// Nil unless this leader gets somewhere with its heirs.
    public func handoverProgress(now: Instant) -> (succession: PartitionID, HandoverProgress)? {
        guard let reader = self.feed.heirs else { return nil }
        if reader.phase == .handedOver { return (reader.succession, .handedOver) }
        guard let gainedAt = reader.gainedAt, now.since(gainedAt) <= GroupTiming.heirSilence else {
            return nil
        }
        guard reader.isCaughtUp else { return (reader.succession, .copying) }
        guard self.abandonedTransactions(now: now).isEmpty else { return nil }
        let isFree = self.partition.isFreeOfMarks || self.raft.bug == .splitForgetsMark
        let isDrained = self.kin.isDraining && isFree
        return (reader.succession, isDrained ? .drained : .caughtUp)
    }

    /// Of a closed partition: every index has all of it.
    public var hasFedIndexes: Bool {
        guard let closedAt = self.partition.handover?.closedAt else { return false }
        return self.partition.indexes.allSatisfy { self.feed.hasFed($0.id, through: closedAt) }
    }

    /// The same of other regions; one that leaves the table may stay after all.
    public var hasFedRegions: Bool {
        if self.raft.bug == .parentDropsBacklog { return true }
        return self.partition.stage == .closed && !self.readers.isBeingLeft
            && self.regionsToFeed.allSatisfy { self.hasPassedOnAll(to: $0.region, $0.joined) }
    }
}
