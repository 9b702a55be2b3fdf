import CText
import Primitives

/// The way in which a message body is delimited (RFC 9112 §6.3).
enum BodyFraming: Equatable, Sendable {
    case length(Int)
    case chunked
    /// A response that ends when the connection does (``ResponseParser/finishAtEOF()``).
    case untilClose
}

/// A header line without its CR LF; an empty one ends the head.
struct HeaderLine {
    let range: Range<Int>
    /// The offset of the colon, if the line is already known to be valid.
    let colon: Int?

    @inline(__always)
    func split(_ bytes: [UInt8]) throws(HTTPError) -> (name: Range<Int>, value: Range<Int>) {
        guard let colon = self.colon else {
            return try HTTPSyntax.parseHeaderLine(bytes, in: self.range)
        }
        let value = HTTPSyntax.trimWhitespace(bytes, in: colon + 1..<self.range.upperBound)
        return (self.range.lowerBound..<colon, value)
    }
}

/// The framing and connection headers of a request or response.
struct MessageFraming: Sendable {
    private var headers = 0
    private(set) var contentLength: Int?
    private(set) var isChunked = false
    private var closes = false
    private var requestsKeepAlive = false

    /// Splits a header line into name and value, and records it if it affects framing.
    @inline(__always)
    mutating func readHeader(
        _ bytes: [UInt8],
        _ line: HeaderLine,
        limits: HTTPLimits
    ) throws(HTTPError) -> (name: Range<Int>, value: Range<Int>) {
        self.headers += 1
        guard self.headers <= limits.headersMax else { throw .headTooLarge }
        let (name, value) = try line.split(bytes)
        // The length of the name picks the few headers that it can be.
        switch name.count {
        case 10 where HTTPSyntax.equalsIgnoringCase(bytes, name, "connection"):
            HTTPSyntax.forEachListElement(bytes, in: value) { element in
                if HTTPSyntax.equalsIgnoringCase(bytes, element, "close") { self.closes = true }
                if HTTPSyntax.equalsIgnoringCase(bytes, element, "keep-alive") {
                    self.requestsKeepAlive = true
                }
            }
        case 14 where HTTPSyntax.equalsIgnoringCase(bytes, name, "content-length"):
            guard self.contentLength == nil, let length = HTTPSyntax.parseDecimal(bytes, in: value)
            else {
                throw .badContentLength
            }
            self.contentLength = length
        case 17 where HTTPSyntax.equalsIgnoringCase(bytes, name, "transfer-encoding"):
            guard !self.isChunked, HTTPSyntax.equalsIgnoringCase(bytes, value, "chunked") else {
                throw .badTransferEncoding
            }
            self.isChunked = true
        default: break
        }
        return (name, value)
    }

    /// Validates the framing headers and returns whether the connection may be reused.
    func keepsAlive(isHTTP10: Bool) throws(HTTPError) -> Bool {
        if self.isChunked {
            guard self.contentLength == nil else { throw .ambiguousLength }
            guard !isHTTP10 else { throw .badTransferEncoding }
        }
        return !self.closes && (!isHTTP10 || self.requestsKeepAlive)
    }
}

/// How far a message has been read.
enum HTTPParsePhase: Equatable, Sendable {
    case startLine
    case headers
    case body(BodyFraming)
    /// The message was handed out; its bytes are kept for it.
    case taken
}

/// The bytes that arrived on one connection, cut into lines and bodies; shared by the parsers of
/// both directions.
///
/// One array is reused for the life of a connection. A message starts at `start`; the few bytes
/// before it belong to messages that were already taken. A chunked body is moved together inside
/// the array, so that every body is one range of it. All work is proportional to the bytes that
/// arrived, however they are split.
struct HTTPMessageBuffer: Sendable {
    private(set) var bytes: [UInt8] = []
    /// Where the message that is being read starts.
    private(set) var start = 0
    /// The first byte that no finished line or body part covers.
    private(set) var cursor = 0
    /// The first byte that the search for a line's end has not seen.
    private var scanned = 0
    private var chunkState = ChunkState.size
    private(set) var body = 0..<0
    private var trailerBytes = 0
    private var trailers = 0
    let limits: HTTPLimits

