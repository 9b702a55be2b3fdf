import DataModel
import DynamoAPI
import GlobalReplication
public import Primitives

/// What the nodes of a cache tell each other; without a change it is a heartbeat.
public struct CacheMessage: Equatable, Sendable {
    public enum Change: Equatable, Sendable {
        case store(CacheKey, CacheEntry)
        case drop([CacheKey])
        /// A table, or everything.
        case flush(String?)
    }

    /// How far a node has followed which primary.
    struct Position: Equatable {
        var term: UInt64 = 0
        var primary: Int?
        var sequence: UInt64 = 0
    }

    public var term: UInt64
    /// As the sender sees it.
    public var primary: Int?
    /// Of a primary: how many changes it has sent in its term before this message.
    public var sequence: UInt64
    /// Of a primary that has sent none yet: where it stood when it took over.
    var origin: Position?
    public var change: Change?
}

/// The nodes of a cache are one binary, and keep nothing: so these bytes have no format's number.
extension CacheMessage {
    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 256)
        writer.position(Position(term: self.term, primary: self.primary, sequence: self.sequence))
        writer.optional(self.origin) { $0.position($1) }
        switch self.change {
        case nil: writer.u8(0)
        case .store(let key, let entry):
            writer.u8(1)
            writer.key(key)
            writer.entry(entry)
        case .drop(let keys):
            writer.u8(2)
            writer.list(keys) { $0.key($1) }
        case .flush(let table):
            writer.u8(3)
            writer.optional(table) { $0.string($1) }
        }
        return writer.bytes
    }

    public init(decoding bytes: [UInt8], in range: Range<Int>) throws(DecodingError) {
        var reader = ByteReader(bytes, in: range)
        let position = try reader.position()
        self.term = position.term
        self.primary = position.primary
        self.sequence = position.sequence
        self.origin = try reader.bool() ? try reader.position() : nil
        switch try reader.u8() {
        case 0: self.change = nil
        case 1:
            let key = try reader.key()
            self.change = .store(key, try reader.entry(of: key))
        case 2:
            self.change = .drop(
                try reader.list { (reader) throws(DecodingError) in try reader.key() }
            )
        case 3: self.change = .flush(try reader.bool() ? try reader.string() : nil)
        default: throw DecodingError(offset: reader.offset)
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }
}

extension ByteWriter {
    fileprivate mutating func position(_ position: CacheMessage.Position) {
        self.varint(position.term)
        self.optional(position.primary) { $0.varint(UInt64($1)) }
        self.varint(position.sequence)
    }

    fileprivate mutating func key(_ key: CacheKey) {
        self.string(key.table)
        self.bool(key.isPage)
        self.block(key.bytes)
    }

    fileprivate mutating func entry(_ entry: CacheEntry) {
        self.varint(entry.born.nanoseconds)
        self.optional(entry.note) { writer, note in
            writer.optional(note.stamp) {
                $0.u64($1.time)
                $0.u8($1.region.rank)
            }
            writer.optional(note.write) { $0.block($1) }
        }
        switch entry.content {
        case .item(let item): self.optional(item) { $0.block($1.bytes) }
        case .page(let page):
            self.optional(page.items) { $0.list($1) { $0.block($1.bytes) } }
            for number in [page.count, page.scannedCount, entry.halfUnits] {
                self.varint(UInt64(number))
            }
            self.optional(page.lastEvaluatedKey) { $0.block($1.bytes) }
        }
    }
}

extension ByteReader {
    /// A number to which others can be added.
    fileprivate mutating func small(below bound: UInt64 = 1 << 62) throws(DecodingError) -> UInt64 {
        let number = try self.varint()
        guard number < bound else { throw DecodingError(offset: self.offset) }
        return number
    }

    fileprivate mutating func position() throws(DecodingError) -> CacheMessage.Position {
        CacheMessage.Position(
            term: try self.small(),
            primary: try self.optionalVarint().map { Int(clamping: $0) },
            sequence: try self.small()
        )
    }

    fileprivate mutating func key() throws(DecodingError) -> CacheKey {
        let table = try self.string()
        guard try self.bool() else { return CacheKey(table, key: try self.item()) }
        return CacheKey(table, isPage: true, try self.block())
    }

    fileprivate mutating func entry(of key: CacheKey) throws(DecodingError) -> CacheEntry {
        let born = Instant(nanoseconds: try self.small())
        var note: VersionNote?
        if try self.bool() {
            let stamp =
                try self.bool() ? Stamp(time: try self.u64(), region: RegionID(try self.u8())) : nil
            note = VersionNote(stamp: stamp, write: try self.optionalBlock())
        }
        guard key.isPage else {
            return CacheEntry(
                .item(try self.bool() ? try self.item() : nil),
                note: note,
                born: born
            )
        }
        let items =
            try self.bool()
            ? try self.list { (reader) throws(DecodingError) in try reader.item() } : nil
        var page = PageResponse(
            items: items,
            count: try self.figure(),
            scannedCount: try self.figure()
        )
        page.consumed = ConsumedCapacity(table: key.table, halfUnits: try self.figure())
        page.lastEvaluatedKey = try self.bool() ? try self.item() : nil
        return CacheEntry(.page(page), born: born)
    }

    private mutating func figure() throws(DecodingError) -> Int {
        Int(try self.small(below: 1 << 31))
    }

    private mutating func item() throws(DecodingError) -> Item {
        try Item(validating: self.block())
    }
}
