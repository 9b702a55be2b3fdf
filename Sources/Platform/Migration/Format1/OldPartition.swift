import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import RocksStore

/// The items and conflicts of a format 1 partition, with the unapplied end of its log replayed.
///
/// Format 1 encodes keys and item records as the current format does.
struct OldPartition {
    typealias Version = (key: ItemKey, record: ItemRecord)

    private enum Command: UInt8 {
        case write = 1
        case remoteBatch, cursorMoved, tombstonesCollected, localLoss
        case indexedWrite, indexedRemoteBatch, indexStarted, indexMoved, indexDropped
    }

    private let replica: OldReplica
    private var applied: UInt64 = 0
    /// The number of live items in the applied state, according to the partition's counters.
    private var itemCount: UInt64 = 0
    /// The last unapplied write of each key.
    ///
    /// Nil removes the item without a tombstone.
    private var unapplied: [[UInt8]: ItemRecord?] = [:]
    private var unappliedConflicts: [ConflictRecord] = []
    /// Applied deletes that the log still holds.
    ///
    /// If such a tombstone was collected before it replicated, only the log records the delete.
    private var loggedDeletes: [[UInt8]: ItemRecord] = [:]

    init(_ replica: OldReplica) throws {
        self.replica = replica
        if var counters = replica[.counters] {
            (self.applied, self.itemCount) = (try counters.varint(), try counters.varint())
        }
        try replica.commands(applied: self.applied) { index, reader in
            try self.replay(&reader, isApplied: index <= self.applied)
        }
    }

    /// Visits the latest version of each key once, tombstones included, in batches.
    func versions(_ visit: ([Version]) throws -> Void) throws {
        var collected = self.loggedDeletes
        var live: UInt64 = 0
        try self.replica.scan(.item) { page in
            var batch: [Version] = []
            for (key, value) in page {
                let version = try self.checked(key, self.record(value))
                if !version.record.isTombstone { live += 1 }
                collected[key] = nil
                if self.unapplied[key] == nil { batch.append(version) }
            }
            try visit(batch)
        }
        guard live == self.itemCount else {
            throw self.replica.corrupt("found \(live) items, expected \(self.itemCount)")
        }
        for (key, record) in self.unapplied { collected[key] = record }
        for (key, record) in collected { try visit([self.checked(key, record)]) }
    }

    /// Visits the recorded conflicts, oldest first.
    func conflicts(_ visit: (ConflictRecord) throws -> Void) throws {
        try self.replica.scan(.ledger) { page in
            for record in page {
                var reader = ByteReader(record.value)
                try visit(reader.oldConflict())
            }
        }
        for conflict in self.unappliedConflicts { try visit(conflict) }
    }

    private func record(_ bytes: [UInt8]) throws -> ItemRecord {
        guard let record = try? ItemRecord(bytes) else {
            throw self.replica.corrupt("an item record is invalid")
        }
        return record
    }

    private func checked(_ key: [UInt8], _ record: ItemRecord) throws -> Version {
        guard key.count >= ItemKey.bytesMin, record.hashMatches(ItemKey(trusted: key)) else {
            throw self.replica.corrupt("an item does not match its checksum")
        }
        return (ItemKey(trusted: key), record)
    }

    private mutating func replay(_ reader: inout ByteReader, isApplied: Bool) throws {
        let command: Command = try reader.enumCase()
        switch command {
        case .write, .indexedWrite:
            let isRemoval = try reader.bool()
            _ = (try ChangeTotals(from: &reader), committedAt: try reader.u64())
            try reader.skipCounterDeltas()
            let key = try reader.block()
            if command == .indexedWrite { try reader.skipIndexDeltas() }
            let record = isRemoval ? nil : try self.record(reader.raw(reader.remaining))
            if isApplied {
                self.loggedDeletes[key] = record?.isTombstone == true ? record : nil
            } else {
                self.unapplied.updateValue(record, forKey: key)
            }
        case .remoteBatch, .indexedRemoteBatch:
            guard !isApplied else { return }
            _ = (source: try reader.u8(), epoch: try reader.varint(), ordinal: try reader.varint())
            for _ in 0..<(try reader.count()) {
                let key = try reader.block()
                try reader.skipCounterDeltas()
                self.unapplied[key] = try self.record(reader.block())
                if command == .indexedRemoteBatch, try reader.bool() {
                    try reader.skipIndexDeltas()
                }
            }
            self.unappliedConflicts += try reader.oldList { try $0.oldConflict() }
        case .localLoss:
            if !isApplied { self.unappliedConflicts.append(try reader.oldConflict()) }
        case .cursorMoved, .tombstonesCollected, .indexStarted, .indexMoved, .indexDropped:
            // The migration rebuilds cursors and indexes, and a spare tombstone is harmless.
            break
        }
    }
}

extension ByteReader {
    fileprivate mutating func skipCounterDeltas() throws {
        _ = try (items: self.varint(), tombstones: self.varint(), size: self.varint(), self.u64())
    }

    fileprivate mutating func skipIndexDeltas() throws {
        _ = try self.optionalBlock()
        _ = try self.oldList { try (items: $0.varint(), bytes: $0.varint()) }
        _ = try self.optionalVarint()
    }

    /// Format 1 did not record the winning item; an omitted image of size zero stands for it.
    fileprivate mutating func oldConflict() throws -> ConflictRecord {
        var conflict = try ConflictRecord(
            table: self.string(),
            key: self.block(),
            winner: HybridTimestamp(from: &self),
            loser: HybridTimestamp(from: &self),
            relation: self.enumCase(),
            decidedBy: RegionID(self.u8()),
            decidedAt: Instant(nanoseconds: self.u64()),
            decidedAtWall: self.time(),
            winnerImage: .omitted(size: 0),
            loserImage: .deletion
        )
        guard conflict.key.count >= ItemKey.bytesMin else { throw DecodingError(offset: 0) }
        switch try self.u8() {
        case 0: break
        case 1: conflict.loserImage = .item(try self.block())
        case 2: conflict.loserImage = .omitted(size: Int(clamping: try self.varint()))
        default: throw DecodingError(offset: self.offset)
        }
        return conflict
    }
}
