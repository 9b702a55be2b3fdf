import DataModel
import GlobalReplication
import Primitives

/// What a ``Bequest`` leaves in an heir.
struct InheritCommand: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var key: ItemKey
        var deltas: Deltas
        /// Nil: the record goes.
        var record: ItemRecord?
        /// Present in partitions with local indexes, whose entries an heir makes itself.
        var index: IndexPart?
    }

    var portion: Portion
    var entries: [Entry] = []
    /// Only notes.
    var tokens = TransactionCommand()

    func encode(into writer: inout ByteWriter) {
        self.portion.encode(into: &writer)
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
        self.init(portion: try Portion(from: &reader))
        for _ in 0..<(try reader.count()) {
            let key = try reader.itemKey()
            let deltas = try Deltas(from: &reader)
            let record = try reader.bool() ? try reader.record(try reader.block()) : nil
            let index = try reader.bool() ? try IndexPart(from: &reader) : nil
            self.entries.append(Entry(key: key, deltas: deltas, record: record, index: index))
        }
        self.tokens = try TransactionCommand(from: &reader)
    }
}

/// An heir's side of a split or a merge.
///
/// Records are stored as they come, without a look at stamps: a parent sends one bequest at a time,
/// and first copies, then goes through its log from before the copy. Whatever ends at or below what
/// is on record of the parent is a repetition, of whichever leader.
extension Partition {
    // MARK: Deciding

