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

    public init(delay: Nanoseconds, jitter: Nanoseconds = 0) {
        self.delay = delay
        self.jitter = jitter
    }

    public static let none = ReplicationDelay(delay: 0)

    public var isNone: Bool { self == .none }
    public var longest: Nanoseconds { self.delay + self.jitter }

    /// Returns the earliest send time of a change, ignoring the changes before it.
    ///
    /// `link` seeds the jitter separately for each partition and destination.
    public func earliestSendTime(committedAt instant: Instant, link: UInt64) -> Instant {
        guard self.jitter > 0 else { return instant + self.delay }
        let interval = instant.nanoseconds / self.jitter
        var random = SplitMix64(seed: link &* 0x9E37_79B9_7F4A_7C15 ^ interval)
        return instant + self.delay + random.next(below: self.jitter + 1)
    }
}
