import DataModel
import GlobalReplication
import Primitives

/// What an entry of a partition's log does.
///
/// Leaders decide, commands only say what to store: a follower applies them without a read. That is
/// why they carry differences of counts and sums, which only a leader that saw the replaced version
/// can know.
enum Command: Equatable {
    case write(WriteCommand)
    case remoteBatch(RemoteCommand)
    case cursorMoved(OutboundCursor)
    case tombstonesCollected([ItemKey])
    /// Deletions leave tombstones from here on: another region is about to be given the items.
    case tombstonesKept
    /// A local write that was acknowledged and lost against the stored stamp.
    case localLoss(ConflictRecord)
    /// The partition keeps up a global index from here on; one that was added to its table is
    /// backfilled, if only to say that nothing was there.
    case indexStarted(TableID, IndexDefinition, isAdded: Bool)
    /// An index has all changes up to a log entry; only known once it is backfilled.
    case indexMoved(TableID, upTo: UInt64)
    case indexDropped(TableID)
    /// In a partition of an index: changes of a partition of its table.
    case indexBatch(IndexCommand)
    case transaction(TransactionCommand)
    /// Shards of the partition's streams begin, end or are forgotten.
    case streamChanged(StreamCommand)
    /// A reader of the partition's streams is done with more of them.
    case readerMoved(ReaderPlace)
    case readerGone(UInt64)
    /// In a parent that is split or merged.
    case handover(HandoverCommand)
    /// In an heir: records of a parent.
    case inherited(InheritCommand)
    case archive(ArchiveCommand)
    case sharedLog(SharedLogCommand)

    enum Kind: UInt8 {
        case write = 1
        case remoteBatch = 2
        case cursorMoved = 3
        case tombstonesCollected = 4
        case localLoss = 5
        /// As ``write`` and ``remoteBatch``, with what indexes need.
        case indexedWrite = 6
        case indexedRemoteBatch = 7
        case indexStarted = 8
        case indexMoved = 9
        case indexDropped = 10
        case indexBatch = 11
        case tombstonesKept = 12
        case transaction = 13
        /// As ``write`` and ``remoteBatch``, with what streams tell, and perhaps what indexes need.
        case streamedWrite = 14
        case streamedRemoteBatch = 15
        case streamChanged = 16
        case readerMoved = 17
        case readerGone = 18
        case handover = 19
        case inherited = 20
        /// Since format 14.
        case archive = 21
        /// A moment, and then the payload of a command that changes items.
        case dated = 22
        /// Since format 15.
        case sharedLog = 23
    }

    private static let dateBytes = 9

    /// The payload as an archived partition has it.
    static func dated(_ payload: [UInt8], _ moment: WallTime) -> [UInt8] {
        self.payload(.dated, reserving: Self.dateBytes + payload.count) { writer in
            writer.u64(moment.nanoseconds)
            writer.raw(payload)
        }
    }

    static func moment(of payload: [UInt8]) -> WallTime? {
        guard payload.count > Self.dateBytes, payload[0] == Kind.dated.rawValue else { return nil }
        let time = payload.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 1, as: UInt64.self) }
        return WallTime(nanoseconds: UInt64(littleEndian: time))
    }

    /// That of a payload's command, whether it is dated or not.
    static func kind(of payload: [UInt8]) -> Kind? {
        let isDated = payload.count > Self.dateBytes && payload[0] == Kind.dated.rawValue
        return (isDated ? payload[Self.dateBytes] : payload.first).flatMap(Kind.init(rawValue:))
    }

    /// Whether a payload changes items, without reading it.
    static func changesItems(_ payload: [UInt8]) -> Bool {
        switch self.kind(of: payload) {
        case .write, .remoteBatch, .indexedWrite, .indexedRemoteBatch, .streamedWrite,
            .streamedRemoteBatch, .transaction:
            true
        default: false
        }
    }

    /// Whether a payload is about streams and who reads them, without reading it.
    static func isOfStreams(_ payload: [UInt8]) -> Bool {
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
        case .readerMoved(let place): Self.payload(.readerMoved, place.encode)
        case .readerGone(let reader): Self.payload(.readerGone) { $0.varint(reader) }
        case .handover(let command): Self.payload(.handover, command.encode)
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
            let start = Self.moment(of: payload) == nil ? 0 : Self.dateBytes
            var reader = ByteReader(payload, in: start..<payload.count)
            guard let kind = Kind(rawValue: try reader.u8()) else {
                throw DecodingError(offset: 0)
            }
            switch kind {
            case .write, .indexedWrite, .streamedWrite:
                self = .write(try WriteCommand(from: &reader, kind))
            case .remoteBatch, .indexedRemoteBatch, .streamedRemoteBatch:
                self = .remoteBatch(try RemoteCommand(from: &reader, kind))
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
            case .readerMoved: self = .readerMoved(try ReaderPlace(from: &reader))
            case .readerGone: self = .readerGone(try reader.varint())
            case .handover: self = .handover(try HandoverCommand(from: &reader))
            case .inherited: self = .inherited(try InheritCommand(from: &reader))
            case .archive: self = .archive(try ArchiveCommand(from: &reader))
            case .sharedLog: self = .sharedLog(try SharedLogCommand(from: &reader))
            case .dated: throw DecodingError(offset: start)
            }
            guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
        } catch {
            if let kind = payload.first, Kind(rawValue: kind) == nil {
                throw .later("a log entry of kind \(kind)")
            }
            throw .corrupt("command at byte \(error.offset)")
        }
    }
}

