public import Primitives

/// What a version tells of the transaction that made it: which, and how many items that wrote.
///
/// It travels with the version, so that another region can tell when it has all of a transaction,
/// and the ledger which of them last-writer-wins tore apart.
public struct TransactionTag: Hashable, Sendable {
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
        writer.u8(self.writes)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.id = try TransactionID(from: &reader)
        self.writes = try reader.u8()
    }
}
