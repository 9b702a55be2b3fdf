/// A span of time in nanoseconds.
public typealias Nanoseconds = UInt64

extension Nanoseconds {
    public static func microseconds(_ count: UInt64) -> Nanoseconds { count * 1_000 }
    public static func milliseconds(_ count: UInt64) -> Nanoseconds { count * 1_000_000 }
    public static func seconds(_ count: UInt64) -> Nanoseconds { count * 1_000_000_000 }
}

/// A point on the host's monotonic clock, in nanoseconds; never adjusted, so leases and timers
/// use it.
///
/// Every node of one machine reads the same monotonic clock, which makes it the reference clock of
/// lag measurements too. The core never reads it: every entry point takes the instant as an
/// argument.
public struct Instant: Hashable, Comparable, Sendable {
    public var nanoseconds: UInt64

    public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

    public static let zero = Instant(nanoseconds: 0)
    public static let distantFuture = Instant(nanoseconds: .max)
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.nanoseconds < rhs.nanoseconds }
    public static func + (_ lhs: Self, _ rhs: Nanoseconds) -> Instant {
        Instant(nanoseconds: lhs.nanoseconds &+ rhs)
    }

    /// The time since `earlier`, or zero when `earlier` lies in the future.
    public func since(_ earlier: Instant) -> Nanoseconds {
        self.nanoseconds > earlier.nanoseconds ? self.nanoseconds - earlier.nanoseconds : 0
    }
}

/// A reading of a node's wall clock: nanoseconds since 1970, which faults may skew and drift.
public struct WallTime: Hashable, Comparable, Sendable {
    public var nanoseconds: UInt64

    public init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

    /// Creates a time from Unix seconds, saturating on overflow.
    public init(seconds: UInt64) {
        let (nanoseconds, overflows) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        self.nanoseconds = overflows ? .max : nanoseconds
    }

    /// Whole seconds since 1970.
    public var epochSecond: Int { Int(self.nanoseconds / 1_000_000_000) }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.nanoseconds < rhs.nanoseconds }
}
