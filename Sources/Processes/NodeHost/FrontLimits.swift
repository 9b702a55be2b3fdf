import EventLoop
public import HTTP

/// Bounds of a node's own DynamoDB port.
///
/// The size of one request is bounded by the HTTP parser.
public struct FrontLimits: Sendable {
    public var connectionsMax = 4_096
    /// Bytes of later requests that a client may send ahead before it is no longer read.
    public var pipelinedBytesMax = 1 << 20
    /// Bytes of answers that may wait for a slow client before its next request is taken.
    public var backlogBytesMax = 1 << 20
    /// Bytes of answers that may wait for all clients together, once they have for so long; eight
    /// times as many until then.
    ///
    /// Long, since the client is mostly the gateway, which reads long answers in turn.
    public var unreadBytesMax = 128 << 20
    public var unreadPatience: UInt64 = 30_000_000_000
    /// One answer: it has to fit into a connection's output, behind the backlog and with its head.
    public var answerBytesMax = TCPConnection.outboundBytesMaxDefault - (2 << 20)
    /// A longer body makes a request a large one.
    public var smallBodyBytesMax = 32 << 10
    /// With so many bytes of large requests under way, or so many scans or statements, the next one
    /// waits.
    public var largeBytesMax = 4 << 20
    public var scansMax = 16
    public var lanes = Lane.Limits()
    public var patience = ClientPatience()

    public init() {}
}
