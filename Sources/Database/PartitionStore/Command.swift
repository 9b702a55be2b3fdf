import DataModel
import GlobalReplication
import Primitives

/// An entry of a partition's Raft log.
///
/// The leader evaluates each request once and logs only its effects, so replicas apply a command
/// without reading the store. Commands therefore carry the deltas of counts and digests, which the
/// leader computes from the replaced version.
enum Command: Equatable {
    case write(WriteCommand)
    case remoteBatch(RemoteBatchCommand)
    case cursorMoved(OutboundCursor)
    case tombstonesCollected([ItemKey])
    /// Makes later deletes leave tombstones, in preparation for backfilling another region.
    case tombstonesKept
    /// A local write that was acknowledged but lost to a greater stored timestamp.
    case localLoss(ConflictRecord)
    /// Starts maintaining a global index.
    ///
    /// An index added to an existing table is always backfilled, even from an empty partition.
    case indexStarted(TableID, IndexDefinition, isAdded: Bool)
    /// Records that a backfilled index has all changes up to a log index.
    case indexMoved(TableID, upTo: UInt64)
    case indexDropped(TableID)
    /// Applies changes from a table partition to this index partition.
    case indexBatch(IndexCommand)
    case transaction(TransactionCommand)
    /// Opens, closes or trims stream shards.
    case streamChanged(StreamCommand)
    /// Advances a stream reader's checkpoint.
    case readerMoved(ReaderCheckpoint)
    case readerGone(UInt64)
    /// Advances a parent's transfer during a split or merge.
    case transfer(TransferCommand)
    /// Stores a parent's records in a child.
    case inherited(InheritCommand)
    case archive(ArchiveCommand)
    case sharedLog(SharedLogCommand)

    enum Kind: UInt8 {
        case write = 1
        case remoteBatch = 2
        case cursorMoved = 3
        case tombstonesCollected = 4
        case localLoss = 5
        /// Like ``write`` and ``remoteBatch``, with index data.
        case indexedWrite = 6
        case indexedRemoteBatch = 7
        case indexStarted = 8
        case indexMoved = 9
        case indexDropped = 10
        case indexBatch = 11
        case tombstonesKept = 12
        case transaction = 13
        /// Like ``write`` and ``remoteBatch``, with stream data and optional index data.
        case streamedWrite = 14
        case streamedRemoteBatch = 15
        case streamChanged = 16
        case readerMoved = 17
        case readerGone = 18
        case transfer = 19
        case inherited = 20
        /// Since format 14.
        case archive = 21
        /// A restore time followed by the payload of a command that changes items.
        case dated = 22
        /// Since format 15.
        case sharedLog = 23
    }

    private static let dateBytes = 9

    /// Prefixes a payload with its restore time, for an archived partition.
    static func prefixed(_ payload: [UInt8], restoreTime: WallTime) -> [UInt8] {
        self.payload(.dated, reserving: Self.dateBytes + payload.count) { writer in
            writer.u64(restoreTime.nanoseconds)
            writer.raw(payload)
        }
    }

