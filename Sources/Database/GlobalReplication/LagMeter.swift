public import Primitives

/// The replication lag metrics of one table and source region over one window.
public struct LagSummary: Equatable, Sendable {
    public var count: UInt64
    public var p50: Nanoseconds
    public var p90: Nanoseconds
    public var p99: Nanoseconds
    public var max: Nanoseconds
    public var mean: Nanoseconds

    public init(_ histogram: Histogram) {
        self.count = histogram.count
        self.p50 = histogram.quantile(perMille: 500)
        self.p90 = histogram.quantile(perMille: 900)
        self.p99 = histogram.quantile(perMille: 990)
        self.max = histogram.isEmpty ? 0 : histogram.max
        self.mean = histogram.mean
    }
}

/// A sliding one-minute window of per-second histograms.
public struct SlidingHistogram: Equatable, Sendable {
    public static let slotCount = 60
    public static let slotLength: Nanoseconds = .seconds(1)

    private struct Slot: Equatable, Sendable {
        var number: UInt64
        var histogram = Histogram()
    }

    /// Ascending by number; only seconds with samples have one.
    private var slots: [Slot] = []

    public init() {}

    /// Records a value in the current second.
    public mutating func record(_ value: Nanoseconds, now: Instant) {
        let number = now.nanoseconds / Self.slotLength
        let oldest = Self.oldestSlot(now: now, slots: Self.slotCount)
        while let first = self.slots.first, first.number < oldest { self.slots.removeFirst() }
        if self.slots.last.map({ $0.number < number }) ?? true {
            self.slots.append(Slot(number: number))
        }
        self.slots[self.slots.count - 1].histogram.record(value)
    }

    /// Returns the merged histogram of the last `seconds` (at most 60), including the current one.
    public func mergedHistogram(lastSeconds: Int, now: Instant) -> Histogram {
        precondition((1...Self.slotCount).contains(lastSeconds))
        let oldest = Self.oldestSlot(now: now, slots: lastSeconds)
        let newest = now.nanoseconds / Self.slotLength
        var merged = Histogram()
        for slot in self.slots where slot.number >= oldest && slot.number <= newest {
            merged.merge(slot.histogram)
        }
        return merged
    }

    private static func oldestSlot(now: Instant, slots: Int) -> UInt64 {
        let current = now.nanoseconds / self.slotLength
        return current - Swift.min(current, UInt64(slots - 1))
    }
}

/// Measures replication lag at the destination, for one table and source region.
///
/// A write's lag runs from its commit until readers can see it, on the reference clock. Samples are
/// windowed by **arrival**, because windowing by commit would hide lags longer than the window. A
/// stalled link yields no samples; the sender's ``BacklogMeter`` covers that case.
public struct LagMeter: Equatable, Sendable {
    private(set) public var lags = SlidingHistogram()
    /// The part of the lag that passed before the source sent the change.
    private(set) public var untilSent = SlidingHistogram()

    public init() {}

    /// Records the lag of an applied change; `sentAt` is known only for cross-region changes.
    ///
    /// The sample belongs to the window of `now`, which defaults to `appliedAt`. Returns the lag,
    /// or nil if it is unknown.
    @discardableResult
    public mutating func record(
        committedAt: Instant,
        sentAt: Instant = .zero,
        appliedAt: Instant,
        now: Instant? = nil
    ) -> Nanoseconds? {
        // A commit time far in the future predates a machine restart, so the lag is unknown. One
        // slightly ahead only means that the source's turn began later.
        guard committedAt.since(appliedAt) < .seconds(1) else { return nil }
        if sentAt > .zero {
            self.untilSent.record(sentAt.since(committedAt), now: now ?? appliedAt)
        }
        self.lags.record(appliedAt.since(committedAt), now: now ?? appliedAt)
        return appliedAt.since(committedAt)
    }

    /// Summarizes the changes that arrived in the last `seconds`.
    public func summary(lastSeconds seconds: Int, now: Instant) -> LagSummary {
        LagSummary(self.lags.mergedHistogram(lastSeconds: seconds, now: now))
    }
}
