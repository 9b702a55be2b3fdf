/// A protocol error, after which the connection closes because message boundaries are unreliable.
///
/// Anything that two parsers could read differently is rejected (RFC 9112 §2.2, §5, §6, §11.2), to
/// prevent request smuggling between the gateway and a node.
public enum HTTPError: Error, Equatable, Sendable {
    /// A line that does not end in CR LF, or a CR elsewhere.
    case badLineEnding
    case badRequestLine
    case badStatusLine
    /// Neither HTTP/1.0 nor HTTP/1.1.
    case unsupportedVersion
    /// A name that is no token, a blank before the colon, a folded line, a control byte.
    case badHeader
    /// Absent from HTTP/1.1, or sent twice.
    case badHost
    /// Not digits only, too large, or sent twice.
    case badContentLength
    /// Anything but one `chunked`, or sent with HTTP/1.0.
    case badTransferEncoding
    /// Both Content-Length and Transfer-Encoding.
    case ambiguousLength
    case badChunk
    /// Anything but `100-continue`.
    case unknownExpectation
    case headTooLarge
    case bodyTooLarge

    /// The status that a server responds with before it closes the connection.
    public var status: Int {
        switch self {
        case .headTooLarge: 431
        case .bodyTooLarge: 413
        case .unknownExpectation: 417
        case .badLineEnding, .badRequestLine, .badStatusLine, .unsupportedVersion, .badHeader,
            .badHost, .badContentLength, .badTransferEncoding, .ambiguousLength, .badChunk:
            400
        }
    }
}

/// Bounds of one HTTP message.
public struct HTTPLimits: Equatable, Sendable {
    /// Start line and headers, and again all trailers of a chunked body.
    public var headBytesMax = 16 * 1024
    public var headersMax = 100
    public var bodyBytesMax = 16 * 1024 * 1024
    /// One chunk's size line, with its extensions.
    public var chunkLineBytesMax = 256

    public init() {}
}
