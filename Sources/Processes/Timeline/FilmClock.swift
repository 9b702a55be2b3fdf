import Glibc

/// Turns times of the loop's clock into those of a film.
///
/// The loop's clock stands still while the machine sleeps, and people's clocks do not: a film goes
/// on by as much, with nothing in it.
public struct FilmClock {
    /// On the loop's clock.
    private let startedAt: UInt64
    /// How long the machine had slept by then; ascending.
    private var sleeps: [(at: UInt64, total: UInt64)] = []
    private let sleptBefore: UInt64

    /// Clocks are read one after the other.
    private static let sleepMin: UInt64 = 1_000_000_000
    private static let sleepsMax = 100

    init(startedAt: UInt64) { self.init(startedAt: startedAt, slept: Self.slept) }

    public init(startedAt: UInt64, slept: UInt64) {
        self.startedAt = startedAt
        self.sleptBefore = slept
    }

    /// Notices that the machine has slept.
    public mutating func look(now: UInt64) { self.look(now: now, slept: Self.slept) }

    /// `slept` is how long the machine has slept since it was switched on.
    public mutating func look(now: UInt64, slept: UInt64) {
        let total = slept - min(slept, self.sleptBefore)
        guard total >= (self.sleeps.last?.total ?? 0) + Self.sleepMin else { return }
        self.sleeps.append((now, total))
        if self.sleeps.count > Self.sleepsMax { self.sleeps.removeFirst() }
    }

    /// Microseconds since the film's beginning.
    public func time(_ at: UInt64) -> UInt64 {
        let slept = self.sleeps.last { $0.at <= at }?.total ?? 0
        return (at - min(at, self.startedAt) + slept) / 1_000
    }

    /// Nanoseconds since the machine was switched on.
    private static var slept: UInt64 {
        var (all, awake) = (timespec(), timespec())
        clock_gettime(CLOCK_MONOTONIC, &awake)
        clock_gettime(CLOCK_BOOTTIME, &all)
        let difference =
            (all.tv_sec - awake.tv_sec) * 1_000_000_000 + all.tv_nsec - awake.tv_nsec
        return UInt64(max(0, difference))
    }
}
