import GlobalReplication
public import PartitionStore
import Primitives
public import Raft

/// Proposes the results of evaluations, and applies committed entries to the items.
extension PartitionReplica {
    /// Appends an evaluated write or other proposal to the Raft log, and returns its index.
    public func propose(
        _ proposal: PartitionLogProposal,
        _ turn: inout EventLoopContext
    ) throws(ProposalError) -> LogIndex {
        // After a table is deleted, its log holds only entries about streams.
        guard !self.isSealed || proposal.isStreamCommand else { throw .notLeader(hint: nil) }
        guard self.partition.pending.stage == .open || self.partition.allowsProposal(proposal)
        else {
            throw .notLeader(hint: nil)
        }
        let index = try self.raft.propose(
            self.partition.makeLogPayload(for: proposal, clocks: turn.clocks)
        )
        if turn.settings.batchesUnderLoad {
            self.batching.recordWrite(
                isConcurrent: self.raft.hasEntriesInFlight(),
                threshold: turn.settings.batchingThreshold,
                now: turn.now
            )
        }
        self.partition.didPropose(proposal, at: index.value)
        turn.replacedVersions.cacheVersions(replacedBy: proposal)
        turn.scheduler.markDirty(self)
        return index
    }

    /// Applies committed entries to the items.
    ///
    /// A command that cannot be applied stops the node, because skipping it would make the replica
    /// diverge.
    func applyEntriesToItems(_ entries: [Entry], _ turn: inout EventLoopContext) {
        if self.feed.needsEntries { self.feed.cacheEntries(entries) }
        let isTraced = turn.settings.tracesWrites && self.startTracing(turn.settings)
        defer { if isTraced { self.partition.stopRecordingWrites() } }
        for entry in entries {
            if self.entryBytes == 0 { self.entryBytes = entry.size }
            // Exponential moving average.
            self.entryBytes += (entry.size - self.entryBytes) / 256
            guard entry.kind == .command else {
                self.partition.skipEntry(entry.index.value)
                continue
            }
            do throws(StoreError) {
                let applied = try self.partition.applyLogEntry(
                    entry.payload,
                    at: entry.index.value,
                    turn.store
                )
                self.recordReplicationMetrics(applied, at: entry.index, &turn)
            } catch {
                turn.failure = error
                return
            }
        }
        // Entries are messages from the leader, so the hybrid clock must observe them.
        turn.clocks.hybrid.advance(past: self.partition.newestTimestamp)
        let records = self.partition.takeAppliedWriteRecords()
        if !records.isEmpty { turn.applied += records }
    }

    /// Starts to record if this replica leads a partition of a table.
    ///
    /// A leader applies each entry before it tells a follower that the entry is committed, so the
    /// leaders' records cover every version. Returns whether the caller must stop the recording.
    @inline(never) private func startTracing(_ settings: borrowing RaftGroupSettings) -> Bool {
        guard !settings.recordsApplies, self.raft.isLeader,
            self.partition.descriptor.entriesOf == nil
        else { return false }
        self.partition.startTracingWrites()
        return true
    }

    /// Updates the replication lag and backlog meters.
    private func recordReplicationMetrics(
        _ applied: ApplyResult,
        at entry: LogIndex,
        _ turn: inout EventLoopContext
    ) {
        if let change = applied.change {
            for index in self.feed.regions.indices {
                self.feed.regions[index].backlog.recordCommit(change.totals, at: turn.now)
            }
        }
        guard let inbound = applied.inbound, self.raft.isLeader, !self.isSealed else { return }
        if !inbound.committedAt.isEmpty {
            self.visibility.recordApplied(inbound, at: entry, now: turn.now)
        }
        for transaction in inbound.transactions {
            turn.arrivals.recordArrival(transaction, from: inbound.source, at: turn.now)
        }
    }

    /// Records the lag of the batches that readers can now see; a former leader records all.
    func recordLagOfVisibleBatches(_ turn: inout EventLoopContext) {
        let batches = self.visibility.takeVisibleBatches(
            peers: self.raft.isLeader && turn.settings.readsFromFollowers ? self.peers : [],
            liveness: turn.peers.liveness,
            now: turn.now
        )
        for batch in batches where !self.isSealed {
            turn.inboundLag.recordVisible(batch, of: self.tableOrIndex, now: turn.now)
        }
    }

    /// Starts evaluating writes and feeding readers once this replica is a ready leader.
    public func beginLeading(_ turn: inout EventLoopContext) {
        self.partition.becameLeader()
        turn.leadershipCount &+= 1
        self.assumeTombstonesCollected(until: turn.now)
        self.openChangeFeedReaders(&turn)
        if self.isRepartitioning { turn.scheduler.markDirty(self) }
    }

    /// Opens and closes the change feed's readers to match the catalog and the partition's log.
    func openChangeFeedReaders(_ turn: inout EventLoopContext) {
        if self.readersStage == .inheriting, self.partition.stage == .open {
            self.assumeTombstonesCollected(until: turn.now)
        }
        self.readersStage = self.partition.stage
        self.startRegionReplicators(&turn)
        self.reconcileIndexReaders(&turn)
        self.reconcileStreamShards(&turn)
        self.reconcileChildTransfer(&turn)
        self.reconcileArchiver(&turn)
    }
}