    /// Decides what a parent sends.
    ///
    /// - Throws: what the store answered.
    public func evaluate(_ bequest: Bequest, _ store: any Store) throws(StoreError)
        -> BatchEvaluated
    {
        precondition(self.isLeading, "only a leader decides")
        let (parent, upTo) = (bequest.portion.parent, max(1, bequest.upTo))
        if self.stage != .inheriting || upTo <= self.portions.upTo(parent) { return .duplicate }
        if upTo <= self.pending.portions.upTo(parent) { return .underWay }
        var command = InheritCommand(portion: bequest.portion)
        var collections: [[UInt8]: UInt64] = [:]
        for item in bequest.items {
            guard item.key.count > ItemKey.bytesMin, self.range.contains(item.key) else {
                return .malformed
            }
            let key = ItemKey(trusted: item.key)
            let record = item.value.flatMap { try? ItemRecord($0) }
            guard (record == nil) == (item.value == nil) else { return .malformed }
            let stored = try self.latest(key, store).record
            guard stored != record else { continue }
            let part = try self.indexPart(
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
                    deltas: Deltas(from: stored, to: record),
                    record: record,
                    index: part
                )
            )
        }
        if self.bug != .tokensNotInherited {
            command.tokens.notes = try self.notes(of: bequest.tokens, store)
        }
        return .proposal(
            Proposal(
                payload: Command.inherited(command).encoded,
                changes: command.entries.map { .init(key: $0.key, record: $0.record) },
                collections: command.entries.compactMap { Proposal.Collection($0.key, $0.index) },
                transaction: command.tokens,
                inherited: bequest.portion
            )
        )
    }

    /// Both parents of a merge may know a token: the transaction's home knows more than the
    /// partition that only keeps a copy, and a later use counts more than an earlier one.
    private func notes(of tokens: [Bequest.Record], _ store: any Store) throws(StoreError)
        -> [TransactionCommand.Note]
    {
        var notes: [TransactionCommand.Note] = []
        var taken: [[UInt8]: TokenRecord] = [:]
        for token in tokens {
            guard let record = token.value.flatMap({ try? TokenRecord($0) }),
                let units = record.readUnits
            else { continue }
            var known = taken[token.key]
            if known == nil { known = try self.use(of: token.key, store) }
            if let known {
                let isBetter =
                    known.transaction == record.transaction
                    ? units.count > known.readUnits?.count ?? 0 : record.at.wall >= known.at.wall
                guard isBetter else { continue }
            }
            taken[token.key] = record
            notes.append(.init(key: PartitionKeys.token(self.id, token.key), value: token.value))
        }
        return notes
    }

    // MARK: Applying

    mutating func apply(
        _ command: InheritCommand,
        at index: UInt64,
        _ store: any Store
    ) throws(StoreError) {
        for entry in command.entries {
            try self.count(entry.deltas, entry.key)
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
        self.portions.advance(to: command.portion)
        self.dirty.insert(.succession)
        let closed = self.portions.filter { $0.legacy != nil }
        if KeyLevels(covering: closed.map(\.range)).covers(self.range) { self.open(at: index) }
    }

    /// Every parent has closed and passed on all: the partition goes on where they ended.
    private mutating func open(at index: UInt64) {
        let portions = self.portions
        let legacies = portions.compactMap(\.legacy)
        let ranges = portions.map(\.range)
        self.portions = []
        self.stage = .open
        self.newest = legacies.reduce(self.newest) { max($0, $1.newest) }
        self.keepsTombstones = legacies.contains(where: \.keepsTombstones)
        self.inbound = InboundCursors(
            of: zip(ranges, legacies).map { ($0, $1.inbound) },
            in: self.range
        )
        self.fences = IndexFences(of: zip(ranges, legacies).map { ($0, $1.fences) }, in: self.range)
        self.outbound = legacies[0].regions
            .filter { region in legacies.allSatisfy { $0.regions.contains(region) } }
            .map {
                OutboundCursor(to: $0.region, since: $0.joined, ReplicationCursor(index: index))
            }
        for kept in legacies.flatMap(\.indexes)
        where !self.indexes.contains(where: { $0.id == kept.id }) {
            // What one parent has sent of it must be taken back when it changes here, even if the
            // other parent had not heard of the index yet.
            self.indexes.append(
                MaintainedIndex(
                    id: kept.id,
                    definition: kept.definition,
                    start: index,
                    isBackfilled: legacies.allSatisfy { $0.indexes.contains { $0.id == kept.id } }
                )
            )
        }
        self.inheritStreams(portions, at: index)
        let archived = portions.compactMap { portion in
            portion.legacy?.archiving.map { (portion.parent, $0) }
        }
        if !archived.isEmpty, self.bug != .heirsForgetArchive {
            self.archiving = Archiving(inheriting: archived, at: index)
            self.dirty.insert(.archiving)
        }
        self.dirty.formUnion([.inbound, .fences, .outbound, .indexes, .streams, .readers])
        if self.isLeading { self.pending.rebase(on: self) }
        self.refreshIndexKeyNames()
    }

    /// A shard goes on in a child, from whose beginning its readers go on.
    private mutating func inheritStreams(_ portions: [Portion], at index: UInt64) {
        let legacies = portions.compactMap(\.legacy)
        self.streams = StreamShards(
            offset: legacies.reduce(0) { max($0, $1.entries) },
            catalog: legacies.reduce(0) { max($0, $1.catalog) }
        )
        let streamed = legacies.filter { $0.shard != nil }
        guard let shard = streamed.max(by: { $0.catalog < $1.catalog })?.shard else { return }
        var strands: [ShardStrand] = []
        for portion in portions {
            guard let keys = portion.range.intersection(self.range) else { continue }
            if let own = portion.legacy?.shard, own.stream == shard.stream {
                strands += own.children(in: keys, of: portion.parent)
            } else {
                strands.append(ShardStrand(keys: keys))
            }
        }
        self.streamed.at = streamed.compactMap { $0.shard?.closedAt }.max() ?? shard.openedAt
        self.streams.open(like: shard, strands, at: self.streamed.at, index)
        for place in streamed.flatMap({ $0.readers.all }) {
            let start = StreamPosition(entry: index)
            self.readers.move(ReaderPlace(place.reader, start, state: [], catalog: place.catalog))
        }
    }
}
