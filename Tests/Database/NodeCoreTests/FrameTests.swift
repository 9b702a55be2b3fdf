import NodeCore
import Primitives
import Testing

@Suite("Streams between nodes: hello and frames") struct FrameTests {
    static let clusterKey: UInt64 = 0x0123_4567_89AB_CDEF
    static let hello = FrameFormat.encodeHello(from: NodeID(258), clusterKey: Self.clusterKey)

    /// What a stream yields, however its bytes arrive.
    struct Reading: Equatable {
        var sender: NodeID?
        var frames: [ReceivedFrame] = []
        var error: FrameError?

        init(_ pieces: [ArraySlice<UInt8>]) {
            var reader = FrameReader(
                ownHello: FrameFormat.encodeHello(
                    from: NodeID(1),
                    clusterKey: FrameTests.clusterKey
                )
            )
            do throws(FrameError) {
                for piece in pieces {
                    piece.withUnsafeBytes { reader.append($0) }
                    while let frame = try reader.nextFrame() { self.frames.append(frame) }
                }
            } catch {
                self.error = error
            }
            self.sender = reader.sender
        }
    }

    /// A hello, and a frame of every kind of message.
    static let stream: [UInt8] = {
        var bytes = Self.hello
        for (index, message) in MessageSamples.all.enumerated() {
            let sentAt = Instant(nanoseconds: UInt64(index) << 40 | 0xFF)
            FrameFormat.appendFrame(message, sentAt: sentAt, to: &bytes)
        }
        return bytes
    }()

    @Test("frames decode to their messages and send times") func readsFrames() throws {
        let reading = Reading([Self.stream[...]])
        #expect(reading.sender == NodeID(258) && reading.error == nil)
        #expect(reading.frames.count == MessageSamples.all.count)
        for (index, frame) in reading.frames.enumerated() {
            #expect(frame.sentAt == Instant(nanoseconds: UInt64(index) << 40 | 0xFF))
            #expect(frame.bytes == CodecTests.encoded(MessageSamples.all[index]))
        }
    }

    @Test("any cut of the stream gives the same frames") func cutsAnywhere() {
        let whole = Reading([Self.stream[...]])
        #expect(Reading(Self.stream.indices.map { Self.stream[$0...$0] }) == whole)
        for index in Self.stream.indices {
            #expect(Reading([Self.stream[..<index], Self.stream[index...]]) == whole)
        }
    }

    @Test("a stream that ends anywhere gives the whole frames before, and no error")
    func endsAnywhere() {
        let whole = Reading([Self.stream[...]])
        var ends: [Int] = []
        var end = Self.hello.count
        for frame in whole.frames {
            end += FrameFormat.headerSize + frame.bytes.count
            ends.append(end)
        }
        for index in Self.stream.indices {
            let reading = Reading([Self.stream[..<index]])
            #expect(reading.error == nil)
            #expect(reading.sender == (index < Self.hello.count ? nil : NodeID(258)))
            #expect(reading.frames == Array(whole.frames[..<ends.count { $0 <= index }]))
        }
    }

    @Test("megabytes in pieces of any size are the same frames") func largeFrames() {
        var bytes = Self.hello
        for index in 0..<6 {
            let request = [UInt8](repeating: UInt8(index), count: 700_000 + index)
            FrameFormat.appendFrame(
                .operation(call: UInt64(index), request: request),
                sentAt: .zero,
                to: &bytes
            )
        }
        let whole = Reading([bytes[...]])
        #expect(whole.frames.count == 6 && whole.error == nil)
        for size in [1_000, 65_536, 699_999, 1_500_000] {
            let pieces = stride(from: 0, to: bytes.count, by: size).map {
                bytes[$0..<min($0 + size, bytes.count)]
            }
            #expect(Reading(pieces) == whole)
        }
    }

    @Test("the buffer of a large frame is released with the next frame") func givesBack() throws {
        var reader = FrameReader(ownHello: Self.hello)
        var bytes = Self.hello
        let request = [UInt8](repeating: 7, count: 9_000_000)
        FrameFormat.appendFrame(.operation(call: 1, request: request), sentAt: .zero, to: &bytes)
        bytes.withUnsafeBytes { reader.append($0) }
        #expect(try reader.nextFrame() != nil)
        Self.stream.dropFirst(Self.hello.count).withUnsafeBytes { reader.append($0) }
        #expect(reader.capacity <= FrameReader.keptCapacity)
        #expect(try reader.nextFrame() != nil)
    }

    @Test("the frame buffer stays large while batches arrive and shrinks afterwards") func rests()
        throws
    {
        var reader = FrameReader(ownHello: Self.hello)
        Self.hello.withUnsafeBytes { reader.append($0) }
        func take(_ size: Int) throws {
            var bytes: [UInt8] = []
            let request = [UInt8](repeating: 7, count: size)
            FrameFormat.appendFrame(
                .operation(call: 1, request: request),
                sentAt: .zero,
                to: &bytes
            )
            // A frame that arrives whole needs no buffer.
            for piece in [bytes[..<1], bytes[1...]] { piece.withUnsafeBytes { reader.append($0) } }
            #expect(try reader.nextFrame() != nil)
        }
        for _ in 0..<3 {
            try take(256 << 10)
            reader.shrinkBuffer()
            try take(10)
            #expect(reader.capacity >= 256 << 10)
        }
        reader.shrinkBuffer()
        try take(10)
        reader.shrinkBuffer()
        try take(10)
        #expect(reader.capacity <= FrameReader.idleCapacity)
    }

    @Test("a hello with any changed identifying byte is rejected as foreign")
    func foreignHello() {
        for index in 0..<Self.hello.count - 2 - FrameFormat.responseSize {
            var stream = Self.stream
            stream[index] ^= 1
            let reading = Reading([stream[...]])
            #expect(reading.error == .foreign && reading.frames.isEmpty)
            #expect(Reading(stream.indices.map { stream[$0...$0] }) == reading)
        }
    }

    @Test(
        "a length that no frame has is an error at once",
        arguments: [0, 1, 8, UInt32(FrameFormat.frameMax) + 1, .max]
    )
    func badLengths(length: UInt32) {
        var writer = ByteWriter()
        writer.writeRawBytes(Self.hello)
        writer.writeU32(length)
        let reading = Reading([writer.bytes[...]])
        #expect(reading.error == .badLength(Int(length)))
        #expect(Reading(writer.bytes.indices.map { writer.bytes[$0...$0] }) == reading)
    }
}
