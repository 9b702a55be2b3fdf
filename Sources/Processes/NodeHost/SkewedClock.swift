import EventLoop
import Glibc
public import Primitives
public import Topology

/// A wall clock that a fault may set off and let drift.
public struct SkewedClock: Sendable {
    public private(set) var settings: ClockSettings
    /// Monotonic time from which the drift counts.
    private var since: UInt64 = 0

    public init(_ settings: ClockSettings) { self.settings = settings }

    public mutating func set(_ settings: ClockSettings, monotonic: UInt64) {
        self.settings = settings
        self.since = monotonic
    }

    /// What the machine's clock shows when that of a loop with this origin stands at zero.
    static func exactZero(origin: UInt64) -> UInt64 { self.switchedOnAt &- origin }

    private static var switchedOnAt: UInt64 {
        // A process may be put aside between two readings, and then tries again.
        for _ in 0..<10 {
            let before = readClock(CLOCK_MONOTONIC)
            let real = readClock(CLOCK_REALTIME)
            if readClock(CLOCK_MONOTONIC) - before < self.precision / 2 { return real &- before }
        }
        return readClock(CLOCK_REALTIME) &- readClock(CLOCK_MONOTONIC)
    }

    private static let precision: Nanoseconds = .milliseconds(1)

    /// The same, if it is no longer what it was: the machine has slept, or its clock was set.
    static func exactZero(origin: UInt64, movedFrom former: UInt64) -> UInt64? {
        let zero = self.exactZero(origin: origin)
        return Int64(bitPattern: zero &- former).magnitude > self.precision ? zero : nil
    }

    /// Stays between 1970 and 2262, whatever the settings are.
    public func now(_ monotonic: UInt64) -> WallTime {
        let real = readClock(CLOCK_REALTIME)
        let start = self.since == 0 ? monotonic : self.since
        let elapsed = Int128(monotonic > start ? monotonic - start : 0)
        let drifted = elapsed / 1_000_000 * Int128(self.settings.driftPPM)
        let skewed = Int128(real) + Int128(self.settings.offsetNanoseconds) + drifted
        return WallTime(nanoseconds: UInt64(min(max(0, skewed), Int128(Int64.max))))
    }
}