    /// Room that a connection keeps between messages: thousands may be idle.
    private static let keptCapacity = 16 * 1024
    /// Bytes of taken messages or chunk framing that may lie in the array before it is compacted.
    private static let slackMax = 64 * 1024

    private enum ChunkState: Equatable, Sendable {
        case size
        case data(left: Int)
        case dataEnd
        case trailers
    }

    init(limits: HTTPLimits) { self.limits = limits }

    /// Bytes that no message has taken yet.
    var pending: Int { self.bytes.count - self.start }

    mutating func append(_ new: UnsafeRawBufferPointer) { self.bytes.append(contentsOf: new) }
    mutating func append(_ new: [UInt8]) { self.bytes.append(contentsOf: new) }

    /// Makes the byte at `cursor` the first of the next message; ranges of earlier ones end here.
    mutating func beginMessage() {
        self.discardConsumedBytes()
        self.start = self.cursor
        self.scanned = self.cursor
        self.chunkState = .size
        self.body = self.cursor..<self.cursor
        self.trailerBytes = 0
        self.trailers = 0
    }

    /// Frees the space of consumed messages.
    ///
    /// The remaining bytes move only if they are the smaller part, so each byte moves a bounded
    /// number of times.
    private mutating func discardConsumedBytes() {
        if self.cursor == self.bytes.count {
            self.bytes.removeAll(keepingCapacity: self.bytes.capacity <= Self.keptCapacity)
        } else if self.cursor > max(Self.slackMax, self.bytes.count / 2) {
            self.bytes.removeSubrange(0..<self.cursor)
        } else {
            return
        }
        self.cursor = 0
    }

    /// The next line without its CR LF, or nil until it is complete.
    ///
    /// `budget` bounds the bytes from `cursor` to the line's end.
    mutating func readLine(bytesMax: Int, orThrow excess: HTTPError) throws(HTTPError) -> Range<
        Int
    >? {
        let index = self.bytes.withUnsafeBytes {
            atoll_find($0.baseAddress, max(self.scanned, self.cursor), $0.count, 0x0A)
        }
        guard index - self.cursor < bytesMax else { throw excess }
        guard index < self.bytes.count else {
            self.scanned = index
            return nil
        }
        guard index > self.cursor, self.bytes[index - 1] == 0x0D else { throw .badLineEnding }
        defer {
            self.cursor = index + 1
            self.scanned = index + 1
        }
        return self.cursor..<index - 1
    }

    /// The next line of a message's head.
    mutating func readStartOrHeaderLine() throws(HTTPError) -> Range<Int>? {
        let used = self.cursor - self.start
        return try self.readLine(bytesMax: self.limits.headBytesMax - used, orThrow: .headTooLarge)
    }

    /// Returns the next header line, or nil until it is complete.
    @inline(__always)
    mutating func readHeaderLine() throws(HTTPError) -> HeaderLine? {
        // A line that arrives in pieces takes the general path, which scans no byte again.
        if self.scanned <= self.cursor,
            let line = self.bytes.withUnsafeBytes({ Self.scanCommonHeader($0, from: self.cursor) }),
            line.range.upperBound + 2 - self.start <= self.limits.headBytesMax
        {
            self.cursor = line.range.upperBound + 2
            self.scanned = self.cursor
            return line
        }
        return try self.readStartOrHeaderLine().map { HeaderLine(range: $0, colon: nil) }
    }

    /// Finds and validates a complete header line in one pass.
    ///
    /// Returns nil unless the name has only letters and hyphens and the value has no tab.
    @inline(__always)
    private static func scanCommonHeader(_ bytes: UnsafeRawBufferPointer, from start: Int)
        -> HeaderLine?
    {
        let colon = atoll_find_word_end(bytes.baseAddress, start, bytes.count)
        let end = atoll_find_control(bytes.baseAddress, colon, bytes.count)
        guard colon > start, end + 1 < bytes.count, bytes[colon] == UInt8(ascii: ":"),
            bytes[end] == 0x0D, bytes[end + 1] == 0x0A
        else { return nil }
        return HeaderLine(range: start..<end, colon: colon)
    }

