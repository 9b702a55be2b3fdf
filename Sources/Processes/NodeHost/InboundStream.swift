import EventLoop
import NodeCore
import Primitives
import TLS

/// One stream that another node dialled, cut into frames.
final class InboundStream {
    @exclusivity(unchecked) private var stream: SecureStream
    @exclusivity(unchecked) private var reader: FrameReader
    @exclusivity(unchecked) private var isAnnounced = false
    /// A frame was dropped, so the stream may not go on once the link is whole again.
    var hasDropped = false
    /// Nothing of this stream is delivered any more.
    @exclusivity(unchecked) var isClosed = false

    init(connection: TCPConnection, hello: [UInt8], tls: TLSContext?) {
        self.stream = SecureStream(connection)
        if let tls { self.stream.beginTLS(tls) }
        self.reader = FrameReader(ownHello: hello)
    }

    var connection: TCPConnection { self.stream.tcp }
    var sender: NodeID? { self.reader.sender }
    var formats: Formats? { self.reader.formats }

    /// False when they are not of somebody who has the cluster's key.
    func append(_ bytes: UnsafeRawBufferPointer) -> Bool {
        self.stream.read(bytes) { self.reader.append($0) }
    }

    func write(_ bytes: [UInt8]) { self.stream.write { $0 += bytes } }

    /// To be called now and then: gives back room that is not needed any more.
    func rest() { self.reader.rest() }

    /// True once, when the sender has become known.
    func announce() -> Bool {
        guard !self.isAnnounced, self.sender != nil else { return false }
        self.isAnnounced = true
        return true
    }

    /// The next whole frame, or nil while more bytes are needed.
    func next() throws(FrameError) -> ReceivedFrame? { try self.reader.next() }
}
