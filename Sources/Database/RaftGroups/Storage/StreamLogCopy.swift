import Journaling
import PartitionStore
import Primitives
import Raft

/// A replica's copy, in the item store, of the log entries of closed stream shards.
///
/// A log is truncated only from its start, so a disabled stream would retain all later writes too.
/// With this copy, the log can be truncated while the stream stays readable.
///
/// Each record holds consecutive entries of one shard, under the index of the last one. The records
/// are not replicated through the log, but a Raft snapshot carries them with the truncated log.
struct StreamLogCopy {
    /// The copy holds every entry of a retained shard up to this index, and is committed.
    private(set) var committedThrough: UInt64 = 0
    /// The last copied entry, including those of the current turn.
    private(set) var writtenThrough: UInt64 = 0
    private var deletedThrough: UInt64 = 0

    /// The byte that follows the partition's number in the keys of the `meta` keyspace.
    ///
    /// It follows the kinds of ``PartitionStoreKeys``, so releases without the copy ignore it.
    private static let keyKind: UInt8 = 0x82

    private static func key(_ index: UInt64, in stored: RaftGroupStorage) -> [UInt8] {
        var key = PartitionStoreKeys.prefix(stored.id)
        key.append(self.keyKind)
        return key + PartitionStoreKeys.bigEndianBytes(index)
    }

    /// Finds the end of the copy that an earlier process or a snapshot has left.
    mutating func restore(from stored: RaftGroupStorage) throws(StoreError) {
        let last = try Self.readRecord(from: 0, reverse: true, in: stored)?.last
        self.writtenThrough = last?.index.value ?? 0
        self.committedThrough = self.writtenThrough
    }

    /// Stores the next consecutive entries of a shard as one record.
    mutating func append(_ entries: [Entry], to stored: RaftGroupStorage) {
        guard let last = entries.last?.index.value else { return }
        precondition(last > self.writtenThrough, "entries are copied in log order")
        var writer = ByteWriter()
        writer.writeList(entries) { writer, entry in
            writer.writeVarint(entry.term.value)
            writer.writeVarint(entry.index.value)
            writer.writeU8(entry.kind.rawValue)
            writer.writeSizedBytes(entry.payload)
        }
        stored.storage.put(.meta, Self.key(last, in: stored), writer.bytes)
        self.writtenThrough = last
    }

    mutating func storeDidCommit() { self.committedThrough = self.writtenThrough }

    /// Deletes the entries up to `index`, whose shards have been trimmed.
    mutating func delete(through index: UInt64, in stored: RaftGroupStorage) {
        let last = min(index, self.writtenThrough)
        guard last > self.deletedThrough else { return }
        stored.storage.deleteRange(
            .meta,
            from: Self.key(0, in: stored),
            to: Self.key(last + 1, in: stored)
        )
        self.deletedThrough = last
    }

    /// Returns the first of the entries in `indexes`, or nil if the copy lacks the lowest one.
    func readEntries(_ indexes: ClosedRange<UInt64>, in stored: RaftGroupStorage)
        throws(StoreError) -> [Entry]?
    {
        let entries = try Self.readRecord(from: indexes.lowerBound, reverse: false, in: stored)?
            .filter { indexes.contains($0.index.value) }
        return entries?.first?.index.value == indexes.lowerBound ? entries : nil
    }

    /// Decodes the first record that ends at or after `index`, or the last one if `reverse`.
    private static func readRecord(from index: UInt64, reverse: Bool, in stored: RaftGroupStorage)
        throws(StoreError) -> [Entry]?
    {
        var record: [UInt8]?
        let (from, to) = (self.key(index, in: stored), self.key(.max, in: stored))
        try stored.storage.items.scan(.meta, from: from, to: to, reverse: reverse) { _, value in
            record = Array(value)
            return false
        }
        guard let record else { return nil }
        var reader = ByteReader(record)
        guard let entries = try? reader.readList(self.decodeEntry) else {
            throw .corrupt(
                "the stream records of partition \(stored.id.number) cannot be decoded; "
                    + rebuildAdvice
            )
        }
        return entries
    }

    private static func decodeEntry(_ reader: inout ByteReader) throws(DecodingError) -> Entry {
        let (term, index) = (Term(try reader.readVarint()), LogIndex(try reader.readVarint()))
        guard let kind = Entry.Kind(rawValue: try reader.readU8()) else {
            throw DecodingError(offset: reader.offset)
        }
        return Entry(term: term, index: index, kind: kind, payload: try reader.readSizedBytes())
    }
}