    static func restoreTime(of payload: [UInt8]) -> WallTime? {
        guard payload.count > Self.dateBytes, payload[0] == Kind.dated.rawValue else { return nil }
        let time = payload.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 1, as: UInt64.self) }
        return WallTime(nanoseconds: UInt64(littleEndian: time))
    }

    /// Returns a payload's command kind, skipping any restore time.
    static func kind(of payload: [UInt8]) -> Kind? {
        let isDated = payload.count > Self.dateBytes && payload[0] == Kind.dated.rawValue
        return (isDated ? payload[Self.dateBytes] : payload.first).flatMap(Kind.init(rawValue:))
    }

    /// Whether a payload changes items, judged from its kind alone.
    static func changesItems(_ payload: [UInt8]) -> Bool {
        switch self.kind(of: payload) {
        case .write, .remoteBatch, .indexedWrite, .indexedRemoteBatch, .streamedWrite,
            .streamedRemoteBatch, .transaction:
            true
        default: false
        }
    }

    /// Whether a payload changes only stream shards or reader checkpoints, judged from its kind
    /// alone.
    static func isStreamCommand(_ payload: [UInt8]) -> Bool {
        switch payload.first.flatMap(Kind.init(rawValue:)) {
        case .streamChanged, .readerMoved, .readerGone: true
        default: false
        }
    }

    var encoded: [UInt8] {
        switch self {
        case .write(let command): command.encoded
        case .remoteBatch(let command): command.encoded
        case .cursorMoved(let cursor): Self.payload(.cursorMoved, cursor.encode)
        case .tombstonesCollected(let keys):
            Self.payload(.tombstonesCollected) { writer in
                writer.varint(UInt64(keys.count))
                for key in keys { writer.block(key.bytes) }
            }
        case .tombstonesKept: [Kind.tombstonesKept.rawValue]
        case .localLoss(let record): Self.payload(.localLoss, record.encode)
        case .indexStarted(let id, let definition, let isAdded):
            Self.payload(.indexStarted) { writer in
                writer.varint(id.number)
                definition.encode(into: &writer)
                writer.bool(isAdded)
            }
        case .indexMoved(let id, let upTo):
            Self.payload(.indexMoved) { writer in
                writer.varint(id.number)
                writer.varint(upTo)
            }
        case .indexDropped(let id): Self.payload(.indexDropped) { $0.varint(id.number) }
        case .indexBatch(let command): Self.payload(.indexBatch, reserving: 1_024, command.encode)
        case .transaction(let command): Self.payload(.transaction, reserving: 1_024, command.encode)
        case .streamChanged(let command): Self.payload(.streamChanged, command.encode)
        case .readerMoved(let position): Self.payload(.readerMoved, position.encode)
        case .readerGone(let reader): Self.payload(.readerGone) { $0.varint(reader) }
        case .transfer(let command): Self.payload(.transfer, command.encode)
        case .inherited(let command): Self.payload(.inherited, reserving: 1_024, command.encode)
        case .archive(let command): Self.payload(.archive, command.encode)
        case .sharedLog(let command): Self.payload(.sharedLog, reserving: 1_024, command.encode)
        }
    }

    private static func payload(
        _ kind: Kind,
        reserving capacity: Int = 64,
        _ write: (inout ByteWriter) -> Void
    ) -> [UInt8] {
        var writer = ByteWriter(reserving: capacity)
        writer.u8(kind.rawValue)
        write(&writer)
        return writer.bytes
    }

    init(_ payload: [UInt8]) throws(StoreError) {
        do throws(DecodingError) {
            let start = Self.restoreTime(of: payload) == nil ? 0 : Self.dateBytes
            var reader = ByteReader(payload, in: start..<payload.count)
            guard let kind = Kind(rawValue: try reader.u8()) else {
                throw DecodingError(offset: 0)
            }
            switch kind {
            case .write, .indexedWrite, .streamedWrite:
                self = .write(try WriteCommand(from: &reader, kind))
            case .remoteBatch, .indexedRemoteBatch, .streamedRemoteBatch:
                self = .remoteBatch(try RemoteBatchCommand(from: &reader, kind))
            case .cursorMoved: self = .cursorMoved(try OutboundCursor(from: &reader))
            case .tombstonesCollected:
                var keys: [ItemKey] = []
                for _ in 0..<(try reader.count()) { keys.append(try reader.itemKey()) }
                self = .tombstonesCollected(keys)
            case .tombstonesKept: self = .tombstonesKept
            case .localLoss: self = .localLoss(try ConflictRecord(from: &reader))
            case .indexStarted:
                let id = TableID(try reader.varint())
                let definition = try IndexDefinition(from: &reader)
                self = .indexStarted(id, definition, isAdded: try reader.bool())
            case .indexMoved:
                self = .indexMoved(TableID(try reader.varint()), upTo: try reader.varint())
            case .indexDropped: self = .indexDropped(TableID(try reader.varint()))
            case .indexBatch: self = .indexBatch(try IndexCommand(from: &reader))
            case .transaction: self = .transaction(try TransactionCommand(from: &reader))
            case .streamChanged: self = .streamChanged(try StreamCommand(from: &reader))
            case .readerMoved: self = .readerMoved(try ReaderCheckpoint(from: &reader))
            case .readerGone: self = .readerGone(try reader.varint())
            case .transfer: self = .transfer(try TransferCommand(from: &reader))
            case .inherited: self = .inherited(try InheritCommand(from: &reader))
            case .archive: self = .archive(try ArchiveCommand(from: &reader))
            case .sharedLog: self = .sharedLog(try SharedLogCommand(from: &reader))
            case .dated: throw DecodingError(offset: start)
            }
            guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
        } catch {
            if let kind = payload.first, Kind(rawValue: kind) == nil {
                throw .newerFormat("a log entry of kind \(kind)")
            }
            throw .corrupt("command at byte \(error.offset)")
        }
    }
}

/// The change in a partition's counts, size and digest when one version replaces another.
struct StatsDelta: Equatable, Sendable {
    var items: Int = 0
    var tombstones: Int = 0
    var size: Int = 0
    var hash: UInt64 = 0

