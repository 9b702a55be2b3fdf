/// The time that a change waits in its source region before it is replicated.
///
/// This models DynamoDB's replication latency beyond the network's. The wait depends only on the
/// commit time, so a new leader releases a change when its predecessor would have. All changes in
/// one interval share a wait; otherwise in-order delivery would push a busy partition's waits to
/// the maximum.
public struct ReplicationDelay: Hashable, Sendable {
    public var delay: Nanoseconds
    /// The upper bound of a uniform random addition, drawn once per interval.
    public var jitter: Nanoseconds
    /// The half-life of a further addition: the chance of exceeding `n` times this is 2^-n.
    public var tail: Nanoseconds

    /// The number of half-lives at which the tail is cut off.
    private static let halfLivesMax: UInt64 = 20

    public init(delay: Nanoseconds, jitter: Nanoseconds = 0, tail: Nanoseconds = 0) {
        self.delay = delay
        self.jitter = jitter
        self.tail = tail
    }

    public static let none = ReplicationDelay(delay: 0)

    public var isNone: Bool { self == .none }
    public var longest: Nanoseconds { self.delay + self.jitter + Self.halfLivesMax * self.tail }
    public var mean: Nanoseconds { self.delay + (self.jitter + 3 * self.tail) / 2 }

    /// Returns the earliest send time of a change, ignoring the changes before it.
    ///
    /// `link` seeds the jitter separately for each partition and destination.
    public func earliestSendTime(committedAt instant: Instant, link: UInt64) -> Instant {
        guard self.jitter > 0 || self.tail > 0 else { return instant + self.delay }
        let interval = instant.nanoseconds / (self.jitter + 3 * self.tail)
        var random = SplitMix64(seed: link &* 0x9E37_79B9_7F4A_7C15 ^ interval)
        let release = instant + self.delay + random.next(below: self.jitter + 1)
        guard self.tail > 0 else { return release }
        let halfLives = min(UInt64(random.next().leadingZeroBitCount), Self.halfLivesMax - 1)
        return release + halfLives * self.tail + random.next(below: self.tail + 1)
    }
}
