public import Primitives
public import Raft

/// What the voters of two regions say to each other.
public struct QuorumMessage: Equatable, Sendable {
    public enum Body: Equatable, Sendable {
        case beat(Beat)
        case raft(RaftMessage)
        /// For the leader of this term, and no other.
        case submit(Term, Submission)
        case rejected(epoch: UInt64, count: UInt64, Rejection)
    }

    /// How a voter stands.
    public struct Beat: Equatable, Sendable {
        var term: Term
        var leads: Bool
        var commit: LogIndex
        /// Every region has the log up to here.
        var floor: LogIndex
        /// The receiver's messages come by the direct way.
        var hearsDirectly: Bool
        /// The region has the log's end on record.
        var hasEnded: Bool
        var sentAt: Instant
        /// `sentAt` of the receiver's last beat.
        var echo: Instant
    }

    public let from: RegionID
    public let to: RegionID
    /// Where the sender's voter runs, and which of its region's it is.
    public let node: NodeID
    let epoch: UInt64
    /// It has come by way of the third region.
    var isDetoured = false
    public let body: Body
}

extension QuorumMessage {
    public func encode(into writer: inout ByteWriter) {
        writer.u8(self.from.rank)
        writer.u8(self.to.rank)
        writer.u16(self.node.index)
        writer.varint(self.epoch)
        writer.bool(self.isDetoured)
        switch self.body {
        case .beat(let beat):
            writer.u8(1)
            beat.encode(into: &writer)
        case .raft(let message):
            writer.u8(2)
            message.encode(into: &writer)
        case .submit(let term, let submission):
            writer.u8(3)
            writer.varint(term.value)
            submission.encode(into: &writer)
        case .rejected(let epoch, let count, let rejection):
            writer.u8(4)
            writer.varint(epoch)
            writer.varint(count)
            writer.u8(rejection.rawValue)
        }
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.from = RegionID(try reader.u8())
        self.to = RegionID(try reader.u8())
        self.node = NodeID(try reader.u16())
        self.epoch = try reader.varint()
        self.isDetoured = try reader.bool()
        switch try reader.u8() {
        case 1: self.body = .beat(try Beat(decoding: &reader))
        case 2: self.body = .raft(try RaftMessage(decoding: &reader))
        case 3: self.body = .submit(Term(try reader.varint()), try Submission(decoding: &reader))
        case 4:
            let (epoch, count) = (try reader.varint(), try reader.varint())
            self.body = .rejected(epoch: epoch, count: count, try reader.choice())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension QuorumMessage.Beat {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(self.term.value)
        writer.bool(self.leads)
        writer.varint(self.commit.value)
        writer.varint(self.floor.value)
        writer.bool(self.hearsDirectly)
        writer.bool(self.hasEnded)
        writer.u64(self.sentAt.nanoseconds)
        writer.u64(self.echo.nanoseconds)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.term = Term(try reader.varint())
        self.leads = try reader.bool()
        self.commit = LogIndex(try reader.varint())
        self.floor = LogIndex(try reader.varint())
        self.hearsDirectly = try reader.bool()
        self.hasEnded = try reader.bool()
        self.sentAt = Instant(nanoseconds: try reader.u64())
        self.echo = Instant(nanoseconds: try reader.u64())
    }
}
