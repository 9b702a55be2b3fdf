public import DataModel
public import GlobalConsensus
public import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft

/// Turns committed entries of the shared log into entries of the partition's own log.
extension PartitionReplica {
    /// The outcome of one write in a shared entry.
    public enum SharedOutcome {
        case written(WriteOutcome)
        case conditionFailed(Item?, HybridTimestamp?)
        case impossible(WriteError)
        /// A former leader or an earlier turn already executed the write.
        case alreadyApplied
    }

    /// The next entry of the shared log, if there is one and the partition's log has room.
    public var nextSharedEntry: Voter.Committed? {
        // A shared entry must be logged before its effects.
        guard let session = self.voterSession, session.unproposed.isEmpty, !self.raft.isTransferringLeadership,
            self.logBounds.last.index.value - self.raft.commitIndex.value < GroupLimits.sharedBacklog
        else { return nil }
        return session.voter.next
    }

    /// Whether shared writes change local items; false on a witness and after the log's end.
    public var appliesSharedWrites: Bool {
        self.voterSession?.isOver == false && self.readers.quorum?.isWitness == false
    }

    /// The index of the last shared write, if it is not yet visible in the store.
    public var lastUnflushedWrite: LogIndex? {
        guard let index = self.voterSession?.written.index else { return nil }
        return index.value > self.partition.storeCursor.index ? index : nil
    }

    /// Executes one write of ``nextSharedEntry``, or returns nil if it must be retried.
    public func execute(
        shared write: WriteRequest,
        _ timestamp: HybridTimestamp,
        appendedAt: WallTime?,
        indexes: [IndexDefinition],
        _ turn: inout Turn
    ) -> SharedOutcome? {
        let session = self.voterSession!
        guard timestamp.time > session.written.time || turn.settings.bug == .sharedEntryAppliedTwice else {
            return .alreadyApplied
        }
        let outcome: SharedOutcome
        do throws(WriteError) {
            func decide(_ partition: inout Partition) throws(WriteError) -> WriteEvaluation {
                try partition.evaluate(
                    shared: write,
                    timestamp,
                    indexes: indexes,
                    turn.clocks,
                    turn.store
                )
            }
            switch try decide(&self.partition) {
            case .proposal(var proposal, let written):
                if let appendedAt {
                    let time = min(appendedAt, turn.clocks.unskewed)
                    proposal = self.partition.backdated(proposal, to: time)
                }
                guard let index = try? self.propose(proposal, &turn) else { return nil }
                precondition(index > session.written.index, "shared writes are logged in order")
                session.written.index = index
                outcome = .written(written)
            case .unchanged(let written, _): outcome = .written(written)
            case .conditionFailed(let item, let timestamp, _): outcome = .conditionFailed(item, timestamp)
            case .rejected(let error, _): outcome = .impossible(error)
            }
        } catch {
            guard case .store(let failure) = error else { return .impossible(error) }
            turn.failure = failure
            return nil
        }
        session.written.time = timestamp.time
        return outcome
    }

    /// Marks ``nextSharedEntry`` as applied and returns the local requests that waited for it.
    public func finishSharedEntry(_ entry: Voter.Committed, _ turn: inout Turn) -> [WaiterTicket] {
        let session = self.voterSession!
        let index = entry.position.index.value
        if entry.submission?.content == .end, !session.isOver {
            session.isOver = true
            session.unproposed.append(.ended(at: index))
        } else if let submission = entry.submission, submission.content == .survive(inPlaceOf: session.survivor)
        {
            session.survivor = submission.origin
            session.unproposed.append(.survivorChosen(survivor: submission.origin, at: index))
        }
        // More entries may be ready to apply or to resubmit.
        turn.schedule.markDirty(self)
        var tickets = session.voter.markApplied(entry)
        if let position = tickets.firstIndex(of: ArchiveFence.ticket) {
            tickets.remove(at: position)
            session.archiveFence.markApplied()
        }
        return tickets.map(WaiterTicket.init)
    }
}
