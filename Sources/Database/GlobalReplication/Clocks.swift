public import Primitives

/// What time it is on a node in this turn, and what stamps its writes.
public struct Clocks: Sendable {
    /// On the monotonic clock.
    public var now: Instant
    /// On the wall clock, which may be wrong.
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

    /// The stamp of a new event.
    public mutating func issue() -> Stamp { self.hybrid.issue(wall: self.wall) }

    /// What an exact clock shows now, where the host knows; else the wall clock's time.
    public var exact: WallTime { self.hybrid.exact(at: self.now) ?? self.wall }
}
