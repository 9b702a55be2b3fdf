import DataModel
public import GlobalReplication
public import Primitives

/// The effects of an applied command that the leader must act on.
public struct ApplyResult: Sendable {
    /// An applied batch from another region.
    public struct RemoteBatchInfo: Equatable, Sendable {
        public var source: RegionID
        /// The last ordinal applied from the source, or zero for a backfill chunk.
        public var ordinal: UInt64
        /// When the batch's writes, including coalesced ones, were committed at the source.
        public var committedAt: [Instant]
        /// When the source sent them.
        public var sentAt: Instant
        /// The transactions whose changes the batch delivered or superseded.
        public var transactions: [OriginTransactionInfo]
    }

    /// The running totals and commit time of the command's last local write.
    public var change: (totals: LocalWriteTotals, committedAt: Instant)?
    public var inbound: RemoteBatchInfo?
    /// The number of entries added to the conflict ledger.
    public var conflicts = 0

}

extension Partition {
    /// Applies the committed command at `index` to the store's batch and the partition's counters.
    ///
    /// Applying is deterministic and reads nothing from the store, so replicas at the same index
    /// are identical. Entries must be applied once and in order.
    ///
    /// - Throws: `corrupt` if the command cannot be decoded or is inconsistent with the applied
    ///   state.
    @discardableResult
    public mutating func applyLogEntry(
        _ payload: [UInt8],
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) -> ApplyResult {
        precondition(index > self.appliedIndex, "entries apply once and in order")
        let applied: ApplyResult
        // The two frequent commands bypass `PartitionCommand`, which is expensive to move.
        switch PartitionCommand.kind(of: payload) {
        case .write, .indexedWrite, .streamedWrite:
            let write = try PartitionCommand.decodePayload(payload, WriteCommand.decode)
            try self.applyWrite(write, at: index, store)
            if self.recorder != nil { self.recordAppliedCommand(.write(write), at: index, store) }
            applied = ApplyResult(change: (write.totals, write.committedAt))
        case .remoteBatch, .indexedRemoteBatch, .streamedRemoteBatch:
            let batch = try PartitionCommand.decodePayload(payload, RemoteBatchCommand.decode)
            try self.applyRemoteBatch(batch, to: store)
            if self.recorder != nil {
                self.recordAppliedCommand(.remoteBatch(batch), at: index, store)
            }
            let inbound = ApplyResult.RemoteBatchInfo(
                source: batch.source,
                ordinal: batch.ordinal,
                committedAt: batch.committedAt,
                sentAt: batch.sentAt,
                transactions: batch.transactions
            )
            applied = ApplyResult(inbound: inbound, conflicts: batch.conflicts.count)
        default: applied = try self.applyOtherCommand(payload, at: index, store)
        }
        if let restoreTime = PartitionCommand.restoreTime(of: payload) {
            self.archiving.advanceLatestRestoreTime(restoreTime)
            self.dirty.insert(.archiving)
        }
        self.appliedIndex = index
        self.dirty.insert(.core)
        self.appliedThisTurn.append((index, payload))
        return applied
    }

    private mutating func applyOtherCommand(
        _ payload: [UInt8],
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) -> ApplyResult {
        var applied = ApplyResult()
        let decoded = try PartitionCommand(payload)
        switch decoded {
        case .write, .remoteBatch: preconditionFailure("the caller applies writes and batches")
        case .cursorMoved(let cursor):
            self.setOutboundCursor(cursor)
        case .tombstonesCollected(let keys): try self.dropTombstones(keys, at: index, store)
        case .tombstonesKept: self.keepsTombstones = true
        case .localLoss(let record):
            self.appendConflict(record, to: store)
            applied.conflicts = 1
        case .indexStarted(let id, let definition, let isAdded):
            self.startMaintainingIndex(id, definition: definition, isAdded: isAdded, at: index)
        case .indexMoved(let id, let upTo): self.advanceIndexCursor(id, to: upTo)
        case .indexDropped(let id): self.dropIndex(id)
        case .indexBatch(let command): try self.applyIndexBatch(command, to: store)
        case .transaction(let command):
            try self.applyTransactionCommand(command, at: index, store)
            applied.change = command.writes.last.map { ($0.totals, $0.committedAt) }
            applied.conflicts = command.conflicts.count
        case .streamChanged(var command):
            if command.seals, self.bug == .openShardLost { command.keptFrom = .max }
            self.streams.apply(command, at: index, bytes: self.streamed.bytes)
            if command.seals { self.deleteAllExceptStreams(in: store) }
            self.dirty.insert(.streams)
        case .readerMoved(let position):
            self.readers.advance(to: position)
            self.dirty.insert(.readers)
        case .readerGone(let reader):
            self.readers.remove(reader)
            self.dirty.insert(.readers)
        case .transfer(let command): self.applyTransferCommand(command, at: index, store)
        case .inherited(let command): try self.applyTransferBatch(command, at: index, store)
        case .archive(let command):
            self.archiving.apply(command, at: index)
            self.dirty.insert(.archiving)
        case .sharedLog(let command): self.applySharedLogCommand(command, to: store)
        }
        if self.recorder != nil { self.recordAppliedCommand(decoded, at: index, store) }
        return applied
    }

