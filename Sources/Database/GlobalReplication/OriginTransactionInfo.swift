public import Primitives

/// The ID and write count of the transaction that produced a version.
///
/// The tag is replicated with the version. Other regions use it to detect when a transaction has
/// fully arrived, and the ledger to identify transactions torn by last-writer-wins.
public struct OriginTransactionInfo: Hashable, Sendable {
    public var id: TransactionID
    public var writes: UInt8

    public init(_ id: TransactionID, writes: UInt8) {
        self.id = id
        self.writes = writes
    }

    /// The bytes of one encoded tag.
    public static let encodedSize = 17

    public func encode(into writer: inout ByteWriter) {
        self.id.encode(into: &writer)
        writer.writeU8(self.writes)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.id = try TransactionID(from: &reader)
        self.writes = try reader.readU8()
    }
}
