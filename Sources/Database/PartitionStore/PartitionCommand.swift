import DataModel
import GlobalReplication
import Primitives

/// An entry of a partition's Raft log.
///
/// The leader evaluates each request once and logs only its effects, so replicas apply a command
/// without reading the store. Commands therefore carry the deltas of counts and digests, which the
/// leader computes from the replaced version.
enum PartitionCommand: Equatable {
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
    case readerMoved(StreamReaderCheckpoint)
    case readerGone(UInt64)
    /// Advances a parent's transfer during a split or merge.
    case transfer(PartitionTransferCommand)
    /// Stores a parent's records in a child.
    case inherited(CopyFromParentCommand)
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
    static func prependRestoreTime(to payload: [UInt8], time: WallTime) -> [UInt8] {
        self.encodePayload(.dated, reserving: Self.dateBytes + payload.count) { writer in
            writer.writeU64(time.nanoseconds)
            writer.writeRawBytes(payload)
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
        case .cursorMoved(let cursor): Self.encodePayload(.cursorMoved, cursor.encode)
        case .tombstonesCollected(let keys):
            Self.encodePayload(.tombstonesCollected) { writer in
                writer.writeVarint(UInt64(keys.count))
                for key in keys { writer.writeSizedBytes(key.bytes) }
            }
        case .tombstonesKept: [Kind.tombstonesKept.rawValue]
        case .localLoss(let record): Self.encodePayload(.localLoss, record.encode)
        case .indexStarted(let id, let definition, let isAdded):
            Self.encodePayload(.indexStarted) { writer in
                writer.writeVarint(id.number)
                definition.encode(into: &writer)
                writer.writeBool(isAdded)
            }
        case .indexMoved(let id, let upTo):
            Self.encodePayload(.indexMoved) { writer in
                writer.writeVarint(id.number)
                writer.writeVarint(upTo)
            }
        case .indexDropped(let id): Self.encodePayload(.indexDropped) { $0.writeVarint(id.number) }
        case .indexBatch(let command):
            Self.encodePayload(.indexBatch, reserving: 1_024, command.encode)
        case .transaction(let command):
            Self.encodePayload(.transaction, reserving: 1_024, command.encode)
        case .streamChanged(let command): Self.encodePayload(.streamChanged, command.encode)
        case .readerMoved(let position): Self.encodePayload(.readerMoved, position.encode)
        case .readerGone(let reader): Self.encodePayload(.readerGone) { $0.writeVarint(reader) }
        case .transfer(let command): Self.encodePayload(.transfer, command.encode)
        case .inherited(let command):
            Self.encodePayload(.inherited, reserving: 1_024, command.encode)
        case .archive(let command): Self.encodePayload(.archive, command.encode)
        case .sharedLog(let command):
            Self.encodePayload(.sharedLog, reserving: 1_024, command.encode)
        }
    }

    private static func encodePayload(
        _ kind: Kind,
        reserving capacity: Int = 64,
        _ write: (inout ByteWriter) -> Void
    ) -> [UInt8] {
        var writer = ByteWriter(reserving: capacity)
        writer.writeU8(kind.rawValue)
        write(&writer)
        return writer.bytes
    }

    /// Decodes a whole payload with `body`, which reads what follows the kind.
    @inline(__always)
    static func decodePayload<Command>(
        _ payload: [UInt8],
        _ body: (inout ByteReader, Kind) throws(DecodingError) -> Command
    ) throws(StoreError) -> Command {
        do throws(DecodingError) {
            let start = Self.restoreTime(of: payload) == nil ? 0 : Self.dateBytes
            var reader = ByteReader(payload, in: start..<payload.count)
            guard let kind = Kind(rawValue: try reader.readU8()) else {
                throw DecodingError(offset: 0)
            }
            let command = try body(&reader, kind)
            guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
            return command
        } catch {
            throw Self.storeError(for: error, in: payload)
        }
    }

    private static func storeError(for error: DecodingError, in payload: [UInt8]) -> StoreError {
        if let kind = payload.first, Kind(rawValue: kind) == nil {
            return .newerFormat("a log entry of kind \(kind)")
        }
        return .corrupt("command at byte \(error.offset)")
    }

    init(_ payload: [UInt8]) throws(StoreError) {
        self = try Self.decodePayload(payload, Self.init(from:_:))
    }