    @inline(never) private mutating func recordAppliedCommand(
        _ command: PartitionCommand,
        at index: UInt64,
        _ store: any Store
    ) {
        // Move the recorder out, so that it can read `self` while it mutates.
        guard var recorder = self.recorder.take() else { return }
        recorder.recordCommand(command, in: self, at: index, store: store)
        self.recorder = recorder
    }

    /// Advances the applied index past a Raft-internal entry.
    public mutating func skipEntry(_ index: UInt64) {
        precondition(index > self.appliedIndex, "entries apply once and in order")
        self.appliedIndex = index
        self.dirty.insert(.core)
    }

    mutating func applyWrite(
        _ write: WriteCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        guard write.totals.changes == self.totals.changes + 1 else {
            throw .corrupt("change \(write.totals.changes) after \(self.totals.changes)")
        }
        try self.updateStats(write.deltas, for: write.key)
        self.totals = write.totals
        self.newestTimestamp = max(self.newestTimestamp, write.record.timestamp)
        if self.sharedLog.stage == .open {
            self.sharedLog.written = write.record.timestamp.time
            self.dirty.insert(.sharedLog)
        }
        let key = PartitionStoreKeys.itemRecordKey(self.id, write.key)
        if write.isRemoval {
            store.delete(.item, key)
            if self.isLeading { self.pending.removals.recordRemoval(of: write.key, at: index) }
        } else {
            store.put(.item, key, write.record.bytes)
        }
        if let part = write.stream {
            self.updateStreamStats(part, key: write.key, record: write.record)
        }
        if let part = write.index {
            try self.updateLocalIndexes(
                part,
                key: write.key,
                record: write.isRemoval ? nil : write.record,
                store: store
            )
        }
    }

    private mutating func applyRemoteBatch(_ batch: RemoteBatchCommand, to store: any Store)
        throws(StoreError)
    {
        // By index, because a loop over the elements would copy each of them.
        for position in batch.winners.indices {
            let key = batch.winners[position].key
            let record = batch.winners[position].record
            try self.updateStats(batch.winners[position].deltas, for: key)
            self.newestTimestamp = max(self.newestTimestamp, record.timestamp)
            store.put(.item, PartitionStoreKeys.itemRecordKey(self.id, key), record.bytes)
            if let part = batch.winners[position].stream {
                self.updateStreamStats(part, key: key, record: record)
            }
            if let part = batch.winners[position].index {
                try self.updateLocalIndexes(part, key: key, record: record, store: store)
            }
        }
        for record in batch.conflicts { self.appendConflict(record, to: store) }
        guard let cursor = batch.cursor else { return }
        self.inbound.advance(to: cursor)
        self.dirty.insert(.inbound)
    }

    private mutating func dropTombstones(
        _ keys: [ItemKey],
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        try Self.adjustCounter(&self.tombstoneCount, by: -keys.count)
        for key in keys {
            store.delete(.item, PartitionStoreKeys.itemRecordKey(self.id, key))
            if self.isLeading { self.pending.removals.recordRemoval(of: key, at: index) }
        }
    }

    private mutating func setOutboundCursor(_ cursor: OutboundCursor) {
        self.dirty.insert(.outbound)
        let position =
            self.outbound.firstIndex { $0.destination >= cursor.destination }
            ?? self.outbound.endIndex
        if position < self.outbound.endIndex,
            self.outbound[position].destination == cursor.destination
        {
            self.outbound[position] = cursor
        } else {
            self.outbound.insert(cursor, at: position)
        }
    }

    mutating func appendConflict(_ record: ConflictRecord, to store: any Store) {
        self.conflictCounts.entries += 1
        switch record.relation {
        case .concurrent: self.conflictCounts.concurrent += 1
        case .skewInversion: self.conflictCounts.skewInversions += 1
        }
        var writer = ByteWriter(reserving: 256)
        record.encode(into: &writer)
        store.put(
            .ledger,
            PartitionStoreKeys.conflictKey(self.id, number: self.conflictCounts.entries),
            writer.bytes
        )
        if self.conflictCounts.entries > ConflictCounts.keptMax {
            let oldest = self.conflictCounts.entries - ConflictCounts.keptMax
            store.delete(.ledger, PartitionStoreKeys.conflictKey(self.id, number: oldest))
        }
    }

    mutating func updateStats(_ deltas: PartitionStatsDelta, for key: ItemKey) throws(StoreError) {
        guard self.range.contains(key.bytes) else { throw .corrupt("a key of another partition") }
        try Self.adjustCounter(&self.itemCount, by: deltas.items)
        try Self.adjustCounter(&self.tombstoneCount, by: deltas.tombstones)
        try Self.adjustCounter(&self.sizeBytes, by: deltas.size)
        self.digest.add(deltas.hash, toBucket: self.digest.bucket(of: key.token))
    }

    static func adjustCounter(_ total: inout UInt64, by delta: Int) throws(StoreError) {
        let (sum, overflow) =
            delta >= 0
            ? total.addingReportingOverflow(UInt64(delta))
            : total.subtractingReportingOverflow(UInt64(-delta))
        guard !overflow else { throw .corrupt("a count of a partition") }
        total = sum
    }
}
