import CText

/// Reads the requests of one connection from bytes that arrive in any pieces.
///
/// A pure state machine: `append` what arrived, then call ``next()`` until it returns nil. After an
/// error the connection must be closed: the parser repeats the error for ever.
///
/// Follows RFC 9112 on the strict side, see ``HTTPError``. Headers become ranges of one buffer, not
/// strings: a dictionary of strings costs 3 µs a request.
public struct RequestParser: Sendable {
    private var buffer: HTTPMessageBuffer
    private var phase = HTTPParsePhase.startLine
    private var head = RequestHeadParser()
    private var failure: HTTPError?
    private var owesContinue = false

    public init(limits: HTTPLimits = HTTPLimits()) {
        self.buffer = HTTPMessageBuffer(limits: limits)
    }

    /// The buffer that a request's ranges refer to.
    public var bytes: [UInt8] { self.buffer.bytes }

    /// Bytes that arrived and that no request has taken yet; hosts bound it by pausing reads.
    public var pendingBytes: Int {
        self.phase == .taken ? self.buffer.bytes.count - self.buffer.cursor : self.buffer.pending
    }

    public mutating func append(_ bytes: UnsafeRawBufferPointer) { self.buffer.append(bytes) }
    public mutating func append(_ bytes: [UInt8]) { self.buffer.append(bytes) }

    /// The next complete request, or nil when more bytes are needed.
    public mutating func next() throws(HTTPError) -> HTTPRequest? {
        if let failure = self.failure { throw failure }
        do throws(HTTPError) {
            return try self.parseNextRequest()
        } catch {
            self.failure = error
            throw error
        }
    }

    /// Returns true once if the client awaits `100 Continue`; call it after ``next()`` returns nil.
    public mutating func takePending100Continue() -> Bool {
        defer { self.owesContinue = false }
        return self.owesContinue
    }

    private mutating func parseNextRequest() throws(HTTPError) -> HTTPRequest? {
        while true {
            switch self.phase {
            case .taken:
                self.buffer.beginMessage()
                self.head = RequestHeadParser()
                self.phase = .startLine
            case .startLine:
                guard let line = try self.buffer.readStartOrHeaderLine() else { return nil }
                // RFC 9112 §2.2: an empty line before a request is skipped.
                if line.isEmpty { continue }
                try self.head.readRequestLine(self.buffer.bytes, line)
                self.head.request.headers = self.buffer.cursor..<self.buffer.cursor
                self.phase = .headers
            case .headers:
                guard let line = try self.buffer.readHeaderLine() else { return nil }
                guard line.range.isEmpty else {
                    try self.head.readHeader(self.buffer.bytes, line, limits: self.buffer.limits)
                    continue
                }
                let framing = try self.head.finishHeaders(
                    self.buffer.bytes,
                    end: self.buffer.cursor,
                    limits: self.buffer.limits
                )
                self.owesContinue = self.head.expectsContinue
                self.phase = .body(framing)
            case .body(let framing):
                guard try self.buffer.readBody(framing) else {
                    if self.buffer.bytes.count > self.head.request.head.upperBound {
                        self.owesContinue = false
                    }
                    return nil
                }
                self.owesContinue = false
                self.phase = .taken
                self.head.request.body = self.buffer.body
                return self.head.request
            }
        }
    }
}

/// Collects a request's head, line by line.
struct RequestHeadParser: Sendable {
    var request = HTTPRequest()
    private(set) var expectsContinue = false
    private var framing = MessageFraming()
    private var hosts = 0

