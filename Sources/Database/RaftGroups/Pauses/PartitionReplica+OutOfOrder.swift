import GlobalReplication
import PartitionStore
import Primitives
import Raft

/// Sends changes to other regions ahead of the cursor; see ``OutOfOrderChanges``.
extension PartitionReplica {
    /// Sends the changes that overtake paused ones, and resends overdue batches.
    func sendOutOfOrderChanges(_ index: Int, _ turn: inout EventLoopContext) {
        do throws(StoreError) {
            try self.collectUnpausedChanges(index, &turn)
        } catch {
            turn.failure = error
        }
        var hasTriedAnother = false
        for number in self.feed.regions[index].early.batches.indices {
            let early = self.feed.regions[index].early.batches[number]
            guard early.retryAt <= turn.now else { continue }
            guard early.isSent || self.hasSendWindowSpace(index, &turn) else { return }
            if early.retryAt > .zero, !hasTriedAnother {
                self.rotateDestinationNode(index, &turn)
                hasTriedAnother = true
            }
            guard let node = self.chooseDestinationNode(for: index, &turn) else { return }
            self.feed.regions[index].early.batches[number].isSent = true
            self.feed.regions[index].early.batches[number].retryAt = turn.now + early.timeout
            self.feed.regions[index].early.batches[number].timeout =
                min(2 * early.timeout, RaftGroupTiming.backfillRetryMax)
            precondition(!early.changes.isEmpty, "an early batch has at least one change")
            var batch = ChangeBatch(
                source: turn.settings.region,
                epoch: self.id.number,
                range: self.partition.range,
                extent: .backfill,
                changes: early.changes
            )
            batch.sentAt = turn.now
            self.emitChangeBatch(batch, regionIndex: index, to: node, chunk: early.chunk, &turn)
        }
    }

    /// Enqueues the changes after a paused one that no key pattern matches.
    private func collectUnpausedChanges(_ index: Int, _ turn: inout EventLoopContext)
        throws(StoreError)
    {
        func withReplicator<Value>(_ read: (RegionReplicator) -> Value) -> Value {
            read(self.feed.regions[index])
        }
        guard
            withReplicator({
                $0.isBlocked && !$0.stream.isPaused && !$0.early.patterns.isEmpty
                    && $0.early.batches.count < RaftGroupLimits.earlyBatchesInFlight
                    && $0.early.delivered.runs.count < RaftGroupLimits.earlyRuns
            })
        else { return }
        let schema = self.partition.descriptor.schema
        let pace = self.replicationDelayPolicy(to: withReplicator(\.region), turn)
        var scanned = withReplicator { max($0.early.scanned, $0.stream.read.index) }
        var found: [LoggedChange] = []
        var heldUntil: Instant?
        var budget = RaftGroupLimits.batchBytes
        _ = try self.scanLoggedChanges(from: scanned + 1, budget: &budget) { entry, changes in
            let own = changes.filter { $0.totals != nil }
            heldUntil = own.first.flatMap { pace?.releaseTime(ofChangeAt: $0.committedAt) }
            guard heldUntil == nil else { return nil }
            found += own.filter { change in
                withReplicator {
                    $0.early.isUnsent(change.totals?.after.changes ?? 0)
                        && !$0.early.isKeyPaused(change.key, schema: schema)
                }
            }
            scanned = entry
            return entry + 1
        }
        precondition(
            scanned >= self.feed.regions[index].early.scanned,
            "the scan for unpaused changes only moves forward"
        )
        self.feed.regions[index].early.scanned = scanned
        for change in found { self.feed.regions[index].early.enqueue(change, &turn.random) }
        if let heldUntil { self.delayChanges(index, until: heldUntil, &turn) }
        if budget <= 0 { turn.scheduler.flushLater(self) }
    }

    // MARK: The record in the log

    /// Restores the early deliveries that a former leader recorded.
    func restoreOutOfOrderChanges(_ reader: inout RegionReplicator) {
        precondition(!reader.early.isActive, "only a new replicator restores early changes")
        guard let record = self.partition.readers[FeedPauseReaderID.forRegion(reader.region)] else {
            return
        }
        reader.early.isUnrecorded = true
        var bytes = ByteReader(record.state)
        guard reader.backfill == nil, (try? HybridTimestamp(from: &bytes)) == reader.joined else {
            return
        }
        reader.early.delivered =
            (try? ChangeOrdinalRangeSet(from: &bytes)) ?? ChangeOrdinalRangeSet()
    }

    /// Records the cursor and the early deliveries after it, so that no later leader resends them.
    func recordOutOfOrderChanges(_ index: Int, _ turn: inout EventLoopContext) {
        self.recordReplicationCursor(index, isUrgent: true, &turn)
        guard self.feed.regions[index].early.isUnrecorded else { return }
        var state: ByteWriter?
        if !self.feed.regions[index].early.delivered.isEmpty {
            var writer = ByteWriter()
            self.feed.regions[index].joined.encode(into: &writer)
            self.feed.regions[index].early.delivered
                .encode(first: RaftGroupLimits.earlyRunsRecorded, into: &writer)
            state = writer
        }
        let reader = FeedPauseReaderID.forRegion(self.feed.regions[index].region)
        let position = state.map { _ in StreamPosition(number: .max) }
        guard self.proposePauseCheckpoint(reader, at: position, state: state?.bytes ?? [], &turn)
        else { return }
        self.feed.regions[index].early.isUnrecorded = false
        self.feed.regions[index].early.recordedAt = turn.now
    }
}
