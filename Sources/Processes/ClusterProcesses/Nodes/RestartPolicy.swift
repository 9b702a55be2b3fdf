public import Primitives

/// The restart backoff for a crashed process: none at first, then exponential while it keeps
/// crashing.
public struct RestartPolicy: Equatable, Sendable {
    /// The uptime after which a process counts as healthy, which resets the backoff.
    public static let healthyUptime: Nanoseconds = .seconds(10)
    /// The backoff after the second consecutive exit, which doubles with each further one.
    public static let firstPause: Nanoseconds = .milliseconds(100)
    public static let pauseMax: Nanoseconds = .seconds(10)

    /// The number of consecutive exits since the backoff was reset.
    public private(set) var consecutiveExits = 0

    public init() {}

    /// Records an exit after this uptime, and returns the delay before the next start.
    public mutating func recordExit(after uptime: Nanoseconds) -> Nanoseconds {
        if uptime >= Self.healthyUptime { self.consecutiveExits = 0 }
        self.consecutiveExits += 1
        guard self.consecutiveExits > 1 else { return 0 }
        let doublings = min(self.consecutiveExits - 2, 16)
        return min(Self.firstPause << UInt64(doublings), Self.pauseMax)
    }
}
