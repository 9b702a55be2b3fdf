/// Timeouts for slow and idle client connections, in nanoseconds.
///
/// Each connection holds a descriptor and memory. Without timeouts, a few thousand silent ones
/// would lock out all clients, including health checks and control requests.
public struct HTTPClientTimeouts: Sendable {
    /// The time allowed to receive a request, plus one second per ``bytesPerSecondMin`` bytes.
    public var request: UInt64 = 30_000_000_000
    public var bytesPerSecondMin: UInt64 = 16 << 10
    /// The idle time after which a connection may be evicted when the server is at its limit.
    ///
    /// SDKs keep idle connections for minutes, which is harmless below the limit.
    public var idle: UInt64 = 5_000_000_000
    /// The interval between checks for overdue requests.
    public var sweepInterval: UInt64 = 1_000_000_000

    public init() {}
}

/// Tracks a client connection's activity for its timeouts.
///
/// Times are nanoseconds of the host's monotonic clock.
public struct ConnectionTimeoutTracker: Sendable {
    /// When the request that is being read began; nil between requests.
    private var begunAt: UInt64?
    /// The last time that bytes arrived or a response was produced.
    public private(set) var seenAt: UInt64

    public init(now: UInt64) { self.seenAt = now }

    /// Records that bytes arrived or a response was produced.
    public mutating func recordActivity(now: UInt64) { self.seenAt = now }

    /// Stops the request timer after a complete request was parsed.
    public mutating func requestCompleted() { self.begunAt = nil }

    /// Starts the request timer if `bytes` of an incomplete request remain buffered.
    public mutating func recordPartialRequest(bytes: Int, now: UInt64) {
        self.begunAt = bytes == 0 ? nil : self.begunAt ?? now
    }

    /// Whether the current request, of which `bytes` have arrived, has exceeded its timeout.
    public func hasRequestTimedOut(bytes: Int, now: UInt64, timeouts timeout: HTTPClientTimeouts)
        -> Bool
    {
        guard let begunAt, now > begunAt else { return false }
        let earned = UInt64(bytes) * 1_000_000_000 / max(1, timeout.bytesPerSecondMin)
        return now - begunAt > timeout.request + earned
    }

    /// Whether the connection has been idle long enough to be evicted.
    public func isIdle(now: UInt64, _ timeout: HTTPClientTimeouts) -> Bool {
        now > self.seenAt && now - self.seenAt >= timeout.idle
    }
}
