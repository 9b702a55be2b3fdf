public import Primitives

/// The offset of one clock from another, with its error bound.
public struct ClockOffset: Equatable, Sendable {
    public var nanoseconds: Int64
    public var error: Nanoseconds

    public init(_ nanoseconds: Int64, error: Nanoseconds) {
        self.nanoseconds = nanoseconds
        self.error = error
    }

    /// Creates the smallest interval that contains all offsets; nil if there are none.
    public init?(spanning offsets: [ClockOffset]) {
        guard let low = offsets.map(\.low).min(), let high = offsets.map(\.high).max() else {
            return nil
        }
        self.init(Int64(clamping: (low + high) / 2), error: UInt64(clamping: (high - low + 1) / 2))
    }

    private var low: Int128 { Int128(self.nanoseconds) - Int128(self.error) }
    private var high: Int128 { Int128(self.nanoseconds) + Int128(self.error) }

    /// Whether the offset exceeds its error, so that the clocks certainly differ.
    public var isCertain: Bool { self.nanoseconds.magnitude > self.error }

    func hasDisjointBounds(with other: ClockOffset) -> Bool {
        self.low > other.high || other.low > self.high
    }

    /// Returns the offset between two clocks that were both measured against a third.
    public static func - (_ lhs: Self, _ rhs: Self) -> Self {
        ClockOffset(
            Int64(clamping: Int128(lhs.nanoseconds) - Int128(rhs.nanoseconds)),
            error: UInt64(clamping: Int128(lhs.error) + Int128(rhs.error))
        )
    }

}

/// Estimates the offset of another host's clock with Cristian's algorithm.
///
/// The clock was read between request and response, so half the round trip bounds the error even on
/// an asymmetric path. The estimator keeps the best reading, whose error grows with age.
public struct ClockOffsetEstimator: Sendable {
    /// The inverse of the assumed maximum drift between clocks, 200 ppm.
    private static let inverseDriftMax: UInt64 = 5_000

    private var best: (offset: ClockOffset, at: UInt64)?

    public init() {}

    /// - Parameters:
    ///   - reading: the time on the remote clock.
    ///   - own: the time on the local clock when the response arrived.
    ///   - roundTrip: the time from request to response.
    ///   - now: the time on the monotonic clock.
    public mutating func addReading(
        _ reading: UInt64,
        own: UInt64,
        roundTrip: Nanoseconds,
        now: UInt64
    ) {
        let half = roundTrip - roundTrip / 2
        let ahead = Int128(reading) - Int128(own) + Int128(half)
        let offset = ClockOffset(Int64(clamping: ahead), error: half)
        // A reading that contradicts the best one shows that a clock was set.
        if let known = self.offset(now: now), known.error < half,
            !known.hasDisjointBounds(with: offset)
        {
            return
        }
        self.best = (offset, now)
    }

    /// Returns the current estimate; nil before the first reading.
    public func offset(now: UInt64) -> ClockOffset? {
        self.best.map { offset, at in
            let age = now - min(now, at)
            return ClockOffset(offset.nanoseconds, error: offset.error + age / Self.inverseDriftMax)
        }
    }
}
