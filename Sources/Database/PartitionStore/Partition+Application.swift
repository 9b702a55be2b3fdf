import DataModel
public import GlobalReplication
public import Primitives

/// What applying a command did, for whoever leads to act on.
public struct Applied: Sendable {
    /// Changes of another region that came in.
    public struct Inbound: Equatable, Sendable {
        public var source: RegionID
        /// The source's changes are in up to here; zero for a part of a backfill.
        public var ordinal: UInt64
        /// When the batch's changes were committed at the source, for lag.
        public var committedAt: [Instant]
        /// When the source sent them.
        public var sentAt: Instant
        /// Transactions of which a change came in, or a newer one of the same item.
        public var transactions: [TransactionTag]
    }

    /// The totals with a local-origin change, and when that was committed.
    public var change: (totals: ChangeTotals, committedAt: Instant)?
    public var inbound: Inbound?
    /// Ledger entries made.
    public var conflicts = 0

}

extension Partition {
    /// Applies the committed command at `index`: puts into the store's batch and moves counts.
    ///
    /// Deterministic and without a read: replicas that applied the same entries are equal.
    ///
    /// - Throws: `corrupt` when the command cannot be read or does not follow what was applied.
    @discardableResult
    public mutating func apply(
        _ payload: [UInt8],
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) -> Applied {
        precondition(index > self.appliedIndex, "entries apply once and in order")
        var applied = Applied()
        let command = try Command(payload)
        let recorded = self.recorder == nil ? nil : command
        switch consume command {
        case .write(let write):
            try self.apply(write, at: index, store)
            applied.change = (write.totals, write.committedAt)
        case .remoteBatch(let batch):
            try self.apply(batch, store)
            applied.inbound = .init(
                source: batch.source,
                ordinal: batch.ordinal,
                committedAt: batch.committedAt,
                sentAt: batch.sentAt,
                transactions: batch.transactions
            )
            applied.conflicts = batch.conflicts.count
        case .cursorMoved(let cursor):
            self.record(cursor)
        case .tombstonesCollected(let keys): try self.dropTombstones(keys, at: index, store)
        case .tombstonesKept: self.keepsTombstones = true
        case .localLoss(let record):
            self.enter(record, store)
            applied.conflicts = 1
        case .indexStarted(let id, let definition, let isAdded):
            self.startIndex(id, definition, isAdded: isAdded, at: index)
        case .indexMoved(let id, let upTo): self.moveIndex(id, to: upTo)
        case .indexDropped(let id): self.dropIndex(id)
        case .indexBatch(let command): try self.apply(command, store)
        case .transaction(let command):
            try self.apply(command, at: index, store)
            applied.change = command.writes.last.map { ($0.totals, $0.committedAt) }
            applied.conflicts = command.conflicts.count
        case .streamChanged(var command):
            if command.seals, self.bug == .openShardLost { command.keptFrom = .max }
            self.streams.follow(command, at: index, bytes: self.streamed.bytes)
            if command.seals { self.seal(store) }
            self.dirty.insert(.streams)
        case .readerMoved(let place):
            self.readers.move(place)
            self.dirty.insert(.readers)
        case .readerGone(let reader):
            self.readers.forget(reader)
            self.dirty.insert(.readers)
        case .handover(let command): self.apply(command, at: index, store)
        case .inherited(let command): try self.apply(command, at: index, store)
        case .archive(let command):
            self.archiving.follow(command, at: index)
            self.dirty.insert(.archiving)
        case .sharedLog(let command): self.apply(command, store)
        }
        if let moment = Command.moment(of: payload) {
            self.archiving.note(moment)
            self.dirty.insert(.archiving)
        }
        self.appliedIndex = index
        self.dirty.insert(.core)
        self.appliedThisTurn.append((index, payload))
        if let recorded { self.record(recorded, at: index, store) }
        return applied
    }

    private mutating func record(_ command: Command, at index: UInt64, _ store: any Store) {
        // Taken out, so that it can look at the rest.
        guard var recorder = self.recorder.take() else { return }
        recorder.record(command, self, at: index, store)
        self.recorder = recorder
    }

