/// A boundary between storage keys, which start with their token and sort bytewise.
///
/// Most boundaries precede a token's first key. One with a non-empty ``rest`` splits an item
/// collection.
public struct KeyBoundary: Hashable, Comparable, Sendable {
    public let token: HashToken
    /// The bytes that follow the token in the first key after the boundary.
    public let rest: [UInt8]

    /// Longer than any key of an item or of an index's entry.
    public static let restBytesMax = 16 << 10

    public init(_ token: HashToken, rest: [UInt8] = []) {
        self.token = token
        self.rest = rest
    }

    /// Just before a storage key, or before all that begin with these bytes.
    public init(key: [UInt8]) { self.init(Self.hashToken(of: key), rest: Array(key[8...])) }

    /// The lowest storage key after the boundary.
    public var bytes: [UInt8] { withUnsafeBytes(of: self.token.bigEndian, Array.init) + self.rest }

    /// Whether a storage key lies before it.
    public func isAfterKey(_ key: [UInt8]) -> Bool {
        let token = Self.hashToken(of: key)
        guard token == self.token else { return token < self.token }
        return key[8...].lexicographicallyPrecedes(self.rest)
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        lhs.token == rhs.token
            ? lhs.rest.lexicographicallyPrecedes(rhs.rest) : lhs.token < rhs.token
    }

    private static func hashToken(of key: [UInt8]) -> HashToken {
        precondition(key.count >= 8, "a key begins with its token")
        return key.withUnsafeBytes { HashToken(bigEndian: $0.loadUnaligned(as: HashToken.self)) }
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.token)
        writer.writeSizedBytes(self.rest)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(try reader.readU64(), rest: try reader.readSizedBytes())
        guard self.rest.count <= Self.restBytesMax else {
            throw DecodingError(offset: reader.offset)
        }
    }
}
