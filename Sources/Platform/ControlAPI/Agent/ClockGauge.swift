public import Primitives

/// By how much one clock is ahead of another, and by how much that may be wrong.
public struct ClockOffset: Equatable, Sendable {
    public var nanoseconds: Int64
    public var error: Nanoseconds

    public init(_ nanoseconds: Int64, error: Nanoseconds) {
        self.nanoseconds = nanoseconds
        self.error = error
    }

    /// The least that holds all of them; nil for none.
    public init?(spanning offsets: [ClockOffset]) {
        guard let low = offsets.map(\.low).min(), let high = offsets.map(\.high).max() else {
            return nil
        }
        self.init(Int64(clamping: (low + high) / 2), error: UInt64(clamping: (high - low + 1) / 2))
    }

    private var low: Int128 { Int128(self.nanoseconds) - Int128(self.error) }
    private var high: Int128 { Int128(self.nanoseconds) + Int128(self.error) }

    /// The clocks differ for certain.
    public var isCertain: Bool { self.nanoseconds.magnitude > self.error }

    func contradicts(_ other: ClockOffset) -> Bool {
        self.low > other.high || other.low > self.high
    }

    /// Of two clocks that were both held against a third.
    public static func - (lhs: Self, rhs: Self) -> Self {
        ClockOffset(
            Int64(clamping: Int128(lhs.nanoseconds) - Int128(rhs.nanoseconds)),
            error: UInt64(clamping: Int128(lhs.error) + Int128(rhs.error))
        )
    }

}

/// Measures another host's clock by asking for it, after Cristian.
///
/// It was read somewhere between question and answer, so half of the round trip bounds the error
/// whichever way was the slower. The best reading counts, and grows less certain as it ages.
public struct ClockGauge: Sendable {
    /// Clocks are taken to drift apart by less than one part in so many: 200 ppm.
    private static let steadiness: UInt64 = 5_000

    private var best: (offset: ClockOffset, at: UInt64)?

    public init() {}

    /// - Parameters:
    ///   - reading: what the other clock showed.
    ///   - own: what this one showed when the answer came.
    ///   - roundTrip: from question to answer.
    ///   - now: on the monotonic clock.
    public mutating func take(_ reading: UInt64, own: UInt64, roundTrip: Nanoseconds, now: UInt64) {
        let half = roundTrip - roundTrip / 2
        let ahead = Int128(reading) - Int128(own) + Int128(half)
        let offset = ClockOffset(Int64(clamping: ahead), error: half)
        // One that contradicts the best shows that a clock was set.
        if let known = self.offset(now: now), known.error < half, !known.contradicts(offset) {
            return
        }
        self.best = (offset, now)
    }

    /// Nil before the first reading.
    public func offset(now: UInt64) -> ClockOffset? {
        self.best.map { offset, at in
            let age = now - min(now, at)
            return ClockOffset(offset.nanoseconds, error: offset.error + age / Self.steadiness)
        }
    }
}
