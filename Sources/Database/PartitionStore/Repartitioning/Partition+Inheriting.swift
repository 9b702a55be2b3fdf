import DataModel
import GlobalReplication
import Primitives

/// The effects of a ``TransferBatch`` on a child partition.
struct InheritCommand: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var key: ItemKey
        var deltas: StatsDelta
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
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.block(entry.key.bytes)
            entry.deltas.encode(into: &writer)
            writer.optional(entry.record) { $0.block($1.bytes) }
            writer.optional(entry.index) { $1.encode(into: &$0) }
        }
        self.tokens.encode(into: &writer)
    }
}

extension InheritCommand {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(progress: try ParentTransferProgress(from: &reader))
        for _ in 0..<(try reader.count()) {
            let key = try reader.itemKey()
            let deltas = try StatsDelta(from: &reader)
            let record = try reader.bool() ? try reader.record(try reader.block()) : nil
            let index = try reader.bool() ? try IndexWriteInfo(from: &reader) : nil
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
    public func evaluate(_ batch: TransferBatch, _ store: any Store) throws(StoreError)
        -> BatchEvaluation
    {
        precondition(self.isLeading, "only a leader decides")
        let (parent, upTo) = (batch.progress.parent, max(1, batch.upTo))
        if self.stage != .inheriting || upTo <= self.parentTransfers.lastIndex(from: parent) { return .duplicate }
        if upTo <= self.pending.parentTransfers.lastIndex(from: parent) { return .inFlight }
        var command = InheritCommand(progress: batch.progress)
        var collections: [[UInt8]: UInt64] = [:]
        for item in batch.items {
            guard item.key.count > ItemKey.bytesMin, self.range.contains(item.key) else {
                return .malformed
            }
            let key = ItemKey(trusted: item.key)
            let record = item.value.flatMap { try? ItemRecord($0) }
            guard (record == nil) == (item.value == nil) else { return .malformed }
            let stored = try self.latestVersion(key, store).record
            guard stored != record else { continue }
            let part = try self.indexInfo(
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
                    deltas: StatsDelta(from: stored, to: record),
                    record: record,
                    index: part
                )
            )
        }
        if self.bug != .tokensNotInherited {
            command.tokens.records = try self.mergedTokenRecords(from: batch.tokens, store)
        }
        return .proposal(
            Proposal(
                payload: Command.inherited(command).encoded,
                changes: command.entries.map { .init(key: $0.key, record: $0.record) },
                collections: command.entries.compactMap { Proposal.CollectionSize($0.key, $0.index) },
                transaction: command.tokens,
                inherited: batch.progress
            )
        )
    }

    /// Returns the token records to store, given that both parents of a merge may have the same
    /// token.
    ///
    /// The home partition's record beats a copy, and a later use beats an earlier one.
    private func mergedTokenRecords(from tokens: [TransferBatch.Record], _ store: any Store) throws(StoreError)
        -> [TransactionCommand.RecordUpdate]
    {
        precondition(self.stage == .inheriting, "a child inherits tokens only before it opens")
        var records: [TransactionCommand.RecordUpdate] = []
        var taken: [[UInt8]: TokenRecord] = [:]
        for token in tokens {
            guard let record = token.value.flatMap({ try? TokenRecord($0) }),
                let units = record.readUnits
            else { continue }
            var known = taken[token.key]
            if known == nil { known = try self.tokenRecord(for: token.key, store) }
            if let known {
                let isBetter =
                    known.transaction == record.transaction
                    ? units.count > known.readUnits?.count ?? 0 : record.at.wall >= known.at.wall
                guard isBetter else { continue }
            }
            taken[token.key] = record
            records.append(.init(key: PartitionKeys.token(self.id, token.key), value: token.value))
        }
        return records
    }

    // MARK: Applying

    mutating func apply(
        _ command: InheritCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        for entry in command.entries {
            try self.updateStats(entry.deltas, for: entry.key)
            let key = PartitionKeys.item(self.id, entry.key)
            if let record = entry.record {
                store.put(.item, key, record.bytes)
            } else {
                store.delete(.item, key)
            }
            if let part = entry.index {
                try self.applyIndexes(part, entry.key, entry.record, store)
            }
        }
        try self.apply(command.tokens, at: index, store)
        self.parentTransfers.advance(to: command.progress)
        self.dirty.insert(.repartition)
        let closed = self.parentTransfers.filter { $0.finalState != nil }
        if KeyRangeProgress(covering: closed.map(\.range)).covers(self.range) { self.open(at: index) }
    }

    /// Opens the child with its parents' combined state, once all have closed and sent everything.
    private mutating func open(at index: UInt64) {
        let transfers = self.parentTransfers
        let finalStates = transfers.compactMap(\.finalState)
        let ranges = transfers.map(\.range)
        self.parentTransfers = []
        self.stage = .open
        self.newest = finalStates.reduce(self.newest) { max($0, $1.newest) }
        self.keepsTombstones = finalStates.contains(where: \.keepsTombstones)
        self.inbound = InboundCursors(
            of: zip(ranges, finalStates).map { ($0, $1.inbound) },
            in: self.range
        )
        self.fences = IndexFences(of: zip(ranges, finalStates).map { ($0, $1.fences) }, in: self.range)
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
                MaintainedIndex(
                    id: kept.id,
                    definition: kept.definition,
                    start: index,
                    isBackfilled: finalStates.allSatisfy { $0.indexes.contains { $0.id == kept.id } }
                )
            )
        }
        self.inheritStreams(transfers, at: index)
        let archived = transfers.compactMap { progress in
            progress.finalState?.archiving.map { (progress.parent, $0) }
        }
        if !archived.isEmpty, self.bug != .heirsForgetArchive {
            self.archiving = PartitionArchiveState(inheriting: archived, at: index)
            self.dirty.insert(.archiving)
        }
        self.dirty.formUnion([.inbound, .fences, .outbound, .indexes, .streams, .readers])
        if self.isLeading { self.pending.rebase(on: self) }
        self.refreshIndexKeyNames()
    }

    /// Opens a child shard and starts the parents' readers at its beginning.
    private mutating func inheritStreams(_ transfers: [ParentTransferProgress], at index: UInt64) {
        precondition(self.stage == .open, "a child's stream starts when the child opens")
        let finalStates = transfers.compactMap(\.finalState)
        self.streams = StreamShards(
            offset: finalStates.reduce(0) { max($0, $1.entries) },
            catalog: finalStates.reduce(0) { max($0, $1.catalog) }
        )
        let streamed = finalStates.filter { $0.shard != nil }
        guard let shard = streamed.max(by: { $0.catalog < $1.catalog })?.shard else { return }
        var subShards: [SubShard] = []
        for progress in transfers {
            guard let keys = progress.range.intersection(self.range) else { continue }
            if let own = progress.finalState?.shard, own.stream == shard.stream {
                subShards += own.children(in: keys, of: progress.parent)
            } else {
                subShards.append(SubShard(keys: keys))
            }
        }
        self.streamed.at = streamed.compactMap { $0.shard?.closedAt }.max() ?? shard.openedAt
        self.streams.openChild(of: shard, subShards, at: self.streamed.at, index)
        for checkpoint in streamed.flatMap({ $0.readers.all }) {
            let start = StreamPosition(entry: index)
            self.readers.advance(to: ReaderCheckpoint(checkpoint.reader, start, state: [], catalog: checkpoint.catalog))
        }
    }
}
