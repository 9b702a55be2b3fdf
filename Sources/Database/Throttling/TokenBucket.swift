public import Primitives

/// A token bucket that can go into debt.
///
/// A request's cost is known only after it runs. It is therefore admitted whenever the level is
/// positive, and later refills repay any debt.
public struct TokenBucket: Equatable, Sendable {
    public private(set) var allowance: CapacityLimit
    /// In millionths of a unit, at ``filledAt``.
    private var level: Int64
    private var filledAt: Instant

    /// The limit on debt, in seconds of refill.
    private static let debtSecondsMax: Int64 = 300

    /// Creates a full bucket, because a new DynamoDB table has its burst capacity immediately.
    public init(_ allowance: CapacityLimit, now: Instant) {
        (self.allowance, self.level, self.filledAt) = (allowance, 0, now)
        self.level = self.depth
    }

    /// The refill rate in microunits per microsecond; limits are too small to overflow it.
    private var rate: Int64 { Int64(truncatingIfNeeded: self.allowance.unitsPerSecond) }
    private var depth: Int64 {
        self.rate &* Int64(truncatingIfNeeded: self.allowance.burstSeconds) &* 1_000_000
    }
    private var floor: Int64 { self.rate &* (-Self.debtSecondsMax * 1_000_000) }

    /// Returns the level in microunits, which is negative in debt.
    @inline(__always)
    public func availableTokens(at now: Instant) -> Int64 {
        let microseconds = min(now.since(self.filledAt) / 1_000, 3_600_000_000)
        return min(self.depth, self.level &+ Int64(microseconds) &* self.rate)
    }

    public func hasTokens(at now: Instant) -> Bool {
        self.level > 0 || self.availableTokens(at: now) > 0
    }

    /// Returns the level minus a reserve for other requests.
    ///
    /// The reserve is a tenth of a second plus two requests, and at most half the bucket's depth.
    func spareTokens(reserving microunits: Int64, at now: Instant) -> Int64 {
        self.availableTokens(at: now) - min(self.depth / 2, self.rate * 100_000 + 2 * microunits)
    }

    public func isFull(at now: Instant) -> Bool { self.availableTokens(at: now) == self.depth }

    /// The time, possibly past, from which the bucket admits requests if nothing more is spent.
    public var opensAt: Instant {
        guard self.level <= 0 else { return .zero }
        return self.filledAt + .microseconds(UInt64(-self.level / self.rate + 1))
    }

    /// Spends capacity and returns the new level.
    @discardableResult @inline(__always)
    public mutating func spend(microunits: Int64, now: Instant) -> Int64 {
        self.setTokenLevel(self.availableTokens(at: now) - microunits, now: now)
        return self.level
    }

    /// Sets the level, clamped between the debt limit and the depth.
    @inline(__always)
    public mutating func setTokenLevel(_ level: Int64, now: Instant) {
        self.level = min(max(level, self.floor), self.depth)
        // The rest of a microsecond counts the next time.
        self.filledAt = self.filledAt + now.since(self.filledAt) / 1_000 * 1_000
    }

    /// Changes the rate, keeping as much saved capacity as fits.
    public mutating func setLimit(_ allowance: CapacityLimit, now: Instant) {
        let level = self.availableTokens(at: now)
        self.allowance = allowance
        self.setTokenLevel(level, now: now)
    }
}
