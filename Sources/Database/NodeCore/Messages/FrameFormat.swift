public import Primitives

/// The framing of messages on a connection between two nodes.
///
/// A connection starts with a hello: magic u32, cluster key u64, sender u16, and the sender's
/// ``FormatVersionInfo`` as three u16. Frames follow: length u32, send time u64 (the machine's
/// monotonic clock), and the message. The accepting node responds with its own formats and sends
/// nothing else. The handshake is the same in all versions, because nodes use it to learn each
/// other's formats.
public enum FrameFormat {
    /// The first four bytes of a stream: "ATL2".
    public static let magic: UInt32 = 0x324C_5441
    public static let helloSize = 14 + Self.responseSize
    public static let responseSize = 6
    public static let headerSize = 12
    /// The largest frame: a batch of items, or a chunk of a snapshot.
    public static let frameMax = 64 << 20

    /// The first bytes of every stream that `sender` dials.
    public static func encodeHello(
        from sender: NodeID,
        clusterKey: UInt64,
        formats: FormatVersions = .own
    )
        -> [UInt8]
    {
        var writer = ByteWriter(reserving: self.helloSize)
        writer.writeU32(self.magic)
        writer.writeU64(clusterKey)
        writer.writeU16(sender.index)
        return writer.bytes + self.encodeHelloResponse(formats)
    }

    public static func encodeHelloResponse(_ formats: FormatVersions) -> [UInt8] {
        var writer = ByteWriter(reserving: self.responseSize)
        for format in [formats.oldest, formats.written, formats.newest] { writer.writeU16(format) }
        return writer.bytes
    }

    /// Decodes a handshake response, or returns nil if it is incomplete.
    public static func decodeHelloResponse(_ bytes: [UInt8]) -> FormatVersions? {
        var reader = ByteReader(bytes)
        return try? FormatVersions(
            oldest: reader.readU16(),
            written: reader.readU16(),
            newest: reader.readU16()
        )
    }

    public static func appendFrame(_ message: Message, sentAt: Instant, to out: inout [UInt8]) {
        let start = out.count
        var writer = ByteWriter()
        swap(&writer.bytes, &out)
        writer.writeU32(0)
        writer.writeU64(sentAt.nanoseconds)
        message.encode(into: &writer)
        let length = UInt32(writer.bytes.count - start - 4)
        writer.bytes.withUnsafeMutableBytes {
            $0.storeBytes(of: length.littleEndian, toByteOffset: start, as: UInt32.self)
        }
        swap(&writer.bytes, &out)
    }
}

/// Why a stream cannot be read further.
public enum FrameError: Error, Equatable, Sendable {
    case foreign
    case badLength(Int)
}

/// A frame whose message is not decoded yet.
public struct ReceivedFrame: Equatable, Sendable {
    public var sentAt: Instant
    public var bytes: [UInt8]

    public init(sentAt: Instant, bytes: [UInt8]) {
        self.sentAt = sentAt
        self.bytes = bytes
    }
}

/// Reassembles the bytes of an inbound connection into frames.
public struct FrameReader: Sendable {
    /// This node's own hello, whose magic and cluster key the peer's must match.
    private let ownHello: [UInt8]
    private var buffer: [UInt8] = []
    private var start = 0
    /// The frames that bypassed the buffer and precede its bytes, newest first.
    private var ready: [ReceivedFrame] = []
    /// The connecting node, known once its hello has arrived.
    public private(set) var sender: NodeID?
    public private(set) var formats: FormatVersions?

    /// The buffer capacity that a busy connection keeps between frames.
    public static let keptCapacity = 1 << 20
    /// The buffer capacity that suffices once frames have been small for a while.
    public static let idleCapacity = 64 << 10
    /// The peak buffer size since the last ``shrinkBuffer()``.
    private var peakBytes = 0

    public init(ownHello: [UInt8]) { self.ownHello = ownHello }

    /// Bytes of memory that the frames' buffer takes.
    public var capacity: Int { self.buffer.capacity }

    public mutating func append(_ bytes: UnsafeRawBufferPointer) {
        if self.start == self.buffer.count {
            self.buffer.removeAll(keepingCapacity: self.buffer.capacity <= Self.keptCapacity)
            self.start = 0
        } else if self.start > 1 << 20 {
            self.buffer.removeFirst(self.start)
            self.start = 0
        }
        var rest = bytes
        if self.buffer.isEmpty, self.ready.isEmpty, self.sender != nil {
            // A bad length stays in the buffer, so `nextFrame` reports it after the earlier frames.
            while let frame = try? Self.firstFrame(in: rest) {
                let size = FrameFormat.headerSize + frame.bytes.count
                rest = UnsafeRawBufferPointer(rebasing: rest[size...])
                self.ready.append(frame)
            }
            self.ready.reverse()
        }
        if !rest.isEmpty { self.buffer.append(contentsOf: rest) }
        self.peakBytes = max(self.peakBytes, self.buffer.count)
    }

    /// Frees a large buffer that no frame has needed since the last call.
    public mutating func shrinkBuffer() {
        let isSpare = self.peakBytes <= Self.idleCapacity && self.capacity > 2 * Self.idleCapacity
        self.peakBytes = 0
        guard isSpare, self.start == self.buffer.count else { return }
        self.buffer = []
        self.start = 0
    }

    /// The next whole frame, or nil while more bytes are needed.
    public mutating func nextFrame() throws(FrameError) -> ReceivedFrame? {
        if self.sender == nil {
            guard try self.readHello() else { return nil }
        }
        if let frame = self.ready.popLast() { return frame }
        guard self.start < self.buffer.count else { return nil }
        let start = self.start
        let frame = try self.buffer.withUnsafeBufferPointer { buffer throws(FrameError) in
            let bytes = UnsafeRawBufferPointer(buffer)
            return try Self.firstFrame(in: UnsafeRawBufferPointer(rebasing: bytes[start...]))
        }
        if let frame { self.start += FrameFormat.headerSize + frame.bytes.count }
        return frame
    }

    /// Copies the frame at the start of `bytes`, or returns nil if it is incomplete.
    private static func firstFrame(in bytes: UnsafeRawBufferPointer) throws(FrameError)
        -> ReceivedFrame?
    {
        guard bytes.count >= 4 else { return nil }
        let length = Int(UInt32(littleEndian: bytes.loadUnaligned(as: UInt32.self)))
        guard length > 8, length <= FrameFormat.frameMax else { throw .badLength(length) }
        guard bytes.count >= 4 + length else { return nil }
        let sentAt = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: 4, as: UInt64.self))
        let body = UnsafeRawBufferPointer(rebasing: bytes[FrameFormat.headerSize..<4 + length])
        return ReceivedFrame(sentAt: Instant(nanoseconds: sentAt), bytes: Array(body))
    }

    private mutating func readHello() throws(FrameError) -> Bool {
        let size = FrameFormat.helloSize - FrameFormat.responseSize
        guard self.buffer.count - self.start >= FrameFormat.helloSize else { return false }
        guard self.buffer[self.start..<self.start + size - 2] == self.ownHello[..<(size - 2)] else {
            throw .foreign
        }
        let low = self.buffer[self.start + size - 2]
        let high = self.buffer[self.start + size - 1]
        self.sender = NodeID(UInt16(low) | UInt16(high) << 8)
        let rest = self.start + size..<self.start + FrameFormat.helloSize
        self.formats = FrameFormat.decodeHelloResponse(Array(self.buffer[rest]))
        self.start = rest.upperBound
        return true
    }
}
