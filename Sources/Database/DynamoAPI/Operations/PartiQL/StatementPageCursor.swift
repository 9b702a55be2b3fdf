public import DataModel
import Primitives

/// The position at which a paginated SELECT resumes, encoded in `NextToken`.
public struct StatementPageCursor: Equatable, Sendable {
    static let tokenLength = 1...32_768

    /// The fingerprint of the statement that issued the token.
    public var fingerprint: UInt64
    /// The index of the current read among the statement's keyed reads.
    public var branch: Int
    /// The previous page's last key, or nil at the start of a read.
    public var key: Item?

    public init(fingerprint: UInt64, branch: Int, key: Item?) {
        self.fingerprint = fingerprint
        self.branch = branch
        self.key = key
    }

    /// Hashes a statement and its parameters.
    static func statementHash(_ text: [UInt8], parameters: [AttributeValue]) -> UInt64 {
        var writer = ByteWriter(reserving: 512)
        writer.writeSizedBytes(text)
        for value in parameters { writer.writeSizedBytes(Item(["p": value]).bytes) }
        return XXHash64.hash(writer.bytes)
    }

    /// The Base64 token that clients receive.
    public var token: [UInt8] {
        var writer = ByteWriter(reserving: 128)
        writer.writeU64(self.fingerprint)
        writer.writeVarint(UInt64(self.branch))
        if let key { writer.writeSizedBytes(key.bytes) }
        return Base64.encoded(writer.bytes)
    }

    init(token: [UInt8]) throws(ServiceError) {
        let rejection = ServiceError.validation("Invalid NextToken")
        do {
            var reader = ByteReader(try token.withUnsafeBytes { try Base64.decode($0) })
            self.init(
                fingerprint: try reader.readU64(),
                branch: Int(clamping: try reader.readVarint()),
                key: nil
            )
            if !reader.isAtEnd { self.key = try Item(validating: try reader.readSizedBytes()) }
            guard reader.isAtEnd else { throw rejection }
        } catch {
            throw rejection
        }
    }
}
