public import Primitives

/// A node's clock readings for the current turn, and the hybrid clock that timestamps its writes.
public struct NodeClocks: Sendable {
    /// The monotonic time.
    public var now: Instant
    /// The wall-clock time, which may be skewed.
    public var wall: WallTime
    public var hybrid: HybridClock
    /// The earliest time of a new timestamp, which is later than every collected tombstone.
    private var timestampFloor = WallTime(nanoseconds: 0)

    public init(
        _ hybrid: HybridClock,
        now: Instant = .zero,
        wall: WallTime = WallTime(nanoseconds: 0)
    ) {
        self.hybrid = hybrid
        self.now = now
        self.wall = wall
    }

    /// Issues the timestamp of a new write.
    public mutating func nextTimestamp() -> HybridTimestamp {
        self.hybrid.nextTimestamp(wall: self.writeTime)
    }

    /// The physical time of a new write: the wall-clock time, unless that lags too far.
    public var writeTime: WallTime { max(self.wall, self.timestampFloor) }

    /// Keeps later timestamps from being more than `lag` older than the current unskewed time.
    ///
    /// The floor never falls, because collected tombstones do not return when the time scale
    /// changes or the machine's clock is set back.
    public mutating func raiseTimestampFloor(lag: Nanoseconds) {
        guard let now = self.hybrid.unskewedWallTime(at: self.now)?.nanoseconds else { return }
        self.timestampFloor = max(self.timestampFloor, WallTime(nanoseconds: now - min(now, lag)))
    }

    /// The time without injected skew if the host knows it, and otherwise the wall-clock time.
    public var unskewed: WallTime { self.hybrid.unskewedWallTime(at: self.now) ?? self.wall }
}
