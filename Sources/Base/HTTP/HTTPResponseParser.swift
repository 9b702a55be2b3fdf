/// A complete response, as ranges of the parser's ``ResponseParser/bytes``.
///
/// The ranges hold until the parser gets more bytes or is asked for the next response; empty when
/// absent.
public struct HTTPResponse: Equatable, Sendable {
    public var status = 0
    public var isHTTP10 = false
    /// Whether the connection may carry another request.
    public var keepsAlive = true
    /// From the status line to the empty line, which is included.
    public var head = 0..<0
    /// The status line without its CR LF.
    public var statusLine = 0..<0
    /// The header lines, each with its CR LF, without the empty line.
    public var headers = 0..<0
    /// Decoded when it was sent in chunks.
    public var body = 0..<0
    public var contentType = 0..<0
    public var requestID = 0..<0
    /// `x-atoll-stamp`.
    public var timestamp = 0..<0
    /// `x-atoll-write`.
    public var write = 0..<0
    /// `x-atoll-previous-stamp`.
    public var previousTimestamp = 0..<0
    /// `x-atoll-previous-write`.
    public var previousWrite = 0..<0
    /// `x-atoll-versions`: the same four, for each action of a transaction.
    public var versions = 0..<0
}

/// Reads the responses of one connection from bytes that arrive in any pieces; the client's side
/// of ``RequestParser``, and as strict.
public struct ResponseParser: Sendable {
    private var buffer: HTTPMessageBuffer
    private var phase = HTTPParsePhase.startLine
    private var head = ResponseHeadParser()
    private var failure: HTTPError?

    public init(limits: HTTPLimits = HTTPLimits()) {
        self.buffer = HTTPMessageBuffer(limits: limits)
    }

    public var bytes: [UInt8] { self.buffer.bytes }

    /// True between responses: a connection that closes now has lost nothing.
    public var isIdle: Bool {
        switch self.phase {
        case .taken: self.buffer.cursor == self.buffer.bytes.count
        case .startLine: self.buffer.pending == 0
        case .headers, .body: false
        }
    }

    public mutating func append(_ bytes: UnsafeRawBufferPointer) {
        self.discardResponse()
        self.buffer.append(bytes)
    }

    public mutating func append(_ bytes: [UInt8]) { bytes.withUnsafeBytes { self.append($0) } }

    /// Frees the last returned response, as appending more bytes also does.
    ///
    /// Call this before a connection goes idle, because a response can take 16 MB.
    public mutating func discardResponse() {
        guard self.phase == .taken else { return }
        self.buffer.beginMessage()
        self.head = ResponseHeadParser()
        self.phase = .startLine
    }

    /// Returns the next complete response, or nil if more bytes are needed.
    ///
    /// Interim (1xx) responses are skipped. Set `isHeadResponse` for a HEAD request, whose response
    /// has no body.
    public mutating func next(isHeadResponse: Bool = false) throws(HTTPError) -> HTTPResponse? {
        if let failure = self.failure { throw failure }
        do throws(HTTPError) {
            return try self.parseNextResponse(isHeadResponse: isHeadResponse)
        } catch {
            self.failure = error
            throw error
        }
    }

    /// Returns the response that the connection's close completes, if it had no declared length.
    public mutating func finishAtEOF() -> HTTPResponse? {
        guard self.failure == nil, self.phase == .body(.untilClose) else { return nil }
        self.phase = .body(.length(self.buffer.bytes.count - self.buffer.cursor))
        return try? self.next()
    }

    private mutating func parseNextResponse(isHeadResponse: Bool) throws(HTTPError) -> HTTPResponse?
    {
        while true {
            switch self.phase {
            case .taken: self.discardResponse()
            case .startLine:
                guard let line = try self.buffer.readStartOrHeaderLine() else { return nil }
                try self.head.readStatusLine(self.buffer.bytes, line)
                self.head.response.headers = self.buffer.cursor..<self.buffer.cursor
                self.phase = .headers
            case .headers:
                guard let line = try self.buffer.readHeaderLine() else { return nil }
                guard line.range.isEmpty else {
                    try self.head.readHeader(self.buffer.bytes, line, limits: self.buffer.limits)
                    continue
                }
                if self.head.response.status < 200 {
                    guard self.head.response.status != 101 else { throw .badStatusLine }
                    self.phase = .taken
                    continue
                }
                let framing = try self.head.finishHeaders(
                    end: self.buffer.cursor,
                    isHeadResponse: isHeadResponse,
                    limits: self.buffer.limits
                )
                self.phase = .body(framing)
            case .body(let framing):
                guard try self.buffer.readBody(framing) else { return nil }
                self.phase = .taken
                self.head.response.body = self.buffer.body
                return self.head.response
            }
        }
    }
}

/// Collects a response's head, line by line.
private struct ResponseHeadParser: Sendable {
    var response = HTTPResponse()
    private var framing = MessageFraming()

    /// `version SP status SP reason`; some servers leave out the last space with the reason.
    mutating func readStatusLine(_ bytes: [UInt8], _ line: Range<Int>) throws(HTTPError) {
        guard line.count >= 12, bytes[line.lowerBound + 8] == 0x20 else { throw .badStatusLine }
        self.response.isHTTP10 = try HTTPVersion.isHTTP10(
            bytes,
            line.lowerBound..<line.lowerBound + 8
        )
        let digits = line.lowerBound + 9..<line.lowerBound + 12
        guard let status = HTTPSyntax.parseDecimal(bytes, in: digits), status >= 100 else {
            throw .badStatusLine
        }
        for index in digits.upperBound..<line.upperBound
        where !HTTPSyntax.isFieldContent(bytes[index]) { throw .badStatusLine }
        if line.count > 12, bytes[line.lowerBound + 12] != 0x20 { throw .badStatusLine }
        self.response.status = status
        self.response.statusLine = line
        self.response.head = line
    }

    mutating func readHeader(
        _ bytes: [UInt8],
        _ line: HeaderLine,
        limits: HTTPLimits
    ) throws(HTTPError) {
        let (name, value) = try self.framing.readHeader(bytes, line, limits: limits)
        self.response.headers = self.response.headers.lowerBound..<line.range.upperBound + 2
        switch name.count {
        case 12 where HTTPSyntax.equalsIgnoringCase(bytes, name, "content-type"):
            self.response.contentType = value
        case 13 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-stamp"):
            self.response.timestamp = value
        case 13 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-write"):
            self.response.write = value
        case 22 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-previous-stamp"):
            self.response.previousTimestamp = value
        case 22 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-previous-write"):
            self.response.previousWrite = value
        case 16 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-versions"):
            self.response.versions = value
        case 16 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-amzn-requestid"):
            self.response.requestID = value
        default: break
        }
    }

    mutating func finishHeaders(
        end: Int,
        isHeadResponse: Bool,
        limits: HTTPLimits
    ) throws(HTTPError) -> BodyFraming {
        self.response.head = self.response.head.lowerBound..<end
        self.response.keepsAlive = try self.framing.keepsAlive(isHTTP10: self.response.isHTTP10)
        if isHeadResponse || self.response.status == 204 || self.response.status == 304 {
            return .length(0)
        }
        if self.framing.isChunked { return .chunked }
        guard let length = self.framing.contentLength else {
            self.response.keepsAlive = false
            return .untilClose
        }
        guard length <= limits.bodyBytesMax else { throw .bodyTooLarge }
        return .length(length)
    }
}
