import GlobalReplication
public import PartitionStore
import Primitives
public import Raft

/// Proposes the results of evaluations, and applies committed entries to the items.
extension PartitionReplica {
    /// Appends an evaluated write or other proposal to the Raft log, and returns its index.
    public func propose(
        _ proposal: Proposal,
        _ turn: inout Turn
    ) throws(ProposalError) -> LogIndex {
        // After a table is deleted, its log holds only entries about streams.
        guard !self.isSealed || proposal.isStreamCommand else { throw .notLeader(hint: nil) }
        guard self.partition.pending.stage == .open || self.partition.admits(proposal) else {
            throw .notLeader(hint: nil)
        }
        let index = try self.raft.propose(self.partition.payload(of: proposal, turn.clocks))
        self.partition.didPropose(proposal, at: index.value)
        turn.replaced.keep(replacedBy: proposal)
        turn.schedule.markDirty(self)
        return index
    }

    /// Applies committed entries to the items.
    ///
    /// A command that cannot be applied stops the node, because skipping it would make the replica
    /// diverge.
    func applyToItems(_ entries: [Entry], _ turn: inout Turn) {
        if self.feed.needsEntries { self.feed.append(entries) }
        for entry in entries {
            if self.entryBytes == 0 { self.entryBytes = entry.size }
            // Exponential moving average.
            self.entryBytes += (entry.size - self.entryBytes) / 256
            guard entry.kind == .command else {
                self.partition.skipEntry(entry.index.value)
                continue
            }
            do throws(StoreError) {
                let applied = try self.partition.apply(
                    entry.payload,
                    at: entry.index.value,
                    turn.store
                )
                self.recordReplicationMetrics(applied, &turn)
            } catch {
                turn.failure = error
                return
            }
        }
        // Entries are messages from the leader, so the hybrid clock must observe them.
        turn.clocks.hybrid.observe(self.partition.newest)
        let records = self.partition.takeApplyRecords()
        if !records.isEmpty { turn.applied += records }
    }

    /// Updates the replication lag and backlog meters.
    private func recordReplicationMetrics(_ applied: ApplyResult, _ turn: inout Turn) {
        if let change = applied.change {
            for index in self.feed.regions.indices {
                self.feed.regions[index].backlog.recordCommit(change.totals, at: turn.now)
            }
        }
        guard let inbound = applied.inbound, self.raft.isLeader, !self.isSealed else { return }
        turn.inboundLag.recordApplied(inbound, of: self.home, at: turn.now)
        for transaction in inbound.transactions {
            turn.arrivals.recordArrival(transaction, from: inbound.source, at: turn.now)
        }
    }

    /// Starts evaluating writes and feeding readers once this replica is a ready leader.
    public func beginLeading(_ turn: inout Turn) {
        self.partition.becameLeader()
        self.openReaders(&turn)
        if self.isRepartitioning { turn.schedule.markDirty(self) }
    }

    /// Opens and closes the change feed's readers to match the catalog and the partition's log.
    func openReaders(_ turn: inout Turn) {
        self.readersStage = self.partition.stage
        self.openRegionReaders(&turn)
        self.reconcileIndexReaders(&turn)
        self.reconcileShards(&turn)
        self.reconcileTransfer(&turn)
        self.reconcileArchiver(&turn)
    }
}