    private init(from reader: inout ByteReader, _ kind: Kind) throws(DecodingError) {
        switch kind {
        case .write, .indexedWrite, .streamedWrite:
            self = .write(try WriteCommand.decode(from: &reader, kind))
        case .remoteBatch, .indexedRemoteBatch, .streamedRemoteBatch:
            self = .remoteBatch(try RemoteBatchCommand.decode(from: &reader, kind))
        case .cursorMoved: self = .cursorMoved(try OutboundCursor(from: &reader))
        case .tombstonesCollected:
            var keys: [ItemKey] = []
            for _ in 0..<(try reader.readCount()) { keys.append(try reader.readItemKey()) }
            self = .tombstonesCollected(keys)
        case .tombstonesKept: self = .tombstonesKept
        case .localLoss: self = .localLoss(try ConflictRecord(from: &reader))
        case .indexStarted:
            let id = TableID(try reader.readVarint())
            let definition = try IndexDefinition(from: &reader)
            self = .indexStarted(id, definition, isAdded: try reader.readBool())
        case .indexMoved:
            self = .indexMoved(TableID(try reader.readVarint()), upTo: try reader.readVarint())
        case .indexDropped: self = .indexDropped(TableID(try reader.readVarint()))
        case .indexBatch: self = .indexBatch(try IndexCommand(from: &reader))
        case .transaction: self = .transaction(try TransactionCommand(from: &reader))
        case .streamChanged: self = .streamChanged(try StreamCommand(from: &reader))
        case .readerMoved: self = .readerMoved(try StreamReaderCheckpoint(from: &reader))
        case .readerGone: self = .readerGone(try reader.readVarint())
        case .transfer: self = .transfer(try PartitionTransferCommand(from: &reader))
        case .inherited: self = .inherited(try CopyFromParentCommand(from: &reader))
        case .archive: self = .archive(try ArchiveCommand(from: &reader))
        case .sharedLog: self = .sharedLog(try SharedLogCommand(from: &reader))
        case .dated: throw DecodingError(offset: reader.offset - 1)
        }
    }
}

/// The change in a partition's counts, size and digest when one version replaces another.
struct PartitionStatsDelta: Equatable, Sendable {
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
        writer.writeSignedVarint(self.items)
        writer.writeSignedVarint(self.tombstones)
        writer.writeSignedVarint(self.size)
        writer.writeU64(self.hash)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.items = try reader.readSignedVarint()
        self.tombstones = try reader.readSignedVarint()
        self.size = try reader.readSignedVarint()
        self.hash = try reader.readU64()
    }
}

/// A write to one item that originated in this region.
struct WriteCommand: Equatable, Sendable {
    var key: ItemKey
    /// Whether to delete the key instead of storing the tombstone, which no other region needs.
    var isRemoval: Bool
    var deltas: PartitionStatsDelta
    /// The partition's running totals, this change included.
    var totals: LocalWriteTotals
    /// The proposal time on the reference clock, which precedes the commit by one in-region round
    /// trip.
    var committedAt: Instant
    var record: ItemRecord
    /// The data for index maintenance, if the partition has indexes.
    var index: IndexWriteInfo?
    /// The data for the stream record, if a shard is open.
    var stream: StreamWriteInfo?

    /// Returns the bytes that a change adds to the running totals.
    static func changeSize(key: ItemKey, record: ItemRecord) -> Int {
        key.bytes.count + record.bytes.count
    }

    var encoded: [UInt8] {
        let size =
            Self.changeSize(key: self.key, record: self.record) + (self.stream?.former?.size ?? 0)
        var writer = ByteWriter(reserving: 64 + size)
        writer.writeU8(self.kind.rawValue)
        writer.writeBool(self.isRemoval)
        self.totals.encode(into: &writer)
        writer.writeU64(self.committedAt.nanoseconds)
        self.deltas.encode(into: &writer)
        writer.writeSizedBytes(self.key.bytes)
        if let stream {
            writer.writeOptional(self.index) { $1.encode(into: &$0) }
            stream.encode(into: &writer)
        } else {
            self.index?.encode(into: &writer)
        }
        writer.writeRawBytes(self.record.bytes)
        return writer.bytes
    }

    private var kind: PartitionCommand.Kind {
        self.stream != nil ? .streamedWrite : self.index != nil ? .indexedWrite : .write
    }
}

extension WriteCommand {
    /// Decodes a command; a throwing initializer would copy its result, retaining every array.
    static func decode(from reader: inout ByteReader, _ kind: PartitionCommand.Kind)
        throws(DecodingError) -> WriteCommand
    {
        let isRemoval = try reader.readBool()
        let totals = try LocalWriteTotals(from: &reader)
        let committedAt = Instant(nanoseconds: try reader.readU64())
        let deltas = try PartitionStatsDelta(from: &reader)
        let key = try reader.readItemKey()
        let isStreamed = kind == .streamedWrite
        let isIndexed = isStreamed ? try reader.readBool() : kind == .indexedWrite
        let index = isIndexed ? try IndexWriteInfo(from: &reader) : nil
        let stream = isStreamed ? try StreamWriteInfo(from: &reader) : nil
        let record = try reader.readItemRecord(size: reader.remaining)
        return WriteCommand(
            key: key,
            isRemoval: isRemoval,
            deltas: deltas,
            totals: totals,
            committedAt: committedAt,
            record: record,
            index: index,
            stream: stream
        )
    }
}

/// A batch from another region after last-writer-wins conflict resolution.
struct RemoteBatchCommand: Equatable {
    struct WinningWrite: Equatable {
        var key: ItemKey
        var deltas: PartitionStatsDelta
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
    var winners: [WinningWrite]
    var conflicts: [ConflictRecord]
    /// The commit times of all changes, including losers, for measuring replication lag.
    var committedAt: [Instant]
    /// When the source sent the batch.
    var sentAt = Instant.zero
    /// One tag for each transactional change that the batch delivered or superseded.
    var transactions: [OriginTransactionInfo] = []

