import DataModel
import GlobalReplication
import Primitives

/// The effects of a ``PartitionTransferBatch`` on a child partition.
struct CopyFromParentCommand: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var key: ItemKey
        var deltas: PartitionStatsDelta
        /// The new record, or nil to delete it.
        var record: ItemRecord?
        /// The data from which the child builds its own local index entries.
        var index: IndexWriteInfo?
    }

    var progress: ParentTransferProgress
    var entries: [Entry] = []
    /// A command that holds only idempotency token records.
    var tokens = TransactionCommand()

    func encode(into writer: inout ByteWriter) {
        self.progress.encode(into: &writer)
        writer.writeVarint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.writeSizedBytes(entry.key.bytes)
            entry.deltas.encode(into: &writer)
            writer.writeOptional(entry.record) { $0.writeSizedBytes($1.bytes) }
            writer.writeOptional(entry.index) { $1.encode(into: &$0) }
        }
        self.tokens.encode(into: &writer)
    }
}

extension CopyFromParentCommand {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(progress: try ParentTransferProgress(from: &reader))
        for _ in 0..<(try reader.readCount()) {
            let key = try reader.readItemKey()
            let deltas = try PartitionStatsDelta(from: &reader)
            let record =
                try reader.readBool()
                ? try reader.readItemRecord(size: try reader.readCount()) : nil
            let index = try reader.readBool() ? try IndexWriteInfo(from: &reader) : nil
            self.entries.append(Entry(key: key, deltas: deltas, record: record, index: index))
        }
        self.tokens = try TransactionCommand(from: &reader)
    }
}

/// A child's side of a split or merge.
///
/// Records are stored in arrival order without comparing timestamps. This is safe because a parent
/// sends one batch at a time: first the copy, then its log from before the copy. A batch that ends
/// at or below the recorded progress is a duplicate, whichever leader sent it.
extension Partition {
    // MARK: Evaluation

    /// Evaluates a batch from a parent.
    public func evaluateTransferBatch(_ batch: PartitionTransferBatch, store: any Store)
        throws(StoreError)
        -> IncomingBatchEvaluation
    {
        precondition(self.isLeading, "only a leader decides")
        let (parent, upTo) = (batch.progress.parent, max(1, batch.upTo))
        if self.stage != .inheriting
            || upTo <= self.parentTransfers.lastTransferredIndex(from: parent)
        {
            return .duplicate
        }
        if upTo <= self.pending.parentTransfers.lastTransferredIndex(from: parent) {
            return .inFlight
        }
        var command = CopyFromParentCommand(progress: batch.progress)
        var collections: [[UInt8]: UInt64] = [:]
        for item in batch.items {
            guard item.key.count > ItemKey.bytesMin, self.range.contains(item.key) else {
                return .malformed
            }
            let key = ItemKey(trusted: item.key)
            let record = item.value.flatMap { try? ItemRecord($0) }
            guard (record == nil) == (item.value == nil) else { return .malformed }
            let stored = try self.latestVersion(of: key, in: store).record
            guard stored != record else { continue }
            let part = try self.makeIndexWriteInfo(
                key,
                replacing: stored,
                by: record,
                pending: collections,
                store
            )
            if let bytes = part?.collection { collections[key.partitionPrefix] = bytes }
            command.entries.append(
                .init(
                    key: key,
                    deltas: PartitionStatsDelta(from: stored, to: record),
                    record: record,
                    index: part
                )
            )
        }
        if self.bug != .tokensNotInherited {
            command.tokens.records = try self.mergeIdempotencyTokens(
                from: batch.tokens,
                store: store
            )
        }
        return .proposal(
            PartitionLogProposal(
                payload: PartitionCommand.inherited(command).encoded,
                changes: command.entries.map { .init(key: $0.key, record: $0.record) },
                collections: command.entries.compactMap {
                    PartitionLogProposal.CollectionSizeUpdate($0.key, $0.index)
                },
                transaction: command.tokens,
                inherited: batch.progress
            )
        )
    }

    /// Returns the token records to store, given that both parents of a merge may have the same
    /// token.
    ///
    /// The home partition's record beats a copy, and a later use beats an earlier one.
    private func mergeIdempotencyTokens(
        from tokens: [PartitionTransferBatch.Record],
        store: any Store
    ) throws(StoreError)
        -> [TransactionCommand.RecordUpdate]
    {
        precondition(self.stage == .inheriting, "a child inherits tokens only before it opens")
        var records: [TransactionCommand.RecordUpdate] = []
        var taken: [[UInt8]: IdempotencyTokenRecord] = [:]
        for token in tokens {
            guard let record = token.value.flatMap({ try? IdempotencyTokenRecord($0) }),
                let units = record.readUnits
            else { continue }
            var known = taken[token.key]
            if known == nil { known = try self.idempotencyRecord(for: token.key, in: store) }
            if let known {
                let isBetter =
                    known.transaction == record.transaction
                    ? units.count > known.readUnits?.count ?? 0 : record.at.wall >= known.at.wall
                guard isBetter else { continue }
            }
            taken[token.key] = record
            records.append(
                .init(
                    key: PartitionStoreKeys.idempotencyTokenKey(self.id, token: token.key),
                    value: token.value
                )
            )
        }
        return records
    }

