public import Primitives

/// Associates a later message on the same stream with a trace.
///
/// Only hosts send and read it.
public struct PeerTraceContext: Equatable, Sendable {
    public enum Subject: Equatable, Sendable {
        /// The sender's request with this call ID.
        case call(UInt64)
        /// A change of a partition that `source` leads in another region.
        case change(source: NodeID, PartitionID, ordinal: UInt64, key: [UInt8])
    }

    public var trace: UInt128
    /// The sender's span.
    public var parent: UInt64
    public var subject: Subject

    public init(trace: UInt128, parent: UInt64, _ subject: Subject) {
        self.trace = trace
        self.parent = parent
        self.subject = subject
    }

    func encode(into writer: inout ByteWriter) {
        writer.u64(UInt64(self.trace >> 64))
        writer.u64(UInt64(truncatingIfNeeded: self.trace))
        writer.u64(self.parent)
        switch self.subject {
        case .call(let call):
            writer.u8(0)
            writer.varint(call)
        case .change(let source, let partition, let ordinal, let key):
            writer.u8(1)
            writer.u16(source.index)
            writer.partition(partition)
            writer.varint(ordinal)
            writer.block(key)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let high = try reader.u64()
        self.trace = UInt128(high) << 64 | UInt128(try reader.u64())
        self.parent = try reader.u64()
        switch try reader.u8() {
        case 0: self.subject = .call(try reader.varint())
        case 1:
            self.subject = .change(
                source: NodeID(try reader.u16()),
                try reader.partition(),
                ordinal: try reader.varint(),
                key: try reader.block()
            )
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }
}
