import Primitives

/// Tells the gateway where a node forwarded a request, so that later ones go there directly.
///
/// A wrong hint costs one hop, because every node can forward every request.
public struct LeaderHint: Equatable, Sendable {
    public var table: [UInt8]
    /// The name of the table's partition key attribute.
    public var attribute: [UInt8]
    /// The hashes of the partition keys that ``node`` leads.
    public var tokens: ClosedRange<UInt64>
    public var node: String

    public init(table: [UInt8], attribute: [UInt8], tokens: ClosedRange<UInt64>, node: String) {
        (self.table, self.attribute, self.tokens, self.node) = (table, attribute, tokens, node)
    }

    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeSizedBytes(self.table)
        writer.writeSizedBytes(self.attribute)
        writer.writeU64(self.tokens.lowerBound)
        writer.writeU64(self.tokens.upperBound)
        writer.writeString(self.node)
        return writer.bytes
    }

    /// Returns nil for malformed bytes, and ignores fields that a later version appends.
    public init?(decoding bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let table = try? reader.readSizedBytes(),
            let attribute = try? reader.readSizedBytes(),
            let first = try? reader.readU64(), let last = try? reader.readU64(), first <= last,
            let node = try? reader.readString()
        else { return nil }
        self.init(table: table, attribute: attribute, tokens: first...last, node: node)
    }
}
