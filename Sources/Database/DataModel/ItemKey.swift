public import Primitives

/// The key under which a table stores an item.
///
/// ```
/// token u64 big-endian | partition key length u16 big-endian | partition key | sort key
/// ```
///
/// Strings and binaries stand as they are and numbers in their order-preserving form, so byte order
/// is token order and, within one partition key, DynamoDB's sort-key order. The token is the XXH64
/// of the partition key's bytes and decides which partition holds the item.
public struct ItemKey: Hashable, Comparable, Sendable {
    public let bytes: [UInt8]

    /// The size of the token and length that precede the partition key.
    public static let bytesMin = 10

    /// Takes bytes that an ``ItemKey`` of this process or of a checksummed store once had.
    public init(trusted bytes: [UInt8]) {
        precondition(bytes.count >= Self.bytesMin)
        self.bytes = bytes
    }

    /// Checks bytes that came from elsewhere: lengths, types and token.
    public init(validating bytes: [UInt8], _ schema: KeySchema) throws(DecodingError) {
        guard bytes.count > Self.bytesMin else { throw DecodingError(offset: bytes.count) }
        self.bytes = bytes
        let partition = self.partitionRange
        guard partition.upperBound <= bytes.count,
            partition.count <= ItemLimits.partitionKeyBytesMax,
            self.sortRange.count <= ItemLimits.sortKeyBytesMax,
            self.sortRange.isEmpty == (schema.sortKey == nil),
            Self.hashToken(of: bytes[partition]) == self.token,
            Self.isValidKeyValue(bytes[partition], as: schema.partitionKey.type)
        else { throw DecodingError(offset: Self.bytesMin) }
        if let sortKey = schema.sortKey {
            guard Self.isValidKeyValue(bytes[self.sortRange], as: sortKey.type) else {
                throw DecodingError(offset: partition.upperBound)
            }
        }
    }

    /// The key of a whole item, which has other attributes too.
    public init(_ schema: KeySchema, from item: Item) throws(KeyError) {
        let value = try Self.requireKeyValue(schema.partitionKey, in: item)
        let partition = try Self.validatedKeyBytes(value, schema.partitionKey, isSortKey: false)
        guard let sortKey = schema.sortKey else {
            self.bytes = Self.encodePartitionPrefix(partition, extraCapacity: 0)
            return
        }
        let sort = try Self.validatedKeyBytes(
            Self.requireKeyValue(sortKey, in: item),
            sortKey,
            isSortKey: true
        )
        var bytes = Self.encodePartitionPrefix(partition, extraCapacity: sort.count)
        sort.withUnsafeBytes { bytes.append(contentsOf: $0) }
        self.bytes = bytes
    }

    /// The key of which exactly the key attributes are given.
    public init(_ schema: KeySchema, keyAttributes item: Item) throws(KeyError) {
        try self.init(schema, from: item)
        if item.count > (schema.sortKey == nil ? 1 : 2) {
            for entry in item.entries where !schema.isKeyAttribute(entry.name) {
                throw .extraAttribute(entry.name)
            }
        }
    }

    /// The key of which exactly the key attributes are given.
    public init(_ schema: KeySchema, keyAttributes map: AttributeMap) throws(KeyError) {
        try self.init(schema, keyAttributes: Item(map))
    }

    public var token: HashToken {
        self.bytes.withUnsafeBytes { HashToken(bigEndian: $0.loadUnaligned(as: HashToken.self)) }
    }

    private var partitionRange: Range<Int> {
        let count = Int(self.bytes[8]) << 8 | Int(self.bytes[9])
        return Self.bytesMin..<Self.bytesMin + count
    }

    private var sortRange: Range<Int> { self.partitionRange.upperBound..<self.bytes.count }

    /// The bytes that all keys with this partition key begin with.
    public var partitionPrefix: [UInt8] {
        Array(self.bytes[0..<self.partitionRange.upperBound])
    }

    /// The sort key's bytes; none when the key has no sort key.
    public var sortKeyBytes: ArraySlice<UInt8> { self.bytes[self.sortRange] }

