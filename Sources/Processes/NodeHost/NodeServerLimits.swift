import EventLoop
public import HTTP

/// The resource limits of a node's own DynamoDB port.
///
/// The HTTP parser limits the size of a request.
public struct NodeServerLimits: Sendable {
    public var connectionsMax = 4_096
    /// The pipelined bytes that a client may send before the node stops reading.
    public var pipelinedBytesMax = 1 << 20
    /// The unsent response bytes above which a client's next request has to wait.
    public var backlogBytesMax = 1 << 20
    /// The total response bytes that may stay unread beyond ``unreadTimeout``.
    ///
    /// Until then, eight times as many may wait. The timeout is long because the client is usually
    /// the gateway, which reads only a few long responses at a time.
    public var unreadBytesMax = 128 << 20
    public var unreadTimeout: UInt64 = 30_000_000_000
    /// The largest response body, which must fit a connection's output buffer with its head and the
    /// backlog.
    public var responseBytesMax = TCPConnection.outboundBytesMaxDefault - (2 << 20)
    /// The body length above which a request counts as large.
    public var smallBodyBytesMax = 32 << 10
    /// The bytes of large requests in flight at which the next one waits.
    ///
    /// ``scansMax`` likewise limits the number of scans, and of statements.
    public var largeBytesMax = 4 << 20
    public var scansMax = 16
    public var lanes = AdmissionQueue.Limits()
    public var timeouts = HTTPClientTimeouts()

    public init() {}
}
