public import Primitives

/// The queue in front of one region's fleet, which admits calls first come, first served.
///
/// A call's turn is fixed when it arrives, so a call whose customer has left still takes it. The
/// whole state is the end of the last turn, however long the queue is.
public struct ServiceQueue: Sendable {
    /// The keys `capacity` and `shed` for one region.
    public struct Limits: Codable, Equatable, Sendable {
        /// The calls per second that the fleet serves in production.
        public var capacity: Int
        /// The longest wait; a call that would wait longer is rejected.
        public var shedAfter: Nanoseconds?

        public init(capacity: Int, shedAfter: Nanoseconds? = nil) {
            precondition(capacity > 0, "a fleet serves some calls")
            (self.capacity, self.shedAfter) = (capacity, shedAfter)
        }

        /// Returns the time that the fleet needs for so many of production's calls.
        public func turnLength(weight: Double) -> Nanoseconds {
            Nanoseconds(weight * 1e9 / Double(self.capacity))
        }
    }

    private let limits: Limits
    private let tolerance: Nanoseconds
    private var busyUntil: Nanoseconds = 0

    /// Creates a queue that admits calls of the weight `burst` at once, beside the one in its turn.
    ///
    /// The calls of one customer follow each other closely. In production they are spread among
    /// those of many others, so they must not wait for each other here.
    public init(_ limits: Limits, burst: Double = 0) {
        (self.limits, self.tolerance) = (limits, limits.turnLength(weight: burst))
    }

    /// Adds a call that stands for `weight` calls, and returns its wait; nil if it is shed.
    public mutating func admit(weight: Double, at now: Nanoseconds, mayShed: Bool = true)
        -> Nanoseconds?
    {
        let wait = self.busyUntil - min(self.busyUntil, now + self.tolerance)
        if mayShed, wait > self.limits.shedAfter ?? .max { return nil }
        self.busyUntil = max(self.busyUntil, now) + self.limits.turnLength(weight: weight)
        return wait
    }

    /// Drops all waiting calls, as the death of the fleet's processes does.
    public mutating func clear() { self.busyUntil = 0 }
}
