import DataModel
public import GlobalReplication
import Primitives

/// A partition's state as it will be once all of its leader's proposals are applied.
///
/// The leader evaluates requests against this state, so it need not wait for earlier writes to
/// commit. It is never stored. A new leader calls ``discard()`` and ``resetToAppliedState(of:)``; a
/// leader that steps down calls ``discard()``. On a follower the overlays are empty and the rest
/// may be stale.
public struct ProposedPartitionState: Sendable {
    // Overlays of records that are not yet visible in the store.
    var items = PendingWriteOverlay<ItemRecord>()
    /// Sizes of item collections, by the partition key's prefix.
    var collections = PendingWriteOverlay<UInt64>()
    /// Transaction decisions and idempotency tokens.
    var transactionRecords = PendingWriteOverlay<[UInt8]>()

    // Each of these is the property of `Partition` with the same name, advanced by the proposals.
    public internal(set) var totals = LocalWriteTotals()
    public internal(set) var stage = Partition.LifecycleStage.open
    public internal(set) var transfer: RepartitionTransferState?
    public internal(set) var archiving = PartitionArchiveState()
    var keepsTombstones = false
    var inbound = InboundReplicationCursors()
    var indexes: [GlobalIndexFeedState] = []
    var fences = IndexSourceWatermarks()
    var intents = WriteIntents()
    var streams = StreamShards()
    var streamedAt = WallTime(nanoseconds: 0)
    var parentTransfers: [ParentTransferProgress] = []

    // Known only to the leader.
    var tokenClaims = IdempotencyTokenClaims()
    var removals = ItemDeletionTracker()
    var losers = RecordedLosers()
    var coalesced = CoalescedWriteTracker()

    /// Drops the overlays, write intents and per-leader records when leadership changes.
    mutating func discard() {
        self.items.removeAll()
        self.collections.removeAll()
        self.transactionRecords.removeAll()
        self.intents = WriteIntents()
        self.tokenClaims = IdempotencyTokenClaims()
        self.losers = RecordedLosers()
        self.coalesced = CoalescedWriteTracker()
    }

    /// Restarts from the applied state; no proposal may be in flight.
    mutating func resetToAppliedState(of applied: Partition) {
        self.totals = applied.totals
        self.stage = applied.stage
        self.transfer = applied.transfer
        self.archiving = applied.archiving
        self.keepsTombstones = applied.keepsTombstones
        self.inbound = applied.inbound
        self.indexes = applied.indexes
        self.fences = applied.fences
        self.intents = applied.intents
        let losesStreams = applied.bug == .streamForgottenByLeader && !applied.streams.isEmpty
        self.streams = losesStreams ? .unopened : applied.streams
        self.streamedAt = applied.streamed.at
        self.parentTransfers = applied.parentTransfers
        self.removals = ItemDeletionTracker(leadingSince: applied.appliedIndex)
    }

    /// Advances by a proposal that was appended to the log at `index`.
    mutating func recordProposal(
        _ proposal: PartitionLogProposal,
        at index: UInt64,
        streamedBytes: UInt64
    ) {
        for position in proposal.changes.indices {
            let key = proposal.changes[position].key
            self.items.insert(key, proposal.changes[position].record, at: index)
        }
        if let totals = proposal.totals { self.totals = totals }
        if proposal.keepsTombstones { self.keepsTombstones = true }
        if let moved = proposal.inbound { self.inbound.advance(to: moved) }
        for loser in proposal.losers { self.losers.insert(loser) }
        if let fence = proposal.fence { self.fences.advance(to: fence) }
        if let command = proposal.transfer {
            command.apply(to: &self.transfer, at: index)
            if case .closed = command { self.stage = .closed }
        }
        if let progress = proposal.inherited { self.parentTransfers.advance(to: progress) }
        if let command = proposal.archive { self.archiving.apply(command, at: index) }
        if let started = proposal.startedIndex { self.indexes.append(started) }
        if let dropped = proposal.droppedIndex { self.indexes.removeAll { $0.id == dropped } }
        if let at = proposal.streamedAt { self.streamedAt = at }
        // `streamedBytes` omits writes in flight, which only delays a shard's rollover.
        if let shards = proposal.streams {
            self.streams.apply(shards, at: index, bytes: streamedBytes)
        }
        for collection in proposal.collections {
            self.collections.insert(collection.prefix, collection.bytes, at: index)
        }
        if let command = proposal.transaction {
            self.intents.apply(command)
            self.addToOverlay(command.records, at: index)
        }
    }

