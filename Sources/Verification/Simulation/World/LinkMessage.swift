public import NodeCore
public import Primitives

/// A message between two simulated nodes, as an observer of their link sees it.
public struct LinkMessage: Sendable {
    public let from: Int
    public let to: Int
    public let sentAt: Instant
    /// Nil if a cut has dropped the message.
    public let arrivesAt: Instant?
    /// A forwarded operation and its response have no body here.
    public let message: Message

    /// Returns nil for a handshake, and for bytes that have not been decoded.
    init?(_ content: FrameContent, on path: NetworkPath, sentAt: Instant, dueAt: Instant?) {
        guard let message = content.message else { return nil }
        (self.from, self.to) = (Int(path.sender.index), Int(path.receiver.index))
        (self.sentAt, self.message) = (sentAt, message)
        self.arrivesAt = dueAt.map { max($0, path.stalledUntil) }
    }
}