    /// `method SP target SP version` with single spaces.
    mutating func readRequestLine(_ bytes: [UInt8], _ line: Range<Int>) throws(HTTPError) {
        var index = line.lowerBound
        while index < line.upperBound, HTTPSyntax.isToken(bytes[index]) { index += 1 }
        guard index > line.lowerBound, index < line.upperBound, bytes[index] == 0x20 else {
            throw .badRequestLine
        }
        self.request.method = Self.parseMethod(bytes, in: line.lowerBound..<index)
        let start = index + 1
        index = start
        var queryMark: Int?
        while index < line.upperBound, bytes[index] > 0x20, bytes[index] < 0x7F {
            if bytes[index] == UInt8(ascii: "?"), queryMark == nil { queryMark = index }
            index += 1
        }
        guard index > start, index < line.upperBound, bytes[index] == 0x20 else {
            throw .badRequestLine
        }
        self.request.target = start..<index
        self.request.path = start..<(queryMark ?? index)
        self.request.query = queryMark.map { $0 + 1..<index } ?? 0..<0
        self.request.isHTTP10 = try HTTPVersion.isHTTP10(bytes, index + 1..<line.upperBound)
        self.request.head = line.lowerBound..<line.upperBound
    }

    private static func parseMethod(_ bytes: [UInt8], in range: Range<Int>) -> HTTPMethod {
        // Methods are case-sensitive, and `equalsIgnoringCase` folds letters to lower case.
        for index in range where bytes[index] | 0x20 == bytes[index] { return .other }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "post") { return .post }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "get") { return .get }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "head") { return .head }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "put") { return .put }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "delete") { return .delete }
        if HTTPSyntax.equalsIgnoringCase(bytes, range, "options") { return .options }
        return .other
    }

    mutating func readHeader(
        _ bytes: [UInt8],
        _ line: HeaderLine,
        limits: HTTPLimits
    ) throws(HTTPError) {
        let (name, value) = try self.framing.readHeader(bytes, line, limits: limits)
        self.request.headers = self.request.headers.lowerBound..<line.range.upperBound + 2
        switch name.count {
        case 4 where HTTPSyntax.equalsIgnoringCase(bytes, name, "host"):
            self.hosts += 1
            self.request.host = value
            self.request.hasHost = true
        case 6 where HTTPSyntax.equalsIgnoringCase(bytes, name, "origin"):
            self.request.origin = value
        case 6 where HTTPSyntax.equalsIgnoringCase(bytes, name, "expect"):
            guard HTTPSyntax.equalsIgnoringCase(bytes, value, "100-continue") else {
                throw .unknownExpectation
            }
            self.expectsContinue = true
        case 3 where HTTPSyntax.equalsIgnoringCase(bytes, name, "via"):
            if bytes[value].elementsEqual(RequestSender.admittedVia.utf8) {
                self.request.isAdmitted = true
            }
        case 6 where HTTPSyntax.equalsIgnoringCase(bytes, name, "accept"):
            self.request.hasAccept = true
        case 12 where HTTPSyntax.equalsIgnoringCase(bytes, name, "content-type"):
            self.request.contentType = value
        case 12 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-amz-target"):
            self.request.operation = value
        case 13 where HTTPSyntax.equalsIgnoringCase(bytes, name, "authorization"):
            self.request.authorization = value
            self.readCredential(bytes, value)
        case 13 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-token"):
            self.request.token = value
        case 14 where HTTPSyntax.equalsIgnoringCase(bytes, name, "sec-fetch-site"):
            self.request.fetchSite = value
        case 14 where HTTPSyntax.equalsIgnoringCase(bytes, name, "sec-fetch-mode"):
            self.request.fetchMode = value
        case 15 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-control"):
            self.request.isControl = HTTPSyntax.equalsIgnoringCase(bytes, value, "1")
        case 15 where HTTPSyntax.equalsIgnoringCase(bytes, name, "x-atoll-history"):
            self.request.requestsVersions = HTTPSyntax.equalsIgnoringCase(bytes, value, "1")
        case 15 where HTTPSyntax.equalsIgnoringCase(bytes, name, "accept-encoding"):
            // `identity` is all that SDKs ask for, and as good as nothing.
            let isIdentity = HTTPSyntax.equalsIgnoringCase(bytes, value, "identity")
            self.request.acceptEncoding = isIdentity ? 0..<0 : value
            if !value.isEmpty { self.request.hasAcceptEncoding = true }
        case 16 where HTTPSyntax.equalsIgnoringCase(bytes, name, "content-encoding"):
            self.request.contentEncoding = value
        default: break
        }
    }

    /// Finds `Credential=KEY/date/region/service/aws4_request`; a key may hold slashes itself.
    private mutating func readCredential(_ bytes: [UInt8], _ value: Range<Int>) {
        let end = value.upperBound
        let label = bytes.withUnsafeBytes {
            atoll_find($0.baseAddress, value.lowerBound, end, UInt8(ascii: "="))
        }
        guard label < end, label - value.lowerBound >= 10,
            HTTPSyntax.equalsIgnoringCase(bytes, label - 10..<label, "credential")
        else { return }
        let start = label + 1
        var index = start
        // The last four slashes so far; what is before the first of them may hold slashes too.
        var slashes: (Int, Int, Int, Int) = (-1, -1, -1, -1)
        while true {
            index = bytes.withUnsafeBytes { atoll_find_scope_separator($0.baseAddress, index, end) }
            guard index < end, bytes[index] == UInt8(ascii: "/") else { break }
            slashes = (slashes.1, slashes.2, slashes.3, index)
            index += 1
        }
        guard slashes.0 >= 0 else { return }
        self.request.accessKey = start..<slashes.0
        self.request.credentialRegion = slashes.1 + 1..<slashes.2
    }

    /// Reads the credential of a presigned URL, in which slashes may be written as `%2F`.
    private mutating func readQueryCredential(_ bytes: [UInt8]) {
        let name = "X-Amz-Credential=".utf8
        let parameters = bytes[self.request.query].split(separator: UInt8(ascii: "&"))
        guard let value = parameters.first(where: { $0.starts(with: name) })?.dropFirst(name.count)
        else { return }
        var slashes: [Range<Int>] = []
        for index in value.indices {
            if value[index] == UInt8(ascii: "/") { slashes.append(index..<index + 1) }
            guard value[index] == UInt8(ascii: "%"), index + 2 < value.endIndex else { continue }
            let code = index + 1..<index + 3
            if HTTPSyntax.equalsIgnoringCase(bytes, code, "2f") {
                slashes.append(index..<code.upperBound)
            }
        }
        guard slashes.count >= 4 else { return }
        slashes.removeFirst(slashes.count - 4)
        self.request.accessKey = value.startIndex..<slashes[0].lowerBound
        self.request.credentialRegion = slashes[1].upperBound..<slashes[2].lowerBound
    }

    /// Validates the complete head; `end` is the offset after the empty line.
    mutating func finishHeaders(
        _ bytes: [UInt8],
        end: Int,
        limits: HTTPLimits
    ) throws(HTTPError) -> BodyFraming {
        self.request.head = self.request.head.lowerBound..<end
        if self.request.credentialRegion.isEmpty, !self.request.query.isEmpty {
            self.readQueryCredential(bytes)
        }
        // RFC 9112 §3.2: exactly one Host in HTTP/1.1.
        guard self.hosts == 1 || self.request.isHTTP10 && self.hosts == 0 else { throw .badHost }
        self.request.keepsAlive = try self.framing.keepsAlive(isHTTP10: self.request.isHTTP10)
        self.expectsContinue = self.expectsContinue && !self.request.isHTTP10
        guard !self.framing.isChunked else { return .chunked }
        let length = self.framing.contentLength ?? 0
        guard length <= limits.bodyBytesMax else { throw .bodyTooLarge }
        return .length(length)
    }
}

/// Parses the two supported HTTP versions.
enum HTTPVersion {
    static func isHTTP10(_ bytes: [UInt8], _ range: Range<Int>) throws(HTTPError) -> Bool {
        guard range.count == 8 else { throw .unsupportedVersion }
        let expected: StaticString = "HTTP/1."
        for index in 0..<7 where bytes[range.lowerBound + index] != expected.utf8Start[index] {
            throw .unsupportedVersion
        }
        switch bytes[range.lowerBound + 7] {
        case UInt8(ascii: "0"): return true
        case UInt8(ascii: "1"): return false
        default: throw .unsupportedVersion
        }
    }
}
