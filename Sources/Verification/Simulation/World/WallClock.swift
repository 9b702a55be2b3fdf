public import Primitives

/// One node's wall clock: true time plus an offset, drift and steps from faults.
public struct WallClock {
    /// True time when virtual time is zero: some day of the year 2026.
    static let epoch: UInt64 = 1_790_000_000_000_000_000

    private var offset: Int64
    private var drift: Int32
    /// The time from which drift accumulates.
    private var since: Instant
    /// The unit to which readings are rounded down.
    private let resolution: UInt64
    /// See ``SimulatedCluster/offlineTime``.
    var offlineTime: Nanoseconds = 0

    init(_ setting: ClusterPlan.ClockSetting, since: Instant, resolution: Nanoseconds) {
        self.resolution = resolution
        self.offset = setting.offset
        self.drift = setting.drift
        self.since = since
    }

    /// Sets the clock's offset and drift from now on, as `atoll fault clock` does.
    mutating func setOffsetAndDrift(_ setting: ClusterPlan.ClockSetting, now: Instant) {
        (self.offset, self.drift, self.since) = (setting.offset, setting.drift, now)
    }

    /// Steps the clock, which keeps its rate and what it has gained by it.
    mutating func jumpClock(toOffset offset: Int64) { self.offset = offset }

    public func time(at instant: Instant) -> WallTime {
        var time = Int64(Self.epoch + self.offlineTime + instant.nanoseconds) + self.offset
        if self.drift != 0 {
            time += Int64(instant.since(self.since)) / 1_000_000 * Int64(self.drift)
        }
        guard self.resolution > 1 else { return WallTime(nanoseconds: UInt64(time)) }
        return WallTime(nanoseconds: UInt64(time) / self.resolution * self.resolution)
    }
}
