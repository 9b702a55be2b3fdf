public import DataModel
public import GlobalReplication
public import Primitives

/// A put or delete of one global index entry.
public struct IndexChange: Equatable, Sendable {
    /// An ``ItemKey``'s bytes.
    public var key: [UInt8]
    /// The timestamp of the item's version.
    public var timestamp: HybridTimestamp
    /// The packed entry, or nil to delete it.
    public var image: [UInt8]?

    public init(key: [UInt8], timestamp: HybridTimestamp, image: [UInt8]?) {
        self.key = key
        self.timestamp = timestamp
        self.image = image
    }

    public var size: Int { self.key.count + (self.image?.count ?? 0) + 24 }
}

/// Changes of one partition of a table for one partition of one of its indexes.
public struct IndexUpdateBatch: Equatable, Sendable {
    public enum BackfillOrLogChanges: Equatable, Sendable {
        /// Entries of items that were there when the index was made.
        case backfill
        /// The source's changes for this receiver, from the last acknowledged batch up to this log
        /// index.
        case changes(upTo: UInt64)
    }

    public var source: PartitionID
    /// The source's keys in its table.
    public var range: KeyRange
    public var extent: BackfillOrLogChanges
    public var changes: [IndexChange]

    public init(
        source: PartitionID,
        range: KeyRange = .whole,
        extent: BackfillOrLogChanges,
        changes: [IndexChange]
    ) {
        self.range = range
        self.source = source
        self.extent = extent
        self.changes = changes
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.source.number)
        self.range.encode(into: &writer)
        switch self.extent {
        case .backfill: writer.writeVarint(0)
        case .changes(let upTo): writer.writeVarint(upTo)
        }
        writer.writeVarint(UInt64(self.changes.count))
        for change in self.changes {
            writer.writeSizedBytes(change.key)
            change.timestamp.encode(into: &writer)
            writer.writeOptional(change.image) { $0.writeSizedBytes($1) }
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let source = try reader.readPartitionID()
        let range = try KeyRange(from: &reader)
        let upTo = try reader.readVarint()
        let extent: BackfillOrLogChanges = upTo == 0 ? .backfill : .changes(upTo: upTo)
        self.init(source: source, range: range, extent: extent, changes: [])
        for _ in 0..<(try reader.readCount()) {
            let key = try reader.readSizedBytes()
            let timestamp = try HybridTimestamp(from: &reader)
            let image = try reader.readOptionalBytes()
            self.changes.append(IndexChange(key: key, timestamp: timestamp, image: image))
        }
    }
}

/// The effects of an ``IndexUpdateBatch`` on an index partition.
struct IndexCommand: Equatable {
    struct Entry: Equatable {
        var key: ItemKey
        var deltas: PartitionStatsDelta
        /// The new entry, or nil to delete it.
        var record: ItemRecord?
    }

    var source: UInt64
    var range: KeyRange
    /// Zero for a part of a backfill.
    var upTo: UInt64
    var entries: [Entry] = []

    var fence: IndexSourceWatermarks.Entry? {
        self.upTo > 0 ? .init(source: self.source, range: self.range, upTo: self.upTo) : nil
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.source)
        self.range.encode(into: &writer)
        writer.writeVarint(self.upTo)
        writer.writeVarint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.writeSizedBytes(entry.key.bytes)
            entry.deltas.encode(into: &writer)
            writer.writeOptional(entry.record) { $0.writeSizedBytes($1.bytes) }
        }
    }

}

extension IndexCommand {

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            source: try reader.readVarint(),
            range: try KeyRange(from: &reader),
            upTo: try reader.readVarint()
        )
        for _ in 0..<(try reader.readCount()) {
            let key = try reader.readItemKey()
            let deltas = try PartitionStatsDelta(from: &reader)
            let record =
                try reader.readBool()
                ? try reader.readItemRecord(size: try reader.readCount()) : nil
            self.entries.append(Entry(key: key, deltas: deltas, record: record))
        }
    }
}

/// Collects the changes to one global index from a partition's committed log entries.
///
/// Changes to the same index entry are coalesced into the last one.
public struct IndexChangeCollector: Sendable {
    public let bytesMax: Int
    /// An injected bug, set only by simulations.
    public var bug: InjectedBug?
    /// The last log index read.
    private(set) public var lastReadIndex: UInt64
    private(set) public var bytes = 0
    /// When the writes were committed, for lag.
    private(set) public var committedAt: [Instant] = []
    /// The commit time to use for replicated writes, so that index lag excludes replication lag.
    public var receivedAt: Instant?
    private let definition: IndexDefinition
    private let schema: KeySchema
    private var positions: [ItemKey: Int] = [:]
    private var all: [IndexChange?] = []

    public init(
        _ definition: IndexDefinition,
        _ schema: KeySchema,
        after index: UInt64,
        bytesMax: Int
    ) {
        self.definition = definition
        self.schema = schema
        self.lastReadIndex = index
        self.bytesMax = bytesMax
    }

    public var isFull: Bool { self.bytes >= self.bytesMax }
    /// In the order of the last change of each entry.
    public var changes: [IndexChange] { self.all.compactMap { $0 } }

    /// Collects the next log entry; `payload` is nil for a Raft-internal entry.
    ///
    /// - Throws: `corrupt` if the entry cannot be decoded.
    public mutating func collectLogEntry(_ payload: [UInt8]?, at index: UInt64) throws(StoreError) {
        precondition(index == self.lastReadIndex + 1, "entries are read in order")
        self.lastReadIndex = index
        guard let payload, PartitionCommand.changesItems(payload) else { return }
        switch try PartitionCommand(payload) {
        case .write(let write):
            self.collectChange(
                key: write.key,
                record: write.record,
                indexInfo: write.index,
                committedAt: write.committedAt
            )
        case .transaction(let command):
            for write in command.writes {
                self.collectChange(
                    key: write.key,
                    record: write.record,
                    indexInfo: write.index,
                    committedAt: write.committedAt
                )
            }
        case .remoteBatch(let batch):
            for winner in batch.winners {
                self.collectChange(
                    key: winner.key,
                    record: winner.record,
                    indexInfo: winner.index,
                    committedAt: self.receivedAt
                )
            }
        default: break
        }
    }

    private mutating func collectChange(
        key: ItemKey,
        record: ItemRecord,
        indexInfo part: IndexWriteInfo?,
        committedAt: Instant?
    ) {
        let former = part?.former.flatMap { self.definition.entryKeyOfOldItem(of: $0, at: key) }
        let item = record.item
        let present = item.flatMap { self.definition.globalEntryKey(of: $0, at: key) }
        if let former, former != present, present == nil || self.bug != .indexEntryLeft {
            self.append(IndexChange(key: former.bytes, timestamp: record.timestamp, image: nil))
        }
        if let present, let item {
            let image = self.definition.projectItem(item, tableSchema: self.schema)
            self.append(
                IndexChange(key: present.bytes, timestamp: record.timestamp, image: image.bytes)
            )
        }
        guard former != nil || present != nil, let committedAt else { return }
        self.committedAt.append(committedAt)
    }

    private mutating func append(_ change: IndexChange) {
        let key = ItemKey(trusted: change.key)
        if let position = self.positions[key], let former = self.all[position] {
            precondition(self.bytes >= former.size, "a replaced change was counted")
            self.bytes -= former.size
            self.all[position] = nil
        }
        self.positions[key] = self.all.count
        self.all.append(change)
        self.bytes += change.size
    }
}