/// What replacing one version by another changes in a partition's counts and sums.
struct Deltas: Equatable, Sendable {
    var items: Int = 0
    var tombstones: Int = 0
    var size: Int = 0
    var hash: UInt64 = 0

    /// From the version before, if any, to the one after; nil after means nothing is left.
    init(from old: ItemRecord?, to new: ItemRecord?) {
        if let old { self.count(old, -1) }
        if let new { self.count(new, 1) }
        self.hash = (new?.hash ?? 0) &- (old?.hash ?? 0)
    }

    private mutating func count(_ record: ItemRecord, _ sign: Int) {
        if record.isTombstone {
            self.tombstones += sign
        } else {
            self.items += sign
            self.size += sign * record.size
        }
    }

    func encode(into writer: inout ByteWriter) {
        writer.signed(self.items)
        writer.signed(self.tombstones)
        writer.signed(self.size)
        writer.u64(self.hash)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.items = try reader.signed()
        self.tombstones = try reader.signed()
        self.size = try reader.signed()
        self.hash = try reader.u64()
    }
}

/// A local-origin change of one item.
struct WriteCommand: Equatable, Sendable {
    var key: ItemKey
    /// The record is a tombstone that nobody needs: the item is removed without a trace.
    var isRemoval: Bool
    var deltas: Deltas
    /// The partition's running totals, this change included.
    var totals: ChangeTotals
    /// When the leader proposed it, on the reference clock: commit time but for the round trip
    /// inside the region.
    var committedAt: Instant
    var record: ItemRecord
    /// Present in partitions with indexes.
    var index: IndexPart?
    /// Present while a stream shows the partition's changes.
    var stream: StreamPart?

    /// What the change counts in the totals.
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
        self.deltas = try Deltas(from: &reader)
        self.key = try reader.itemKey()
        let isStreamed = kind == .streamedWrite
        let isIndexed = isStreamed ? try reader.bool() : kind == .indexedWrite
        self.index = isIndexed ? try IndexPart(from: &reader) : nil
        self.stream = isStreamed ? try StreamPart(from: &reader) : nil
        self.record = try reader.record(try reader.raw(reader.remaining))
    }
}

/// What a batch of another region's changes left after last-writer-wins.
struct RemoteCommand: Equatable {
    struct Winner: Equatable {
        var key: ItemKey
        var deltas: Deltas
        var record: ItemRecord
        /// Present in partitions with indexes.
        var index: IndexPart?
        /// Present while a stream shows the partition's changes.
        var stream: StreamPart?
    }

    var source: RegionID
    var epoch: UInt64
    /// The keys of the source partition.
    var range = KeyRange.whole
    /// With this batch all the source's changes up to here are in; zero moves no cursor.
    var ordinal: UInt64
    var winners: [Winner]
    var conflicts: [ConflictRecord]
    /// The commit times of all changes that the batch brought, losers included; for lag.
    var committedAt: [Instant]
    /// When the source sent the batch.
    var sentAt = Instant.zero
    /// Transactions of which a change came in, or a newer one of the same item; each as often.
    var transactions: [TransactionTag] = []

    /// How far the source's stream is in with it.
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
        for place in self.winners.indices {
            size += 48 + self.winners[place].key.bytes.count
            size += self.winners[place].record.bytes.count
            if self.winners[place].index != nil { isIndexed = true }
            guard let stream = self.winners[place].stream else { continue }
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

extension RemoteCommand {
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
            let deltas = try Deltas(from: &reader)
            let record = try reader.record(try reader.block())
            let isIndexed = try kind != .remoteBatch ? reader.bool() : false
            let index = isIndexed ? try IndexPart(from: &reader) : nil
            let isStreamed = try kind == .streamedRemoteBatch ? reader.bool() : false
            let stream = isStreamed ? try StreamPart(from: &reader) : nil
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
    /// Zigzag: small numbers of either sign are short.
    mutating func signed(_ value: Int) {
        self.varint(UInt64(bitPattern: Int64((value << 1) ^ (value >> 63))))
    }
}

extension ByteReader {
    mutating func signed() throws(DecodingError) -> Int {
        let value = try self.varint()
        return Int(bitPattern: UInt(value >> 1)) ^ -Int(value & 1)
    }

    /// A key that a leader wrote: only its shortest length is checked.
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
