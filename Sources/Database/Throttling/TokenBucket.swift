public import Primitives

/// Capacity that flows in at a steady rate, and is saved up to a depth.
///
/// What a request costs is known only when it is done. So it is admitted while anything is left,
/// and may leave a debt, which the time after it pays.
public struct TokenBucket: Equatable, Sendable {
    public private(set) var allowance: Allowance
    /// In millionths of a unit, at ``filledAt``.
    private var level: Int64
    private var filledAt: Instant

    /// A debt is paid after so long at the latest.
    private static let debtSecondsMax: Int64 = 300

    /// A full one: a new table of the service has its burst at once.
    public init(_ allowance: Allowance, now: Instant) {
        (self.allowance, self.level, self.filledAt) = (allowance, 0, now)
        self.level = self.depth
    }

    /// Units a second are millionths a microsecond; an ``Allowance`` is too small to overflow.
    private var rate: Int64 { Int64(truncatingIfNeeded: self.allowance.unitsPerSecond) }
    private var depth: Int64 {
        self.rate &* Int64(truncatingIfNeeded: self.allowance.burstSeconds) &* 1_000_000
    }
    private var floor: Int64 { self.rate &* (-Self.debtSecondsMax * 1_000_000) }

    /// What is left, in millionths of a unit; a debt is below zero.
    @inline(__always)
    public func level(at now: Instant) -> Int64 {
        let microseconds = min(now.since(self.filledAt) / 1_000, 3_600_000_000)
        return min(self.depth, self.level &+ Int64(microseconds) &* self.rate)
    }

    public func admits(at now: Instant) -> Bool { self.level > 0 || self.level(at: now) > 0 }

    /// What is left beyond a reserve for others: a tenth of a second and two requests, but no
    /// more than half of what it can hold.
    func spare(besideRequestsOf microunits: Int64, at now: Instant) -> Int64 {
        self.level(at: now) - min(self.depth / 2, self.rate * 100_000 + 2 * microunits)
    }

    public func isFull(at now: Instant) -> Bool { self.level(at: now) == self.depth }

    /// From when on it admits, if nothing more is taken; that may be past.
    public var opensAt: Instant {
        guard self.level <= 0 else { return .zero }
        return self.filledAt + .microseconds(UInt64(-self.level / self.rate + 1))
    }

    /// - Returns: what is left.
    @discardableResult @inline(__always)
    public mutating func take(microunits: Int64, now: Instant) -> Int64 {
        self.set(level: self.level(at: now) - microunits, now: now)
        return self.level
    }

    /// Takes over what somebody knows better.
    @inline(__always)
    public mutating func set(level: Int64, now: Instant) {
        self.level = min(max(level, self.floor), self.depth)
        // The rest of a microsecond counts the next time.
        self.filledAt = self.filledAt + now.since(self.filledAt) / 1_000 * 1_000
    }

    /// Another rate from now on; what was saved stays, as far as there is room for it.
    public mutating func follow(_ allowance: Allowance, now: Instant) {
        let level = self.level(at: now)
        self.allowance = allowance
        self.set(level: level, now: now)
    }
}
