public import Primitives
public import Raft

/// A message between the voters of two regions.
public struct QuorumMessage: Equatable, Sendable {
    public enum Body: Equatable, Sendable {
        case heartbeat(Heartbeat)
        case raft(RaftMessage)
        /// A submission that only the leader of this term may accept.
        case submit(Term, Submission)
        case rejected(epoch: UInt64, count: UInt64, SubmissionRejection)
    }

    /// A voter's periodic status.
    public struct Heartbeat: Equatable, Sendable {
        var term: Term
        var leads: Bool
        var commit: LogIndex
        /// Every region has the log up to here.
        var floor: LogIndex
        /// Whether the sender receives the recipient's messages over the direct link.
        var hasDirectContact: Bool
        /// Whether the sender's region has persisted the log's end.
        var hasEnded: Bool
        var sentAt: Instant
        /// The `sentAt` of the last heartbeat from the recipient.
        var echo: Instant
    }

    public let from: RegionID
    public let to: RegionID
    /// The node of the sending voter; `epoch` orders the successive voters of its region.
    public let node: NodeID
    let epoch: UInt64
    /// Whether the message was relayed through the third region.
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
        case .heartbeat(let heartbeat):
            writer.u8(1)
            heartbeat.encode(into: &writer)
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
        case 1: self.body = .heartbeat(try Heartbeat(decoding: &reader))
        case 2: self.body = .raft(try RaftMessage(decoding: &reader))
        case 3: self.body = .submit(Term(try reader.varint()), try Submission(decoding: &reader))
        case 4:
            let (epoch, count) = (try reader.varint(), try reader.varint())
            self.body = .rejected(epoch: epoch, count: count, try reader.enumCase())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension QuorumMessage.Heartbeat {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(self.term.value)
        writer.bool(self.leads)
        writer.varint(self.commit.value)
        writer.varint(self.floor.value)
        writer.bool(self.hasDirectContact)
        writer.bool(self.hasEnded)
        writer.u64(self.sentAt.nanoseconds)
        writer.u64(self.echo.nanoseconds)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.term = Term(try reader.varint())
        self.leads = try reader.bool()
        self.commit = LogIndex(try reader.varint())
        self.floor = LogIndex(try reader.varint())
        self.hasDirectContact = try reader.bool()
        self.hasEnded = try reader.bool()
        self.sentAt = Instant(nanoseconds: try reader.u64())
        self.echo = Instant(nanoseconds: try reader.u64())
    }
}