    /// Passes an entry that is no command: consensus' own.
    public mutating func skip(_ index: UInt64) {
        precondition(index > self.appliedIndex, "entries apply once and in order")
        self.appliedIndex = index
        self.dirty.insert(.core)
    }

    mutating func apply(
        _ write: WriteCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        guard write.totals.changes == self.totals.changes + 1 else {
            throw .corrupt("change \(write.totals.changes) after \(self.totals.changes)")
        }
        try self.count(write.deltas, write.key)
        self.totals = write.totals
        self.newest = max(self.newest, write.record.stamp)
        if self.sharedLog.stage == .open {
            self.sharedLog.written = write.record.stamp.time
            self.dirty.insert(.sharedLog)
        }
        let key = PartitionKeys.item(self.id, write.key)
        if write.isRemoval {
            store.delete(.item, key)
            if self.isLeading { self.pending.removals.removed(write.key, at: index) }
        } else {
            store.put(.item, key, write.record.bytes)
        }
        if let part = write.stream { self.noteStreamed(part, write.key, write.record) }
        if let part = write.index {
            try self.applyIndexes(part, write.key, write.isRemoval ? nil : write.record, store)
        }
    }

    private mutating func apply(_ batch: RemoteCommand, _ store: any Store) throws(StoreError) {
        // By index, because a loop over the elements would copy each of them.
        for place in batch.winners.indices {
            let key = batch.winners[place].key
            try self.count(batch.winners[place].deltas, key)
            self.newest = max(self.newest, batch.winners[place].record.stamp)
            store.put(.item, PartitionKeys.item(self.id, key), batch.winners[place].record.bytes)
            if let part = batch.winners[place].stream {
                self.noteStreamed(part, key, batch.winners[place].record)
            }
            if let part = batch.winners[place].index {
                try self.applyIndexes(part, key, batch.winners[place].record, store)
            }
        }
        for record in batch.conflicts { self.enter(record, store) }
        guard let cursor = batch.cursor else { return }
        self.inbound.advance(to: cursor)
        self.dirty.insert(.inbound)
    }

    private mutating func dropTombstones(
        _ keys: [ItemKey],
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        try Self.move(&self.tombstoneCount, by: -keys.count)
        for key in keys {
            store.delete(.item, PartitionKeys.item(self.id, key))
            if self.isLeading { self.pending.removals.removed(key, at: index) }
        }
    }

    private mutating func record(_ cursor: OutboundCursor) {
        self.dirty.insert(.outbound)
        let place =
            self.outbound.firstIndex { $0.destination >= cursor.destination }
            ?? self.outbound.endIndex
        if place < self.outbound.endIndex, self.outbound[place].destination == cursor.destination {
            self.outbound[place] = cursor
        } else {
            self.outbound.insert(cursor, at: place)
        }
    }

    mutating func enter(_ record: ConflictRecord, _ store: any Store) {
        self.ledger.entries += 1
        switch record.relation {
        case .concurrent: self.ledger.concurrent += 1
        case .skewInversion: self.ledger.skewInversions += 1
        }
        var writer = ByteWriter(reserving: 256)
        record.encode(into: &writer)
        store.put(.ledger, PartitionKeys.ledger(self.id, self.ledger.entries), writer.bytes)
        if self.ledger.entries > LedgerCounts.keptMax {
            let oldest = self.ledger.entries - LedgerCounts.keptMax
            store.delete(.ledger, PartitionKeys.ledger(self.id, oldest))
        }
    }

    mutating func count(_ deltas: Deltas, _ key: ItemKey) throws(StoreError) {
        guard self.range.contains(key.bytes) else { throw .corrupt("a key of another partition") }
        try Self.move(&self.itemCount, by: deltas.items)
        try Self.move(&self.tombstoneCount, by: deltas.tombstones)
        try Self.move(&self.sizeBytes, by: deltas.size)
        self.digest.add(deltas.hash, at: self.digest.bucket(of: key.token))
    }

    static func move(_ total: inout UInt64, by delta: Int) throws(StoreError) {
        let (sum, overflow) =
            delta >= 0
            ? total.addingReportingOverflow(UInt64(delta))
            : total.subtractingReportingOverflow(UInt64(-delta))
        guard !overflow else { throw .corrupt("a count of a partition") }
        total = sum
    }
}
