import Primitives

/// The OpenTelemetry protocol's traces in Protocol Buffers, which every collector takes.
///
/// Field numbers are those of `opentelemetry/proto/trace/v1/trace.proto` and `common.proto`.
public enum OTLP {
    /// A span as a member of `ScopeSpans`; `zero` is when the monotonic clock began.
    public static func encodeSpan(_ span: Span, end: UInt64, zero: UInt64) -> [UInt8] {
        var out = ByteWriter(reserving: 512)
        out.writeMessageField(2) { out in
            out.writeField(1, bytes: Self.encodeID(span.context.trace))
            out.writeField(2, bytes: Self.encodeID(span.context.span))
            if span.parent != 0 { out.writeField(4, bytes: Self.encodeID(span.parent)) }
            out.writeField(5, text: span.name)
            out.writeField(6, number: span.kind.rawValue)
            out.writeField(7, fixed: zero &+ span.start)
            out.writeField(8, fixed: zero &+ max(span.start, end))
            for attribute in span.attributes { out.writeField(9, attribute: attribute) }
            for event in span.events {
                out.writeMessageField(11) { out in
                    out.writeField(1, fixed: zero &+ event.at)
                    out.writeField(2, text: event.name)
                }
            }
            guard let failure = span.failure else { return }
            out.writeMessageField(15) { out in
                out.writeField(2, text: failure)
                out.writeField(3, number: Self.errorCode)
            }
        }
        return out.bytes
    }

    private static let errorCode: UInt64 = 2

    /// `ExportTraceServiceRequest`, with the members of one process.
    public static func encodeRequest(_ members: [UInt8], of resource: [Span.Attribute]) -> [UInt8] {
        var out = ByteWriter()
        out.writeMessageField(1) { out in
            out.writeMessageField(1) { out in
                for attribute in resource { out.writeField(1, attribute: attribute) }
            }
            out.writeMessageField(2) { out in
                out.writeMessageField(1) { $0.writeField(1, text: "atoll") }
                out.writeRawBytes(members)
            }
        }
        return out.bytes
    }

    /// How many spans an `ExportTraceServiceResponse` says were rejected.
    public static func rejectedCount(in response: [UInt8]) -> UInt64 {
        var reader = ByteReader(response)
        guard (try? reader.readU8()) == 0x0A, (try? reader.readCount()) != nil,
            (try? reader.readU8()) == 0x08
        else { return 0 }
        return (try? reader.readVarint()) ?? 0
    }

    private static func encodeID(_ id: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: id.bigEndian) { Array($0) }
    }
}

/// The wire format of Protocol Buffers: a field's number and type, then its value.
extension ByteWriter {
    fileprivate mutating func writeField(_ field: UInt64, number: UInt64) {
        self.writeVarint(field << 3)
        self.writeVarint(number)
    }

    fileprivate mutating func writeField(_ field: UInt64, fixed: UInt64) {
        self.writeVarint(field << 3 | 1)
        self.writeU64(fixed)
    }

    fileprivate mutating func writeField(_ field: UInt64, bytes: [UInt8]) {
        self.writeVarint(field << 3 | 2)
        self.writeSizedBytes(bytes)
    }

    fileprivate mutating func writeField(_ field: UInt64, text: String) {
        self.writeVarint(field << 3 | 2)
        self.writeString(text)
    }

    fileprivate mutating func writeMessageField(
        _ field: UInt64,
        _ write: (inout ByteWriter) -> Void
    ) {
        var inner = ByteWriter(reserving: 128)
        write(&inner)
        self.writeField(field, bytes: inner.bytes)
    }

    fileprivate mutating func writeField(_ field: UInt64, attribute: Span.Attribute) {
        self.writeMessageField(field) { out in
            out.writeField(1, text: attribute.key)
            out.writeMessageField(2) { out in
                switch attribute.value {
                case .text(let text): out.writeField(1, text: text)
                case .number(let number): out.writeField(3, number: number)
                case .texts(let texts):
                    out.writeMessageField(5) { out in
                        for text in texts {
                            out.writeMessageField(1) { $0.writeField(1, text: text) }
                        }
                    }
                }
            }
        }
    }
}