    /// Computes the delta between two versions; nil means that no record is stored.
    init(from old: ItemRecord?, to new: ItemRecord?) {
        if let old { self.add(old, sign: -1) }
        if let new { self.add(new, sign: 1) }
        self.hash = (new?.hash ?? 0) &- (old?.hash ?? 0)
    }

    private mutating func add(_ record: ItemRecord, sign: Int) {
        if record.isTombstone {
            self.tombstones += sign
        } else {
            self.items += sign
            self.size += sign * record.size
        }
    }

    func encode(into writer: inout ByteWriter) {
        writer.signedVarint(self.items)
        writer.signedVarint(self.tombstones)
        writer.signedVarint(self.size)
        writer.u64(self.hash)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.items = try reader.signedVarint()
        self.tombstones = try reader.signedVarint()
        self.size = try reader.signedVarint()
        self.hash = try reader.u64()
    }
}

/// A write to one item that originated in this region.
struct WriteCommand: Equatable, Sendable {
    var key: ItemKey
    /// Whether to delete the key instead of storing the tombstone, which no other region needs.
    var isRemoval: Bool
    var deltas: StatsDelta
    /// The partition's running totals, this change included.
    var totals: ChangeTotals
    /// The proposal time on the reference clock, which precedes the commit by one in-region round
    /// trip.
    var committedAt: Instant
    var record: ItemRecord
    /// The data for index maintenance, if the partition has indexes.
    var index: IndexWriteInfo?
    /// The data for the stream record, if a shard is open.
    var stream: StreamWriteInfo?

    /// Returns the bytes that a change adds to the running totals.
    static func size(_ key: ItemKey, _ record: ItemRecord) -> Int {
        key.bytes.count + record.bytes.count
    }

    var encoded: [UInt8] {
        let size = Self.size(self.key, self.record) + (self.stream?.former?.size ?? 0)
        var writer = ByteWriter(reserving: 64 + size)
        writer.u8(self.kind.rawValue)
        writer.bool(self.isRemoval)
        self.totals.encode(into: &writer)
        writer.u64(self.committedAt.nanoseconds)
        self.deltas.encode(into: &writer)
        writer.block(self.key.bytes)
        if let stream {
            writer.optional(self.index) { $1.encode(into: &$0) }
            stream.encode(into: &writer)
        } else {
            self.index?.encode(into: &writer)
        }
        writer.raw(self.record.bytes)
        return writer.bytes
    }

    private var kind: Command.Kind {
        self.stream != nil ? .streamedWrite : self.index != nil ? .indexedWrite : .write
    }
}

extension WriteCommand {
    init(from reader: inout ByteReader, _ kind: Command.Kind) throws(DecodingError) {
        self.isRemoval = try reader.bool()
        self.totals = try ChangeTotals(from: &reader)
        self.committedAt = Instant(nanoseconds: try reader.u64())
        self.deltas = try StatsDelta(from: &reader)
        self.key = try reader.itemKey()
        let isStreamed = kind == .streamedWrite
        let isIndexed = isStreamed ? try reader.bool() : kind == .indexedWrite
        self.index = isIndexed ? try IndexWriteInfo(from: &reader) : nil
        self.stream = isStreamed ? try StreamWriteInfo(from: &reader) : nil
        self.record = try reader.record(try reader.raw(reader.remaining))
    }
}

/// A batch from another region after last-writer-wins conflict resolution.
struct RemoteBatchCommand: Equatable {
    struct Winner: Equatable {
        var key: ItemKey
        var deltas: StatsDelta
        var record: ItemRecord
        /// The data for index maintenance, if the partition has indexes.
        var index: IndexWriteInfo?
        /// The data for the stream record, if a shard is open.
        var stream: StreamWriteInfo?
    }

    var source: RegionID
    var epoch: UInt64
    /// The keys of the source partition.
    var range = KeyRange.whole
    /// The ordinal up to which this batch completes the source's changes; zero leaves the cursor
    /// unchanged.
    var ordinal: UInt64
    var winners: [Winner]
    var conflicts: [ConflictRecord]
    /// The commit times of all changes, including losers, for measuring replication lag.
    var committedAt: [Instant]
    /// When the source sent the batch.
    var sentAt = Instant.zero
    /// One tag for each transactional change that the batch delivered or superseded.
    var transactions: [TransactionTag] = []

    /// The inbound cursor after this batch, or nil if the batch does not advance it.
    var cursor: InboundCursors.Entry? {
        guard self.ordinal > 0 else { return nil }
        return .init(
            source: self.source,
            epoch: self.epoch,
            range: self.range,
            ordinal: self.ordinal
        )
    }

