package import HTTP

/// Reads one direction of an HTTP/1 connection, and returns bodies in pieces as they arrive.
package struct MessageStream {
    package enum BodyPart {
        case data(ArraySlice<UInt8>)
        case end(trailers: [[UInt8]])

        package func append(to output: inout [UInt8], isChunked: Bool) {
            switch self {
            case .data(let bytes):
                if isChunked { output += "\(String(bytes.count, radix: 16))\r\n".utf8 }
                output += bytes
            case .end(let trailers):
                guard isChunked else { return }
                output += "0\r\n".utf8
                for line in trailers { output += line + "\r\n".utf8 }
            }
            if isChunked { output += "\r\n".utf8 }
        }
    }

    private enum Phase: Equatable {
        case head
        case length(left: Int)
        case untilClose
        case chunkSize
        case chunk(left: Int)
        case chunkEnd
        case trailers
    }

    /// The limit on a head, on trailers and on the size line of a chunk.
    static let headBytesMax = 64 << 10
    private static let headersMax = 500

    /// Whether the peer has closed the connection without an error.
    package var hasEnded = false
    private var bytes: [UInt8] = []
    private var cursor = 0
    /// The number of bytes after the cursor that are known to hold no line feed.
    private var scanned = 0
    private var phase = Phase.head { didSet { self.lineBytes = 0 } }
    /// The size of the lines that the current phase has read.
    private var lineBytes = 0
    private var head: MessageHead?
    private var headerLines: [[UInt8]] = []

    package var unreadBytes: Int { self.bytes.count - self.cursor }
    package var isInBody: Bool { self.phase != .head }
    /// Whether the head that was just read determines the length of its body.
    package var hasKnownLength: Bool { if case .length = self.phase { true } else { false } }

    package init() {}

    package mutating func append(_ new: UnsafeRawBufferPointer) {
        self.bytes.removeFirst(self.cursor)
        self.cursor = 0
        self.bytes.append(contentsOf: new)
    }

    // MARK: Heads

    package mutating func readRequestHead() throws(HTTPError) -> MessageHead? {
        guard let head = try self.readHead(MessageHead.init(requestLine:)) else { return nil }
        guard !head.isChunked || head.contentLength == nil else { throw .ambiguousLength }
        self.phase = head.isChunked ? .chunkSize : .length(left: head.contentLength ?? 0)
        return head
    }

    /// Returns the next head; another head follows an interim (1xx) one.
    package mutating func readResponseHead(isForHEAD: Bool) throws(HTTPError) -> MessageHead? {
        guard let head = try self.readHead(MessageHead.init(statusLine:)) else { return nil }
        if head.status < 200 {
            self.phase = .head
        } else if isForHEAD || head.status == 204 || head.status == 304 {
            self.phase = .length(left: 0)
        } else if head.isChunked {
            self.phase = .chunkSize
        } else {
            self.phase = head.contentLength.map { .length(left: $0) } ?? .untilClose
        }
        return head
    }

    private mutating func readHead(
        _ parseStartLine: ([UInt8]) throws(HTTPError) -> MessageHead
    ) throws(HTTPError) -> MessageHead? {
        while self.head == nil {
            // A TLS handshake starts with this byte, and may never send a line feed.
            if self.unreadBytes > 0, self.bytes[self.cursor] == 0x16 { throw .unsupportedVersion }
            guard let line = try self.readLine() else { return nil }
            if !line.isEmpty { self.head = try parseStartLine(line) }
        }
        guard let lines = try self.readHeaderLines() else { return nil }
        for line in lines { try self.head?.addHeader(line) }
        return self.head.take()
    }

    /// Returns the lines before the next empty one, with folded lines joined.
    private mutating func readHeaderLines() throws(HTTPError) -> [[UInt8]]? {
        while let line = try self.readLine() {
            guard let first = line.first else {
                defer { self.headerLines = [] }
                return self.headerLines
            }
            if HTTPSyntax.isBlank(first), let last = self.headerLines.indices.last {
                self.headerLines[last] += line
            } else {
                guard self.headerLines.count < Self.headersMax else { throw .headTooLarge }
                self.headerLines.append(line)
            }
        }
        return nil
    }

    private mutating func readLine() throws(HTTPError) -> [UInt8]? {
        let end = self.bytes[(self.cursor + self.scanned)...].firstIndex(of: 0x0A)
        self.scanned = (end ?? self.bytes.count) - self.cursor
        guard self.lineBytes + self.scanned < Self.headBytesMax else { throw .headTooLarge }
        guard let end else { return nil }
        let line = self.bytes[self.cursor..<end]
        self.lineBytes += line.count + 1
        (self.cursor, self.scanned) = (end + 1, 0)
        return Array(line.last == 0x0D ? line.dropLast() : line)
    }

    // MARK: Bodies

    /// Returns the next part of the body, or nil if it has ended or more bytes are needed.
    package mutating func readBody() throws(HTTPError) -> BodyPart? {
        while true {
            switch self.phase {
            case .head: return nil
            case .length(left: 0),
                .untilClose where self.hasEnded && self.unreadBytes == 0:
                self.phase = .head
                return .end(trailers: [])
            case .untilClose: return self.readData(max: .max)
            case .length(let left):
                self.phase = .length(left: max(0, left - self.unreadBytes))
                return self.readData(max: left)
            case .chunkSize:
                guard let line = try self.readLine() else { return nil }
                let size = try Self.parseChunkSize(line)
                self.phase = size == 0 ? .trailers : .chunk(left: size)
            case .chunk(let left):
                let rest = left - self.unreadBytes
                self.phase = rest > 0 ? .chunk(left: rest) : .chunkEnd
                return self.readData(max: left)
            case .chunkEnd:
                guard let line = try self.readLine() else { return nil }
                guard line.isEmpty else { throw .badChunk }
                self.phase = .chunkSize
            case .trailers:
                guard let lines = try self.readHeaderLines() else { return nil }
                for line in lines { _ = try HTTPSyntax.parseHeaderLine(line, in: line.indices) }
                self.phase = .head
                return .end(trailers: lines)
            }
        }
    }

    private mutating func readData(max: Int) -> BodyPart? {
        let data = self.bytes[self.cursor...].prefix(max)
        self.cursor += data.count
        return data.isEmpty ? nil : .data(data)
    }

    private static func parseChunkSize(_ line: [UInt8]) throws(HTTPError) -> Int {
        let digits = line.prefix { $0 != UInt8(ascii: ";") && !HTTPSyntax.isBlank($0) }
        let text = String(decoding: digits, as: UTF8.self)
        guard text.first?.isHexDigit == true, let size = Int(text, radix: 16) else {
            throw .badChunk
        }
        return size
    }
}
