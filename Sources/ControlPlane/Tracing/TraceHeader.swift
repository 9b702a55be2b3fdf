/// The trace context in a request's headers.
public struct TraceHeader: Equatable, Sendable {
    public var parent: TraceContext
    /// The sender's sampling decision, if it made one.
    public var isSampled: Bool?

    public init(parent: TraceContext, isSampled: Bool?) {
        self.parent = parent
        self.isSampled = isSampled
    }

    /// `traceparent`, or else `X-Amzn-Trace-Id`, which AWS's SDKs are instrumented to send.
    ///
    /// `lines` are header lines; what is malformed counts as absent.
    public init?(among lines: ArraySlice<UInt8>) {
        let found =
            Self.parseTraceparent(among: lines)
            ?? Self.headerValue(of: "x-amzn-trace-id", in: lines).flatMap { Self(xRay: $0) }
        guard let found else { return nil }
        self = found
    }

    /// Parses the last `traceparent` header, because a gateway appends its own after the client's.
    public static func parseTraceparent(among lines: ArraySlice<UInt8>) -> TraceHeader? {
        self.headerValue(of: "traceparent", in: lines).flatMap { Self(traceparent: $0) }
    }

    /// W3C Trace Context §3.2: version, trace, parent and flags; later versions may add fields.
    private init?(traceparent text: ArraySlice<UInt8>) {
        let fields = text.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard fields.count >= 4, let version = Self.parseHex(fields[0], digits: 2), version != 0xFF,
            version > 0 || fields.count == 4,
            let trace = Self.parseHex(fields[1], digits: 32), trace != 0,
            let span = Self.parseHex(fields[2], digits: 16), span != 0,
            let flags = Self.parseHex(fields[3], digits: 2)
        else { return nil }
        self.init(parent: TraceContext(trace: trace, span: UInt64(span)), isSampled: flags & 1 == 1)
    }

    /// `Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1`.
    private init?(xRay text: ArraySlice<UInt8>) {
        let fields = text.split { $0 == UInt8(ascii: ";") || $0 == UInt8(ascii: " ") }
        func fieldValue(_ start: String) -> ArraySlice<UInt8>? {
            fields.first { $0.starts(with: start.utf8) }?.dropFirst(start.utf8.count)
        }
        guard let root = fieldValue("Root=1-")?.split(separator: UInt8(ascii: "-")),
            root.count == 2,
            let time = Self.parseHex(root[0], digits: 8),
            let rest = Self.parseHex(root[1], digits: 24),
            time | rest != 0
        else { return nil }
        let span = fieldValue("Parent=").flatMap { Self.parseHex($0, digits: 16) } ?? 0
        self.init(
            parent: TraceContext(trace: time << 96 | rest, span: UInt64(span)),
            isSampled: fieldValue("Sampled=").flatMap { Self.parseHex($0, digits: 1) }.map {
                $0 != 0
            }
        )
    }

    /// Parses exactly `digits` lowercase hexadecimal digits.
    private static func parseHex(_ text: ArraySlice<UInt8>, digits: Int) -> UInt128? {
        guard text.count == digits else { return nil }
        var value: UInt128 = 0
        for byte in text {
            switch byte {
            case 0x30...0x39: value = value << 4 | UInt128(byte - 0x30)
            case 0x61...0x66: value = value << 4 | UInt128(byte - 0x61 + 10)
            default: return nil
            }
        }
        return value
    }

    /// Returns the value of the last header with a name, which must be given in lowercase.
    private static func headerValue(of name: String, in lines: ArraySlice<UInt8>) -> ArraySlice<
        UInt8
    >? {
        let length = name.utf8.count
        let line = lines.split(separator: 0x0A).last { line in
            line.dropFirst(length).first == UInt8(ascii: ":")
                && line.prefix(length).elementsEqual(name.utf8) { $0 | 0x20 == $1 }
        }
        guard var value = line?.dropFirst(length + 1).drop(while: { $0 <= 0x20 }) else {
            return nil
        }
        while let last = value.last, last <= 0x20 { value.removeLast() }
        return value
    }
}
