public import Primitives

/// Associates a later message on the same stream with a trace.
///
/// Only hosts send and read it.
public struct PeerTraceContext: Equatable, Sendable {
    public enum TracedOperation: Equatable, Sendable {
        /// The sender's request with this call ID.
        case call(UInt64)
        /// A change of a partition that `source` leads in another region.
        case change(source: NodeID, PartitionID, ordinal: UInt64, key: [UInt8])
    }

    public var trace: UInt128
    /// The sender's span.
    public var parent: UInt64
    public var subject: TracedOperation

    public init(trace: UInt128, parent: UInt64, _ subject: TracedOperation) {
        self.trace = trace
        self.parent = parent
        self.subject = subject
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeU64(UInt64(self.trace >> 64))
        writer.writeU64(UInt64(truncatingIfNeeded: self.trace))
        writer.writeU64(self.parent)
        switch self.subject {
        case .call(let call):
            writer.writeU8(0)
            writer.writeVarint(call)
        case .change(let source, let partition, let ordinal, let key):
            writer.writeU8(1)
            writer.writeU16(source.index)
            writer.writePartitionID(partition)
            writer.writeVarint(ordinal)
            writer.writeSizedBytes(key)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let high = try reader.readU64()
        self.trace = UInt128(high) << 64 | UInt128(try reader.readU64())
        self.parent = try reader.readU64()
        switch try reader.readU8() {
        case 0: self.subject = .call(try reader.readVarint())
        case 1:
            self.subject = .change(
                source: NodeID(try reader.readU16()),
                try reader.readPartitionID(),
                ordinal: try reader.readVarint(),
                key: try reader.readSizedBytes()
            )
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}
