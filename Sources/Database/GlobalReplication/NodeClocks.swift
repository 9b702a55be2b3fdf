public import Primitives

/// A node's clock readings for the current turn, and the hybrid clock that timestamps its writes.
public struct NodeClocks: Sendable {
    /// The monotonic time.
    public var now: Instant
    /// The wall-clock time, which may be skewed.
    public var wall: WallTime
    public var hybrid: HybridClock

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
        self.hybrid.nextTimestamp(wall: self.wall)
    }

    /// The time without injected skew if the host knows it, and otherwise the wall-clock time.
    public var unskewed: WallTime { self.hybrid.unskewedWallTime(at: self.now) ?? self.wall }
}
