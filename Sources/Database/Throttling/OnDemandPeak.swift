public import Primitives

/// Tracks the previous peak of a table or index; on-demand capacity is twice that peak.
///
/// A peak is a one-minute average. It takes effect thirty minutes after traffic first exceeds the
/// last peak, so traffic can double every half hour.
public struct OnDemandPeak: Equatable, Sendable {
    /// Units a second.
    public private(set) var previous: UInt64 = 0
    /// The highest one-minute average that has not taken effect yet.
    private var risingUnits: UInt64 = 0
    private var risingSince: Instant?
    private var minuteBegan: Instant
    private var minuteMicrounits: Int64 = 0

    public static let settlesAfter: Nanoseconds = .seconds(30 * 60)
    private static let minute: Nanoseconds = .seconds(60)

    public init(now: Instant) { self.minuteBegan = now }

    @inline(__always)
    public mutating func record(microunits: Int64, now: Instant) {
        if now.since(self.minuteBegan) >= Self.minute { self.advance(to: now) }
        self.minuteMicrounits = min(self.minuteMicrounits + microunits, 1 << 60)
    }

    public mutating func advance(to now: Instant) {
        let elapsed = now.since(self.minuteBegan)
        guard elapsed >= Self.minute else { return }
        let units = UInt64((self.minuteMicrounits + 30_000_000) / 60_000_000)
        if units > max(self.previous, self.risingUnits) {
            self.risingUnits = units
            self.risingSince = self.risingSince ?? self.minuteBegan
        }
        self.minuteBegan = self.minuteBegan + elapsed / Self.minute * Self.minute
        self.minuteMicrounits = 0
        guard let since = self.risingSince, now.since(since) >= Self.settlesAfter else { return }
        self.raise(to: self.risingUnits)
        (self.risingUnits, self.risingSince) = (0, nil)
    }

    /// Raises the peak, for example to one that another node observed.
    public mutating func raise(to units: UInt64) { self.previous = max(self.previous, units) }
}
