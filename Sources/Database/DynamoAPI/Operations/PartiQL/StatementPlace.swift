public import DataModel
import Primitives

/// Where a SELECT goes on: what `NextToken` holds.
public struct StatementPlace: Equatable, Sendable {
    static let tokenLength = 1...32_768

    /// Of the statement that it belongs to.
    public var fingerprint: UInt64
    /// Among the statement's reads by key, in their order.
    public var branch: Int
    /// The last key of the page before; nil at a read's beginning.
    public var key: Item?

    public init(fingerprint: UInt64, branch: Int, key: Item?) {
        self.fingerprint = fingerprint
        self.branch = branch
        self.key = key
    }

    /// Tells a statement with its parameters from others.
    static func fingerprint(_ text: [UInt8], _ parameters: [AttributeValue]) -> UInt64 {
        var writer = ByteWriter(reserving: 512)
        writer.block(text)
        for value in parameters { writer.block(Item(["p": value]).bytes) }
        return XXHash64.hash(writer.bytes)
    }

    /// As clients get it: Base64.
    public var token: [UInt8] {
        var writer = ByteWriter(reserving: 128)
        writer.u64(self.fingerprint)
        writer.varint(UInt64(self.branch))
        if let key { writer.block(key.bytes) }
        return Base64.encoded(writer.bytes)
    }

    init(token: [UInt8]) throws(ServiceError) {
        let refusal = ServiceError.validation("Invalid NextToken")
        do {
            var reader = ByteReader(try token.withUnsafeBytes { try Base64.decode($0) })
            self.init(
                fingerprint: try reader.u64(),
                branch: Int(clamping: try reader.varint()),
                key: nil
            )
            if !reader.isAtEnd { self.key = try Item(validating: try reader.block()) }
            guard reader.isAtEnd else { throw refusal }
        } catch {
            throw refusal
        }
    }
}