    /// The key's attributes.
    public func decodeAttributes(schema: KeySchema) -> AttributeMap {
        var map = AttributeMap()
        map[schema.partitionKey.name] = Self.decodeKeyValue(
            self.bytes[self.partitionRange],
            as: schema.partitionKey.type
        )
        if let sortKey = schema.sortKey {
            map[sortKey.name] = Self.decodeKeyValue(self.bytes[self.sortRange], as: sortKey.type)
        }
        return map
    }

    /// An item that consists of the key's attributes.
    public func keyOnlyItem(schema: KeySchema) -> Item {
        Item(self.decodeAttributes(schema: schema))
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        ByteComparison.isLess(lhs.bytes, rhs.bytes)
    }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        ByteComparison.compare(lhs.bytes, rhs.bytes) == .equal
    }

    public func hash(into hasher: inout Hasher) {
        self.bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    }

    // MARK: Parts

    /// The token of a partition key's bytes.
    public static func hashToken(of partitionKey: ArraySlice<UInt8>) -> HashToken {
        partitionKey.withUnsafeBytes { XXHash64.hash($0) }
    }

    /// Token, length and bytes of a partition key: what all its keys begin with.
    public static func partitionPrefix(
        _ schema: KeySchema,
        _ partition: PackedValue
    ) throws(KeyError) -> [UInt8] {
        let key = try self.validatedKeyBytes(partition, schema.partitionKey, isSortKey: false)
        return self.encodePartitionPrefix(key, extraCapacity: 32)
    }

    /// Returns the token, length and bytes of a partition key, with spare capacity for a sort key.
    private static func encodePartitionPrefix(_ key: ArraySlice<UInt8>, extraCapacity: Int)
        -> [UInt8]
    {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.bytesMin + key.count + extraCapacity)
        let header = (self.hashToken(of: key).bigEndian, UInt16(key.count).bigEndian)
        withUnsafeBytes(of: header) { bytes.append(contentsOf: $0) }
        key.withUnsafeBytes { bytes.append(contentsOf: $0) }
        return bytes
    }

    public static func partitionPrefix(
        _ schema: KeySchema,
        _ partition: AttributeValue
    ) throws(KeyError) -> [UInt8] {
        try self.partitionPrefix(schema, PackedValue(partition))
    }

    /// The bytes of a key attribute's value inside a storage key, once its type and length are
    /// checked.
    public static func validatedKeyBytes(
        _ value: PackedValue,
        _ attribute: KeyAttribute,
        isSortKey: Bool
    ) throws(KeyError) -> ArraySlice<UInt8> {
        guard value.type == attribute.type.attributeType else {
            throw .typeMismatch(attribute, actual: value.type)
        }
        let bytes = value.bytes[value.payload]
        guard !bytes.isEmpty else { throw .empty(attribute) }
        let limit =
            isSortKey ? ItemLimits.sortKeyBytesMax : ItemLimits.partitionKeyBytesMax
        guard bytes.count <= limit else {
            throw .tooLong(attribute, isSortKey: isSortKey, limit: limit)
        }
        return bytes
    }

    private static func requireKeyValue(
        _ attribute: KeyAttribute,
        in item: Item
    ) throws(KeyError) -> PackedValue {
        guard let value = item[attribute.name] else { throw .missing(attribute) }
        return value
    }

    static func decodeKeyValue(_ bytes: ArraySlice<UInt8>, as type: ScalarKeyType) -> AttributeValue
    {
        switch type {
        case .string: .string(Array(bytes))
        case .binary: .binary(Array(bytes))
        case .number: .number(bytes.withUnsafeBytes { DecimalNumber(trusted: $0) })
        }
    }

    static func isValidKeyValue(_ bytes: ArraySlice<UInt8>, as type: ScalarKeyType) -> Bool {
        switch type {
        case .string: !bytes.isEmpty && (try? UTF8Span(validating: bytes.span)) != nil
        case .binary: !bytes.isEmpty
        case .number: (try? DecimalNumber(packed: Array(bytes))) != nil
        }
    }
}
