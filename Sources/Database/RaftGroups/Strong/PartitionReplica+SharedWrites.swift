public import DataModel
public import GlobalConsensus
public import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft

/// From committed entries of the shared log to entries of the partition's own.
extension PartitionReplica {
    /// What became of one write of a shared entry.
    public enum SharedOutcome {
        case written(WriteOutcome)
        case conditionFailed(Item?, Stamp?)
        case impossible(WriteError)
        /// It was carried out before, by a former leader or in an earlier turn.
        case passed
    }

    /// The next entry of the shared log, if there is one and the partition's log has room.
    public var nextShared: Voter.Committed? {
        // Its entry must be on record before its effects are.
        guard let seat = self.seat, seat.unwritten.isEmpty, !self.raft.isHandingOver,
            self.logEnds.last.index.value - self.raft.commitIndex.value < GroupLimits.sharedBacklog
        else { return nil }
        return seat.voter.next
    }

    /// Whether writes of the shared log change items here: not at a witness, nor behind its end.
    public var appliesShared: Bool {
        self.seat?.isOver == false && self.readers.quorum?.isWitness == false
    }

    /// The partition's last entry that a shared write made, if the store does not show it yet.
    public var unshownWrite: LogIndex? {
        guard let index = self.seat?.written.index else { return nil }
        return index.value > self.partition.settled.index ? index : nil
    }

    /// Carries out a write of the entry that is ``nextShared``.
    ///
    /// - Returns: nil when it has to be tried again.
    public func carryOut(
        shared write: WriteRequest,
        _ stamp: Stamp,
        appendedAt: WallTime?,
        indexes: [IndexDefinition],
        _ turn: inout Turn
    ) -> SharedOutcome? {
        let seat = self.seat!
        guard stamp.time > seat.written.time || turn.settings.bug == .sharedEntryAppliedTwice else {
            return .passed
        }
        let outcome: SharedOutcome
        do throws(WriteError) {
            func decide(_ partition: inout Partition) throws(WriteError) -> Evaluated {
                try partition.evaluate(
                    shared: write,
                    stamp,
                    indexes: indexes,
                    turn.clocks,
                    turn.store
                )
            }
            switch try decide(&self.partition) {
            case .proposal(var proposal, let written):
                if let appendedAt {
                    let time = min(appendedAt, turn.clocks.exact)
                    proposal = self.partition.backdated(proposal, to: time)
                }
                guard let index = try? self.propose(proposal, &turn) else { return nil }
                seat.written.index = index
                outcome = .written(written)
            case .unchanged(let written, _): outcome = .written(written)
            case .conditionFailed(let item, let stamp, _): outcome = .conditionFailed(item, stamp)
            case .impossible(let error, _): outcome = .impossible(error)
            }
        } catch {
            guard case .store(let failure) = error else { return .impossible(error) }
            turn.failure = failure
            return nil
        }
        seat.written.time = stamp.time
        return outcome
    }

    /// The entry that was ``nextShared`` is done with.
    ///
    /// - Returns: who waited for it here.
    public func passed(_ entry: Voter.Committed, _ turn: inout Turn) -> [Ticket] {
        let seat = self.seat!
        let index = entry.position.index.value
        if entry.submission?.content == .end, !seat.isOver {
            seat.isOver = true
            seat.unwritten.append(.ended(at: index))
        } else if let asked = entry.submission, asked.content == .survive(inPlaceOf: seat.survivor)
        {
            seat.survivor = asked.origin
            seat.unwritten.append(.named(survivor: asked.origin, at: index))
        }
        // There may be more to hand over, or to submit again.
        turn.schedule.markDirty(self)
        var tickets = seat.voter.applied(entry)
        if let place = tickets.firstIndex(of: ArchiveFence.ticket) {
            tickets.remove(at: place)
            seat.archiveFence.pass()
        }
        return tickets.map(Ticket.init)
    }
}
