public import Primitives

/// The `Content-Type` of a response.
public enum ContentType: Equatable, Sendable {
    /// The response has no body.
    case none
    /// The type of DynamoDB's responses.
    case amazonJSON
    case json
    case text
    case html
    case css
    case javaScript
    /// Server-sent events.
    case events

    var value: StaticString {
        switch self {
        case .none: ""
        case .amazonJSON: "application/x-amz-json-1.0"
        case .json: "application/json"
        case .text: "text/plain; charset=utf-8"
        case .html: "text/html; charset=utf-8"
        case .css: "text/css; charset=utf-8"
        case .javaScript: "text/javascript; charset=utf-8"
        case .events: "text/event-stream"
        }
    }
}

/// The status and headers of a response.
public struct ResponseHead: Equatable, Sendable {
    public var status: Int
    public var contentType: ContentType
    /// False: `Connection: close`, and the host closes once the bytes are out.
    public var keepsAlive: Bool
    /// Whether to omit the body, for a HEAD request.
    public var isHead = false

    public init(status: Int, contentType: ContentType = .amazonJSON, keepsAlive: Bool = true) {
        self.status = status
        self.contentType = contentType
        self.keepsAlive = keepsAlive
    }
}

/// Appends responses to a connection's outbound bytes; allocates nothing of its own.
///
/// Every response carries a request id and the CRC-32 of its body, which SDKs compare.
public struct ResponseWriter: Sendable {
    private var random: SplitMix64
    /// The value of the `Date` header; empty until the host sets the time.
    private var date: [UInt8] = []
    private var second: UInt64 = 0

    /// Request ids are drawn from `seed`, which is the host's choice.
    public init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    /// Updates the `Date` header, which is reformatted at most once a second.
    public mutating func updateDateHeader(_ time: WallTime) {
        let second = time.nanoseconds / 1_000_000_000
        guard second != self.second else { return }
        self.second = second
        self.date = Array(TimestampFormat.formatHTTPDate(time).utf8)
    }

    /// Appends a complete response; `fields` holds extra header lines, each preceded by CR LF.
    public mutating func appendResponse(
        _ head: ResponseHead,
        body: [UInt8],
        fields: [UInt8] = [],
        to out: inout [UInt8]
    ) {
        withUnsafeTemporaryAllocation(byteCount: ResponseHeadBuffer.capacity, alignment: 1) {
            var text = ResponseHeadBuffer($0)
            text.append("HTTP/1.1 ")
            text.append(decimal: head.status.magnitude)
            text.append(" ")
            text.append(Self.reasonPhrase(for: head.status))
            text.append("\r\nServer: Atoll\r\nConnection: ")
            text.append(head.keepsAlive ? "keep-alive" : "close")
            text.append("\r\nx-amzn-RequestId: ")
            self.appendRequestID(to: &text)
            text.append("\r\nx-amz-crc32: ")
            text.append(decimal: UInt(CRC32.checksum(body)))
            if !fields.isEmpty {
                text.flush(to: &out)
                out.append(contentsOf: fields)
            }
            if head.contentType != .none {
                text.append("\r\nContent-Type: ")
                text.append(head.contentType.value)
            }
            if !self.date.isEmpty {
                text.append("\r\nDate: ")
                self.date.withUnsafeBytes { text.append(bytes: $0) }
            }
            text.append("\r\nContent-Length: ")
            text.append(decimal: UInt(body.count))
            text.append("\r\n\r\n")
            text.flush(to: &out)
        }
        if !head.isHead { body.withUnsafeBytes { out.append(contentsOf: $0) } }
    }

    /// Appends the head of a response whose body ends when the connection closes.
    public static func appendStreamingHead(_ type: ContentType, to out: inout [UInt8]) {
        self.appendLiteral("HTTP/1.1 200 OK\r\nServer: Atoll\r\nConnection: close\r\n", to: &out)
        self.appendLiteral("Cache-Control: no-store\r\nContent-Type: ", to: &out)
        self.appendLiteral(type.value, to: &out)
        self.appendLiteral("\r\n\r\n", to: &out)
    }

    /// Appends the interim response to `Expect: 100-continue`.
    public static func append100Continue(to out: inout [UInt8]) {
        self.appendLiteral("HTTP/1.1 100 Continue\r\n\r\n", to: &out)
    }

    /// Appends the response to a protocol error, after which the host closes the connection.
    public mutating func appendErrorResponse(_ error: HTTPError, to out: inout [UInt8]) {
        guard error != .bodyTooLarge else {
            let head = ResponseHead(status: error.status, contentType: .none, keepsAlive: false)
            return self.appendResponse(head, body: [], to: &out)
        }
        self.appendResponse(
            ResponseHead(status: error.status, contentType: .text, keepsAlive: false),
            body: Array("\(error)\n".utf8),
            to: &out
        )
    }

    /// Appends a 52-character request ID: 26 random base-32 digits and DynamoDB's fixed suffix.
    @inline(__always)
    private mutating func appendRequestID(to text: inout ResponseHeadBuffer) {
        let alphabet: StaticString = "0123456789ABCDEFGHIJKLMNOPQRSTUV"
        let id = text.extend(by: 26)
        for first in stride(from: 0, to: 26, by: 12) {
            var bits = self.random.next()
            for index in first..<min(first + 12, 26) {
                id[index] = alphabet.utf8Start[Int(bits & 31)]
                bits >>= 5
            }
        }
        text.append("VV4KQNSO5AEMVJF66Q9ASUAAJG")
    }

    private static func appendLiteral(_ text: StaticString, to out: inout [UInt8]) {
        out.append(
            contentsOf: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        )
    }

    private static func reasonPhrase(for status: Int) -> StaticString {
        switch status {
        case 200: "OK"
        case 204: "No Content"
        case 400: "Bad Request"
        case 401: "Unauthorized"
        case 403: "Forbidden"
        case 404: "Not Found"
        case 405: "Method Not Allowed"
        case 409: "Conflict"
        case 413: "Request Entity Too Large"
        case 415: "Unsupported Media Type"
        case 417: "Expectation Failed"
        case 421: "Misdirected Request"
        case 431: "Request Header Fields Too Large"
        case 500: "Internal Server Error"
        case 502: "Bad Gateway"
        case 503: "Service Unavailable"
        case 504: "Gateway Timeout"
        default: "Unknown"
        }
    }
}