    /// Evicts the overlay records up to `index`, which are now visible in the store.
    mutating func evictApplied(through index: UInt64) {
        self.items.evict(through: index)
        self.collections.evict(through: index)
        self.transactionRecords.evict(through: index)
    }

    /// Adds to the overlays a command that is applied but not yet committed to the store.
    mutating func addToOverlay(_ payload: [UInt8], at index: UInt64) {
        guard let command = try? PartitionCommand(payload) else {
            preconditionFailure("a command that was applied can be read again")
        }
        switch command {
        case .write(let write): self.addToOverlay(write, at: index)
        case .transaction(let command):
            for write in command.writes { self.addToOverlay(write, at: index) }
            self.addToOverlay(command.records, at: index)
        case .remoteBatch(let batch):
            for winner in batch.winners {
                self.items.insert(winner.key, winner.record, at: index)
                self.addToOverlay(winner.key, winner.index, at: index)
            }
            for conflict in batch.conflicts { self.losers.insert(conflict.loserHash) }
        case .tombstonesCollected(let keys):
            for key in keys { self.items.insert(key, nil, at: index) }
        case .indexBatch(let command):
            for entry in command.entries {
                self.items.insert(entry.key, entry.record, at: index)
            }
        case .inherited(let command):
            for entry in command.entries {
                self.items.insert(entry.key, entry.record, at: index)
                self.addToOverlay(entry.key, entry.index, at: index)
            }
            self.addToOverlay(command.tokens.records, at: index)
        case .transfer, .cursorMoved, .tombstonesKept, .localLoss, .indexStarted, .indexMoved,
            .indexDropped, .streamChanged, .readerMoved, .readerGone, .archive, .sharedLog:
            break
        }
    }

    private mutating func addToOverlay(_ write: WriteCommand, at index: UInt64) {
        self.items.insert(write.key, write.isRemoval ? nil : write.record, at: index)
        self.addToOverlay(write.key, write.index, at: index)
    }

    private mutating func addToOverlay(
        _ records: [TransactionCommand.RecordUpdate],
        at index: UInt64
    ) {
        for record in records {
            self.transactionRecords.insert(record.key, record.value, at: index)
        }
    }

    private mutating func addToOverlay(_ key: ItemKey, _ part: IndexWriteInfo?, at index: UInt64) {
        guard let bytes = part?.collection else { return }
        self.collections.insert(key.partitionPrefix, bytes, at: index)
    }

    /// Checks that a leader's pending state is not behind the applied state.
    func checkInvariants(against applied: Partition, _ broken: inout InvariantViolations) {
        broken.append(contentsOf: self.items.checkInvariants(), context: "overlay")
        guard applied.isLeading else {
            return broken.recordUnless(self.items.isEmpty, "an overlay without leadership")
        }
        broken.recordUnless(applied.totals <= self.totals, "more is applied than was proposed")
        if let first = self.items.first, applied.appliedThisTurn.isEmpty {
            broken.recordUnless(first > applied.appliedIndex, "the overlay retains stored writes")
        }
        for entry in applied.inbound.entries {
            // A full table of cursors evicts from the pending state first.
            guard let proposed = self.inbound[entry.source, entry.epoch]?.ordinal else {
                let streams = self.inbound.entries.count { $0.source == entry.source }
                let isFull = streams > InboundReplicationCursors.epochsMax
                broken.recordUnless(isFull, "an inbound stream was applied but never proposed")
                continue
            }
            broken.recordUnless(
                entry.ordinal <= proposed,
                "remote changes were applied but not proposed"
            )
        }
    }
}
