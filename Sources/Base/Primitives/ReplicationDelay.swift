/// How long a change waits at its region before it is sent to another.
///
/// The real service takes longer to replicate than the way between its regions; this stands for
/// what it does meanwhile. The wait follows from the moment of the commit alone: a new leader, who
/// reads a change from the log, sends it when its predecessor would have. All changes of one
/// stretch of time wait equally long, so that keeping their order does not push the waits of a
/// busy partition up to the longest.
public struct ReplicationDelay: Hashable, Sendable {
    public var delay: Nanoseconds
    /// Drawn anew for each stretch, evenly from 0 to this, and added.
    public var jitter: Nanoseconds

    public init(delay: Nanoseconds, jitter: Nanoseconds = 0) {
        self.delay = delay
        self.jitter = jitter
    }

    public static let none = ReplicationDelay(delay: 0)

    public var isNone: Bool { self == .none }
    public var longest: Nanoseconds { self.delay + self.jitter }

    /// When a change may be sent, apart from those before it.
    ///
    /// - Parameters:
    ///   - instant: of its commit.
    ///   - way: tells partitions and destinations apart, which draw for themselves.
    /// - Returns: the commit plus the delay and what was drawn.
    public func release(committedAt instant: Instant, way: UInt64) -> Instant {
        guard self.jitter > 0 else { return instant + self.delay }
        let stretch = instant.nanoseconds / self.jitter
        var random = SplitMix64(seed: way &* 0x9E37_79B9_7F4A_7C15 ^ stretch)
        return instant + self.delay + random.below(self.jitter + 1)
    }
}
