import DynamoAPI
import NodeCore
import Primitives

/// What travels from one node to another.
enum FrameContent {
    /// The first bytes of a stream, not delayed by the link.
    case hello
    case message(Message)
    /// Stands for `Message.operation`, whose bytes only the real host understands.
    indirect case operation(DynamoAPI.Operation, call: UInt64)
    /// Stands for `Message.operationAnswer`.
    indirect case answer(NodeCore.Answer, call: UInt64)
    /// A frame that was read off a byte stream.
    case bytes([UInt8])

    /// What is sent, for those who look at it on its way; operations and answers are left out of
    /// it.
    var message: Message? {
        switch self {
        case .message(let message): message
        case .operation(_, let call): .operation(call: call, request: [])
        case .answer(_, let call):
            .operationAnswer(call: call, .answered(status: 200, fields: [], body: []))
        case .hello, .bytes: nil
        }
    }
}

struct Frame {
    var at: Instant
    /// As the link was told, which is asked again when it changes.
    var sentAt: Instant
    var size: Int
    /// Which connection of the path it came on.
    var epoch: UInt32
    var content: FrameContent

    static func hello(at: Instant, epoch: UInt32) -> Frame {
        Frame(at: at, sentAt: at, size: 0, epoch: epoch, content: .hello)
    }
}

/// The way from one node to another: the stream that the former dials, and the link that delays
/// what arrives on it, as `PeerNetwork` does at the receiving end.
final class Path {
    let sender: NodeID
    let receiver: NodeID
    @exclusivity(unchecked) var link: Link
    /// What the link does while nothing is broken.
    let base: LinkSettings
    /// The sender holds a connection.
    @exclusivity(unchecked) var isOpen = false
    /// Counts connections.
    @exclusivity(unchecked) var epoch: UInt32 = 0
    /// Frames of connections before this one are void: their receiver closed them, or died.
    @exclusivity(unchecked) var floor: UInt32 = 0
    /// Reasons why frames vanish here.
    @exclusivity(unchecked) var cuts = 0
    /// Frames vanished; the stream breaks when the last cut ends.
    @exclusivity(unchecked) var hasDropped = false
    /// Nothing arrives before this.
    @exclusivity(unchecked) var stalledUntil: Instant = .zero
    /// Reasons why nothing arrives at all; it all comes when the last ends.
    @exclusivity(unchecked) var holds = 0
    /// What was held back comes in pieces, as from a socket whose buffer is full.
    @exclusivity(unchecked) var isCatchingUp = false
    /// The frames in flight, in order of arrival.
    @exclusivity(unchecked) var frames = Deque<Frame>()
    @exclusivity(unchecked) var isPlanned = false
    /// Bytes on their way, when frames travel as bytes.
    @exclusivity(unchecked) var wire: ByteStream?

    init(from: Int, to: Int, _ settings: LinkSettings, seed: UInt64) {
        self.sender = NodeID(UInt16(from))
        self.receiver = NodeID(UInt16(to))
        self.link = Link(settings, seed: seed)
        self.base = settings
    }

    var isCut: Bool { self.cuts > 0 }
    var isHeld: Bool { self.holds > 0 }
    var waiting: Int { self.frames.count }

    /// Whether a cut takes a frame that comes now, which the stream will not get over.
    func swallows() -> Bool {
        if self.isCut { self.hasDropped = true }
        return self.isCut
    }

    /// Nothing of the connections so far is delivered any more.
    func voidFrames() { self.floor = self.epoch + 1 }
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
