import DataModel
import DynamoAPI
import GlobalReplication
public import Primitives

/// A message between cache nodes, which is a heartbeat if it carries no change.
public struct CacheMessage: Equatable, Sendable {
    public enum Change: Equatable, Sendable {
        case store(CacheKey, CacheEntry)
        case drop([CacheKey])
        /// Drops one table's entries, or all entries if nil.
        case flush(String?)
    }

    /// A node's position in a primary's stream of changes.
    struct Position: Equatable {
        var term: UInt64 = 0
        var primary: Int?
        var sequence: UInt64 = 0
    }

    public var term: UInt64
    /// The primary, according to the sender.
    public var primary: Int?
    /// The number of changes that a sending primary has previously sent in its term.
    public var sequence: UInt64
    /// A new primary's position at takeover, included until it has sent a change.
    var origin: Position?
    public var change: Change?
}

/// The wire encoding, which is unversioned because all nodes run one binary and persist nothing.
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
        self.varint(entry.createdAt.nanoseconds)
        self.optional(entry.version) { writer, version in
            writer.optional(version.timestamp) {
                $0.u64($1.time)
                $0.u8($1.region.rank)
            }
            writer.optional(version.write) { $0.block($1) }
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
    /// Reads a varint that is small enough for later additions not to overflow.
    fileprivate mutating func boundedVarint(below bound: UInt64 = 1 << 62) throws(DecodingError) -> UInt64 {
        let number = try self.varint()
        guard number < bound else { throw DecodingError(offset: self.offset) }
        return number
    }

    fileprivate mutating func position() throws(DecodingError) -> CacheMessage.Position {
        CacheMessage.Position(
            term: try self.boundedVarint(),
            primary: try self.optionalVarint().map { Int(clamping: $0) },
            sequence: try self.boundedVarint()
        )
    }

    fileprivate mutating func key() throws(DecodingError) -> CacheKey {
        let table = try self.string()
        guard try self.bool() else { return CacheKey(table, key: try self.item()) }
        return CacheKey(table, isPage: true, try self.block())
    }

    fileprivate mutating func entry(of key: CacheKey) throws(DecodingError) -> CacheEntry {
        let createdAt = Instant(nanoseconds: try self.boundedVarint())
        var version: ItemVersionInfo?
        if try self.bool() {
            let timestamp =
                try self.bool() ? HybridTimestamp(time: try self.u64(), region: RegionID(try self.u8())) : nil
            version = ItemVersionInfo(timestamp: timestamp, write: try self.optionalBlock())
        }
        guard key.isPage else {
            return CacheEntry(
                .item(try self.bool() ? try self.item() : nil),
                version: version,
                createdAt: createdAt
            )
        }
        let items =
            try self.bool()
            ? try self.list { (reader) throws(DecodingError) in try reader.item() } : nil
        var page = PageResponse(
            items: items,
            count: try self.metric(),
            scannedCount: try self.metric()
        )
        page.consumed = ConsumedCapacity(table: key.table, halfUnits: try self.metric())
        page.lastEvaluatedKey = try self.bool() ? try self.item() : nil
        return CacheEntry(.page(page), createdAt: createdAt)
    }

    private mutating func metric() throws(DecodingError) -> Int {
        Int(try self.boundedVarint(below: 1 << 31))
    }

    private mutating func item() throws(DecodingError) -> Item {
        try Item(validating: self.block())
    }
}
