public import Primitives

/// A packed item: a map's content, `varint count, (varint name length, name, value)…`, in the
/// canonical form that ``PackedValue`` describes.
///
/// Requests, log entries, replication and storage all carry these bytes. Reading an attribute walks
/// over the others without decoding them.
public struct Item: Equatable, Sendable {
    public let bytes: [UInt8]

    /// An item without attributes.
    public init() { self.bytes = [0] }

    public init(_ map: AttributeMap) {
        var writer = PackedValueWriter()
        writer.beginItem()
        writer.append(entriesOf: map)
        do {
            self = try writer.endItem()
        } catch {
            preconditionFailure("a map cannot be packed: \(error)")
        }
    }

    /// Validates that untrusted bytes are exactly one canonical item.
    public init(validating bytes: [UInt8]) throws(DecodingError) {
        var validator = PackedValueValidator(bytes)
        try validator.validateEntries(depth: 0)
        try validator.expectEndOfInput()
        self.bytes = bytes
    }

    /// Takes bytes that an ``Item`` of this process or of a checksummed store once had.
    public init(trusted bytes: [UInt8]) { self.bytes = bytes }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        ByteComparison.compare(lhs.bytes, rhs.bytes) == .equal
    }

    public var count: Int {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: 0)
            return cursor.readVarint()
        }
    }

    public var isEmpty: Bool { self.bytes[0] == 0 }

    /// The attributes in the order of their names.
    public var entries: PackedMapEntries {
        let count = self.count
        return PackedMapEntries(self.bytes, at: Varint.encodedSize(of: count), count: count)
    }

    public subscript(name: [UInt8]) -> PackedValue? {
        guard case .found(_, let value) = self.findAttribute(name) else { return nil }
        return PackedValue(self.bytes, value)
    }

    public func unpacked() -> AttributeMap {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: 0)
            return cursor.unpackEntries()
        }
    }

    /// Whether the item exceeds DynamoDB's size limit.
    ///
    /// The packed form is at least half of the size that DynamoDB counts, so most items need no
    /// counting.
    public var isTooLarge: Bool {
        self.bytes.count > ItemLimits.itemBytesMax / 2 && self.size > ItemLimits.itemBytesMax
    }

    /// The item's size in bytes as DynamoDB counts it: names and values, see
    /// ``PackedValue/storedSize``; without the overhead per item that only billing adds.
    public var size: Int {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: 0)
            return cursor.measureEntriesSize(cursor.readVarint())
        }
    }

    /// The deepest nesting of lists and maps in any attribute.
    public var depth: Int { self.entries.reduce(0) { max($0, $1.value.depth) } }

    func findAttribute(_ name: [UInt8]) -> AttributeSearchResult {
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: 0)
            let count = cursor.readVarint()
            return name.withUnsafeBytes { cursor.findEntry($0, among: count) }
        }
    }
}