    /// Whether the body is complete; call again when more bytes arrived.
    mutating func readBody(_ framing: BodyFraming) throws(HTTPError) -> Bool {
        switch framing {
        case .length(let length):
            guard self.bytes.count - self.cursor >= length else { return false }
            self.body = self.cursor..<self.cursor + length
            self.cursor += length
            return true
        case .untilClose:
            guard self.bytes.count - self.cursor <= self.limits.bodyBytesMax else {
                throw .bodyTooLarge
            }
            return false
        case .chunked:
            if self.body.isEmpty, self.chunkState == .size {
                self.body = self.cursor..<self.cursor
            }
            return try self.readChunks()
        }
    }

    // MARK: Chunks

    private mutating func readChunks() throws(HTTPError) -> Bool {
        while true {
            switch self.chunkState {
            case .size:
                guard
                    let line = try self.readLine(
                        bytesMax: self.limits.chunkLineBytesMax,
                        orThrow: .badChunk
                    )
                else { return false }
                let size = try self.parseChunkSize(line)
                self.chunkState = size == 0 ? .trailers : .data(left: size)
            case .data(let left):
                guard self.cursor < self.bytes.count else { return false }
                let count = min(left, self.bytes.count - self.cursor)
                self.appendChunkData(count)
                guard count == left else {
                    self.chunkState = .data(left: left - count)
                    return false
                }
                self.chunkState = .dataEnd
            case .dataEnd:
                guard let line = try self.readLine(bytesMax: 3, orThrow: .badChunk) else {
                    return false
                }
                guard line.isEmpty else { throw .badChunk }
                self.chunkState = .size
            case .trailers: return try self.readTrailers()
            }
        }
    }

    private func parseChunkSize(_ line: Range<Int>) throws(HTTPError) -> Int {
        var size = 0
        var index = line.lowerBound
        while index < line.upperBound, let digit = HexDigit.parse(self.bytes[index]) {
            guard index - line.lowerBound < 16, size <= self.limits.bodyBytesMax else {
                throw .bodyTooLarge
            }
            size = size * 16 + digit
            index += 1
        }
        guard index > line.lowerBound else { throw .badChunk }
        if index < line.upperBound {
            guard self.bytes[index] == UInt8(ascii: ";") else { throw .badChunk }
            for index in index..<line.upperBound
            where !HTTPSyntax.isFieldContent(self.bytes[index]) { throw .badChunk }
        }
        guard size <= self.limits.bodyBytesMax - self.body.count else { throw .bodyTooLarge }
        return size
    }

    /// Moves `count` bytes at the cursor to the end of the body that was taken so far.
    private mutating func appendChunkData(_ count: Int) {
        let target = self.body.upperBound
        let source = self.cursor
        if target != source {
            self.bytes.withUnsafeMutableBytes { bytes in
                let from = UnsafeRawBufferPointer(rebasing: bytes[source..<source + count])
                UnsafeMutableRawBufferPointer(rebasing: bytes[target..<target + count])
                    .copyMemory(from: from)
            }
        }
        self.body = self.body.lowerBound..<target + count
        self.cursor += count
        // Chunk framing must not pile up in the buffer.
        if self.cursor - self.body.upperBound > Self.slackMax {
            self.bytes.removeSubrange(self.body.upperBound..<self.cursor)
            self.cursor = self.body.upperBound
            self.scanned = self.cursor
        }
    }

    /// Checks and drops the header lines after a chunked body.
    private mutating func readTrailers() throws(HTTPError) -> Bool {
        while true {
            let before = self.cursor
            let budget = self.limits.headBytesMax - self.trailerBytes
            guard let line = try self.readLine(bytesMax: budget, orThrow: .headTooLarge) else {
                return false
            }
            if line.isEmpty { return true }
            self.trailerBytes += self.cursor - before
            self.trailers += 1
            guard self.trailers <= self.limits.headersMax else { throw .headTooLarge }
            _ = try HTTPSyntax.parseHeaderLine(self.bytes, in: line)
        }
    }
}