    // MARK: Applying

    mutating func applyTransferBatch(
        _ command: CopyFromParentCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        for entry in command.entries {
            try self.updateStats(entry.deltas, for: entry.key)
            let key = PartitionStoreKeys.itemRecordKey(self.id, entry.key)
            if let record = entry.record {
                store.put(.item, key, record.bytes)
            } else {
                store.delete(.item, key)
            }
            if let part = entry.index {
                try self.updateLocalIndexes(
                    part,
                    key: entry.key,
                    record: entry.record,
                    store: store
                )
            }
        }
        try self.applyTransactionCommand(command.tokens, at: index, store)
        self.parentTransfers.advance(to: command.progress)
        self.dirty.insert(.repartition)
        let closed = self.parentTransfers.filter { $0.finalState != nil }
        if KeyRangeWatermarks(covering: closed.map(\.range)).covers(self.range) {
            self.activateChildPartition(at: index)
        }
    }

    /// Opens the child with its parents' combined state, once all have closed and sent everything.
    private mutating func activateChildPartition(at index: UInt64) {
        let transfers = self.parentTransfers
        let finalStates = transfers.compactMap(\.finalState)
        let ranges = transfers.map(\.range)
        self.parentTransfers = []
        self.stage = .open
        self.newestTimestamp = finalStates.reduce(self.newestTimestamp) { max($0, $1.newest) }
        self.keepsTombstones = finalStates.contains(where: \.keepsTombstones)
        self.inbound = InboundReplicationCursors(
            of: zip(ranges, finalStates).map { ($0, $1.inbound) },
            in: self.range
        )
        self.fences = IndexSourceWatermarks(
            of: zip(ranges, finalStates).map { ($0, $1.fences) },
            in: self.range
        )
        self.outbound = finalStates[0].regions
            .filter { region in finalStates.allSatisfy { $0.regions.contains(region) } }
            .map {
                OutboundCursor(to: $0.region, since: $0.joined, ReplicationCursor(index: index))
            }
        for kept in finalStates.flatMap(\.indexes)
        where !self.indexes.contains(where: { $0.id == kept.id }) {
            // Maintain an index even if only one parent knew it, because that parent's entries must
            // be updated when their items change.
            self.indexes.append(
                GlobalIndexFeedState(
                    id: kept.id,
                    definition: kept.definition,
                    start: index,
                    isBackfilled: finalStates.allSatisfy {
                        $0.indexes.contains { $0.id == kept.id }
                    }
                )
            )
        }
        self.inheritParentStreams(transfers, at: index)
        let archived = transfers.compactMap { progress in
            progress.finalState?.archiving.map { (progress.parent, $0) }
        }
        if !archived.isEmpty, self.bug != .heirsForgetArchive {
            self.archiving = PartitionArchiveState(inheriting: archived, at: index)
            self.dirty.insert(.archiving)
        }
        self.dirty.formUnion([.inbound, .fences, .outbound, .indexes, .streams, .readers])
        if self.isLeading { self.pending.resetToAppliedState(of: self) }
        self.refreshIndexKeyNames()
    }

    /// Opens a child shard and starts the parents' readers at its beginning.
    private mutating func inheritParentStreams(
        _ transfers: [ParentTransferProgress],
        at index: UInt64
    ) {
        precondition(self.stage == .open, "a child's stream starts when the child opens")
        let finalStates = transfers.compactMap(\.finalState)
        self.streams = StreamShards(
            offset: finalStates.reduce(0) { max($0, $1.entries) },
            catalog: finalStates.reduce(0) { max($0, $1.catalog) }
        )
        let streamed = finalStates.filter { $0.shard != nil }
        guard let shard = streamed.max(by: { $0.catalog < $1.catalog })?.shard else { return }
        var subShards: [StreamSubShard] = []
        for progress in transfers {
            guard let keys = progress.range.intersection(self.range) else { continue }
            if let own = progress.finalState?.shard, own.stream == shard.stream {
                subShards += own.childSubShards(in: keys, of: progress.parent)
            } else {
                subShards.append(StreamSubShard(keys: keys))
            }
        }
        self.streamed.at = streamed.compactMap { $0.shard?.closedAt }.max() ?? shard.openedAt
        self.streams.openChildShard(
            of: shard,
            subShards: subShards,
            at: self.streamed.at,
            index: index
        )
        for checkpoint in streamed.flatMap({ $0.readers.all }) {
            let start = StreamPosition(entry: index)
            self.readers.advance(
                to: StreamReaderCheckpoint(
                    checkpoint.reader,
                    start,
                    state: [],
                    catalog: checkpoint.catalog
                )
            )
        }
    }
}