    /// The inbound cursor after this batch, or nil if the batch does not advance it.
    var cursor: InboundReplicationCursors.Entry? {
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
        let kind: PartitionCommand.Kind =
            isStreamed ? .streamedRemoteBatch : isIndexed ? .indexedRemoteBatch : .remoteBatch
        writer.writeU8(kind.rawValue)
        writer.writeU8(self.source.rank)
        writer.writeVarint(self.epoch)
        self.range.encode(into: &writer)
        writer.writeVarint(self.ordinal)
        writer.writeVarint(UInt64(self.winners.count))
        for winner in self.winners {
            writer.writeSizedBytes(winner.key.bytes)
            winner.deltas.encode(into: &writer)
            writer.writeSizedBytes(winner.record.bytes)
            if isIndexed || isStreamed {
                writer.writeOptional(winner.index) { $1.encode(into: &$0) }
            }
            if isStreamed { writer.writeOptional(winner.stream) { $1.encode(into: &$0) } }
        }
        writer.writeVarint(UInt64(self.conflicts.count))
        for conflict in self.conflicts { conflict.encode(into: &writer) }
        writer.writeVarint(UInt64(self.committedAt.count))
        for instant in self.committedAt { writer.writeU64(instant.nanoseconds) }
        writer.writeU64(self.sentAt.nanoseconds)
        writer.writeVarint(UInt64(self.transactions.count))
        for tag in self.transactions { tag.encode(into: &writer) }
        return writer.bytes
    }
}

extension RemoteBatchCommand {
    static func decode(from reader: inout ByteReader, _ kind: PartitionCommand.Kind)
        throws(DecodingError) -> RemoteBatchCommand
    {
        let source = RegionID(try reader.readU8())
        let epoch = try reader.readVarint()
        let range = try KeyRange(from: &reader)
        let ordinal = try reader.readVarint()
        var winners: [WinningWrite] = []
        let winnerCount = try reader.readCount()
        // A winner takes over 32 bytes, which bounds the memory that a corrupt count can claim.
        winners.reserveCapacity(min(winnerCount, reader.remaining / 32))
        for _ in 0..<winnerCount {
            let key = try reader.readItemKey()
            let deltas = try PartitionStatsDelta(from: &reader)
            let record = try reader.readItemRecord(size: try reader.readCount())
            let isIndexed = try kind != .remoteBatch ? reader.readBool() : false
            let index = isIndexed ? try IndexWriteInfo(from: &reader) : nil
            let isStreamed = try kind == .streamedRemoteBatch ? reader.readBool() : false
            let stream = isStreamed ? try StreamWriteInfo(from: &reader) : nil
            winners.append(
                WinningWrite(key: key, deltas: deltas, record: record, index: index, stream: stream)
            )
        }
        var conflicts: [ConflictRecord] = []
        for _ in 0..<(try reader.readCount()) {
            conflicts.append(try ConflictRecord(from: &reader))
        }
        var committedAt: [Instant] = []
        let changeCount = try reader.readCount()
        committedAt.reserveCapacity(min(changeCount, reader.remaining / 8))
        for _ in 0..<changeCount { committedAt.append(Instant(nanoseconds: try reader.readU64())) }
        let sentAt = Instant(nanoseconds: try reader.readU64())
        var transactions: [OriginTransactionInfo] = []
        for _ in 0..<(try reader.readCount()) {
            transactions.append(try OriginTransactionInfo(from: &reader))
        }
        return RemoteBatchCommand(
            source: source,
            epoch: epoch,
            range: range,
            ordinal: ordinal,
            winners: winners,
            conflicts: conflicts,
            committedAt: committedAt,
            sentAt: sentAt,
            transactions: transactions
        )
    }
}

extension ByteWriter {
    /// Writes a zigzag varint, which keeps small values of either sign short.
    mutating func writeSignedVarint(_ value: Int) {
        self.writeVarint(UInt64(bitPattern: Int64((value << 1) ^ (value >> 63))))
    }
}

extension ByteReader {
    mutating func readSignedVarint() throws(DecodingError) -> Int {
        let value = try self.readVarint()
        return Int(bitPattern: UInt(value >> 1)) ^ -Int(value & 1)
    }

    /// Reads a key that the leader already validated, checking only its minimum length.
    mutating func readItemKey() throws(DecodingError) -> ItemKey {
        let bytes = try self.readSizedBytes()
        guard bytes.count >= 10 else { throw DecodingError(offset: self.offset) }
        return ItemKey(trusted: bytes)
    }

    mutating func readItemRecord(size: Int) throws(DecodingError) -> ItemRecord {
        let bytes = try self.readRawBytes(size)
        do throws(StoreError) {
            return try ItemRecord(bytes)
        } catch {
            throw DecodingError(offset: self.offset)
        }
    }
}
