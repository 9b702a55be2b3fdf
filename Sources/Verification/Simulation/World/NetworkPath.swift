import DynamoAPI
import NodeCore
import Primitives

/// The payload of a frame between two nodes.
enum FrameContent {
    /// The first bytes of a stream, not delayed by the link.
    case hello
    case message(Message)
    /// Stands for `Message.operation`, whose bytes only the real host understands.
    indirect case operation(DynamoAPI.Operation, call: UInt64)
    /// Stands for the message that responds to a forwarded operation.
    indirect case response(NodeCore.OperationOutcome, call: UInt64)
    /// A frame that was read off a byte stream.
    case bytes([UInt8])

    /// The message that filters see, without the bodies of operations and responses.
    var message: Message? {
        switch self {
        case .message(let message): message
        case .operation(_, let call): .operation(call: call, request: [])
        case .response(_, let call):
            .operationResponse(call: call, .http(status: 200, fields: [], body: []))
        case .hello, .bytes: nil
        }
    }
}

struct InFlightFrame {
    var at: Instant
    /// The send time and size, kept to recompute the delay when the link changes.
    var sentAt: Instant
    var size: Int
    /// When a link that several node pairs share is free for this frame.
    var startsAt: Instant
    /// Which connection of the path it came on.
    var epoch: UInt32
    var content: FrameContent

    static func makeHandshake(at: Instant, epoch: UInt32) -> InFlightFrame {
        InFlightFrame(at: at, sentAt: at, size: 0, startsAt: at, epoch: epoch, content: .hello)
    }
}

/// The one-way connection between two nodes, with a link that delays frames at the receiver.
///
/// The sender dials the stream, as in `PeerNetwork`.
final class NetworkPath {
    let sender: NodeID
    let receiver: NodeID
    @exclusivity(unchecked) var link: EmulatedLink
    /// The link's settings without faults.
    let base: LinkSettings
    /// When this path's last frame leaves the link that it shares with other paths.
    @exclusivity(unchecked) var reservedUntil = Instant.zero
    /// The sender holds a connection.
    @exclusivity(unchecked) var isOpen = false
    /// The number of the current connection.
    @exclusivity(unchecked) var epoch: UInt32 = 0
    /// Frames of connections before this one are void: their receiver closed them, or died.
    @exclusivity(unchecked) var minimumEpoch: UInt32 = 0
    /// The number of faults that drop this path's frames.
    @exclusivity(unchecked) var cuts = 0
    /// Frames vanished; the stream breaks when the last cut ends.
    @exclusivity(unchecked) var hasDropped = false
    /// Nothing arrives before this.
    @exclusivity(unchecked) var stalledUntil: Instant = .zero
    /// The number of faults that hold back frames, which all arrive when the last one ends.
    @exclusivity(unchecked) var holds = 0
    /// Whether held frames are arriving in batches, as from a socket with a full buffer.
    @exclusivity(unchecked) var isCatchingUp = false
    /// The frames in flight, in order of arrival.
    @exclusivity(unchecked) var frames = Deque<InFlightFrame>()
    @exclusivity(unchecked) var isPlanned = false
    /// The byte stream, if frames travel encoded.
    @exclusivity(unchecked) var wire: ByteStream?

    init(from: Int, to: Int, _ settings: LinkSettings, seed: UInt64) {
        self.sender = NodeID(UInt16(from))
        self.receiver = NodeID(UInt16(to))
        self.link = EmulatedLink(settings, seed: seed)
        self.base = settings
    }

    var isCut: Bool { self.cuts > 0 }
    var isHeld: Bool { self.holds > 0 }
    var waiting: Int { self.frames.count }

    /// Returns whether a cut drops the current frame, and if so marks the stream for a reset.
    func dropFrameIfCut() -> Bool {
        if self.isCut { self.hasDropped = true }
        return self.isCut
    }

    /// Discards the frames of all connections so far.
    func discardInFlightFrames() { self.minimumEpoch = self.epoch + 1 }
}

/// Both sockets of one connection: bytes that were written, and the reader at the other end.
final class ByteStream {
    struct Chunk {
        var at: Instant
        var bytes: [UInt8]
    }

    /// Written in this turn.
    var outbound: [UInt8] = []
    var chunks: [Chunk] = []
    var head = 0
    var isPlanned = false
    /// The last connection whose hello was read.
    var announcedEpoch: UInt32 = 0
    var reader: FrameReader

    init(ownHello: [UInt8]) { self.reader = FrameReader(ownHello: ownHello) }

    func dropChunks() {
        self.chunks = []
        self.head = 0
    }
}
