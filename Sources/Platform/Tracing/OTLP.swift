import Primitives

/// The OpenTelemetry protocol's traces in Protocol Buffers, which every collector takes.
///
/// Field numbers are those of `opentelemetry/proto/trace/v1/trace.proto` and `common.proto`.
public enum OTLP {
    /// A span as a member of `ScopeSpans`; `zero` is when the monotonic clock began.
    public static func encodeSpan(_ span: Span, end: UInt64, zero: UInt64) -> [UInt8] {
        var out = ByteWriter(reserving: 512)
        out.message(2) { out in
            out.field(1, bytes: Self.bytes(span.context.trace))
            out.field(2, bytes: Self.bytes(span.context.span))
            if span.parent != 0 { out.field(4, bytes: Self.bytes(span.parent)) }
            out.field(5, text: span.name)
            out.field(6, number: span.kind.rawValue)
            out.field(7, fixed: zero &+ span.start)
            out.field(8, fixed: zero &+ max(span.start, end))
            for attribute in span.attributes { out.field(9, attribute) }
            for event in span.events {
                out.message(11) { out in
                    out.field(1, fixed: zero &+ event.at)
                    out.field(2, text: event.name)
                }
            }
            guard let failure = span.failure else { return }
            out.message(15) { out in
                out.field(2, text: failure)
                out.field(3, number: Self.errorCode)
            }
        }
        return out.bytes
    }

    private static let errorCode: UInt64 = 2

    /// `ExportTraceServiceRequest`, with the members of one process.
    public static func encodeRequest(_ members: [UInt8], of resource: [Span.Attribute]) -> [UInt8] {
        var out = ByteWriter()
        out.message(1) { out in
            out.message(1) { out in for attribute in resource { out.field(1, attribute) } }
            out.message(2) { out in
                out.message(1) { $0.field(1, text: "atoll") }
                out.raw(members)
            }
        }
        return out.bytes
    }

    /// How many spans an `ExportTraceServiceResponse` says were rejected.
    public static func rejectedCount(in response: [UInt8]) -> UInt64 {
        var reader = ByteReader(response)
        guard (try? reader.u8()) == 0x0A, (try? reader.count()) != nil, (try? reader.u8()) == 0x08
        else { return 0 }
        return (try? reader.varint()) ?? 0
    }

    private static func bytes(_ id: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: id.bigEndian) { Array($0) }
    }
}

/// The wire format of Protocol Buffers: a field's number and type, then its value.
extension ByteWriter {
    fileprivate mutating func field(_ field: UInt64, number: UInt64) {
        self.varint(field << 3)
        self.varint(number)
    }

    fileprivate mutating func field(_ field: UInt64, fixed: UInt64) {
        self.varint(field << 3 | 1)
        self.u64(fixed)
    }

    fileprivate mutating func field(_ field: UInt64, bytes: [UInt8]) {
        self.varint(field << 3 | 2)
        self.block(bytes)
    }

    fileprivate mutating func field(_ field: UInt64, text: String) {
        self.varint(field << 3 | 2)
        self.string(text)
    }

    fileprivate mutating func message(_ field: UInt64, _ write: (inout ByteWriter) -> Void) {
        var inner = ByteWriter(reserving: 128)
        write(&inner)
        self.field(field, bytes: inner.bytes)
    }

    fileprivate mutating func field(_ field: UInt64, _ attribute: Span.Attribute) {
        self.message(field) { out in
            out.field(1, text: attribute.key)
            out.message(2) { out in
                switch attribute.value {
                case .text(let text): out.field(1, text: text)
                case .number(let number): out.field(3, number: number)
                case .texts(let texts):
                    out.message(5) { out in
                        for text in texts { out.message(1) { $0.field(1, text: text) } }
                    }
                }
            }
        }
    }
}