    var encoded: [UInt8] {
        var size = 96 + 8 * self.committedAt.count + 256 * self.conflicts.count
        var (isIndexed, isStreamed) = (false, false)
        // By index, because a loop over the elements would copy each of them.
        for position in self.winners.indices {
            size += 48 + self.winners[position].key.bytes.count
            size += self.winners[position].record.bytes.count
            if self.winners[position].index != nil { isIndexed = true }
            guard let stream = self.winners[position].stream else { continue }
            isStreamed = true
            size += stream.former?.size ?? 0
        }
        var writer = ByteWriter(reserving: size)
        let kind: Command.Kind =
            isStreamed ? .streamedRemoteBatch : isIndexed ? .indexedRemoteBatch : .remoteBatch
        writer.u8(kind.rawValue)
        writer.u8(self.source.rank)
        writer.varint(self.epoch)
        self.range.encode(into: &writer)
        writer.varint(self.ordinal)
        writer.varint(UInt64(self.winners.count))
        for winner in self.winners {
            writer.block(winner.key.bytes)
            winner.deltas.encode(into: &writer)
            writer.block(winner.record.bytes)
            if isIndexed || isStreamed { writer.optional(winner.index) { $1.encode(into: &$0) } }
            if isStreamed { writer.optional(winner.stream) { $1.encode(into: &$0) } }
        }
        writer.varint(UInt64(self.conflicts.count))
        for conflict in self.conflicts { conflict.encode(into: &writer) }
        writer.varint(UInt64(self.committedAt.count))
        for instant in self.committedAt { writer.u64(instant.nanoseconds) }
        writer.u64(self.sentAt.nanoseconds)
        writer.varint(UInt64(self.transactions.count))
        for tag in self.transactions { tag.encode(into: &writer) }
        return writer.bytes
    }
}

extension RemoteBatchCommand {
    init(from reader: inout ByteReader, _ kind: Command.Kind) throws(DecodingError) {
        self.source = RegionID(try reader.u8())
        self.epoch = try reader.varint()
        self.range = try KeyRange(from: &reader)
        self.ordinal = try reader.varint()
        self.winners = []
        let winnerCount = try reader.count()
        // A winner takes over 32 bytes, which bounds the memory that a corrupt count can claim.
        self.winners.reserveCapacity(min(winnerCount, reader.remaining / 32))
        for _ in 0..<winnerCount {
            let key = try reader.itemKey()
            let deltas = try StatsDelta(from: &reader)
            let record = try reader.record(try reader.block())
            let isIndexed = try kind != .remoteBatch ? reader.bool() : false
            let index = isIndexed ? try IndexWriteInfo(from: &reader) : nil
            let isStreamed = try kind == .streamedRemoteBatch ? reader.bool() : false
            let stream = isStreamed ? try StreamWriteInfo(from: &reader) : nil
            self.winners.append(
                Winner(key: key, deltas: deltas, record: record, index: index, stream: stream)
            )
        }
        self.conflicts = []
        for _ in 0..<(try reader.count()) {
            self.conflicts.append(try ConflictRecord(from: &reader))
        }
        self.committedAt = []
        let changeCount = try reader.count()
        self.committedAt.reserveCapacity(min(changeCount, reader.remaining / 8))
        for _ in 0..<changeCount {
            self.committedAt.append(Instant(nanoseconds: try reader.u64()))
        }
        self.sentAt = Instant(nanoseconds: try reader.u64())
        for _ in 0..<(try reader.count()) {
            self.transactions.append(try TransactionTag(from: &reader))
        }
    }
}

extension ByteWriter {
    /// Writes a zigzag varint, which keeps small values of either sign short.
    mutating func signedVarint(_ value: Int) {
        self.varint(UInt64(bitPattern: Int64((value << 1) ^ (value >> 63))))
    }
}

extension ByteReader {
    mutating func signedVarint() throws(DecodingError) -> Int {
        let value = try self.varint()
        return Int(bitPattern: UInt(value >> 1)) ^ -Int(value & 1)
    }

    /// Reads a key that the leader already validated, checking only its minimum length.
    mutating func itemKey() throws(DecodingError) -> ItemKey {
        let bytes = try self.block()
        guard bytes.count >= 10 else { throw DecodingError(offset: self.offset) }
        return ItemKey(trusted: bytes)
    }

    func record(_ bytes: [UInt8]) throws(DecodingError) -> ItemRecord {
        do throws(StoreError) {
            return try ItemRecord(bytes)
        } catch {
            throw DecodingError(offset: self.offset)
        }
    }
}
