public import Primitives

/// The figures of one window of one (table, source region).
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

/// A minute of histograms, a second each.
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

    /// Counts a value under the running second.
    public mutating func record(_ value: Nanoseconds, now: Instant) {
        let number = now.nanoseconds / Self.slotLength
        let oldest = Self.oldestSlot(now: now, slots: Self.slotCount)
        while let first = self.slots.first, first.number < oldest { self.slots.removeFirst() }
        if self.slots.last.map({ $0.number < number }) ?? true {
            self.slots.append(Slot(number: number))
        }
        self.slots[self.slots.count - 1].histogram.record(value)
    }

    /// Everything of the last `seconds` seconds (at most 60), the running second included.
    public func window(seconds: Int, now: Instant) -> Histogram {
        precondition((1...Self.slotCount).contains(seconds))
        let oldest = Self.oldestSlot(now: now, slots: seconds)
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

/// The destination's meter of one (table, source region): apply time minus commit time on the
/// reference clock, per change.
///
/// Windows go by **arrival**: by commit, no lag could show that is longer than its window. While
/// nothing arrives they are blind; that is why the sender's ``BacklogMeter`` stands beside it.
public struct LagMeter: Equatable, Sendable {
    private(set) public var lags = SlidingHistogram()
    /// Of the lags, what passed before a change was sent: the rest is the way.
    private(set) public var untilSent = SlidingHistogram()

    public init() {}

    /// A change that was committed at the source was applied here; it is known of changes between
    /// regions when they were sent.
    public mutating func applied(
        committedAt: Instant,
        sentAt: Instant = .zero,
        appliedAt: Instant
    ) {
        // From before the machine was started anew: its lag is unknown, not zero. A little
        // ahead is only a node whose turn began later.
        guard committedAt.since(appliedAt) < .seconds(1) else { return }
        if sentAt > .zero {
            self.untilSent.record(sentAt.since(committedAt), now: appliedAt)
        }
        self.lags.record(appliedAt.since(committedAt), now: appliedAt)
    }

    /// The changes that arrived in the last so many seconds.
    public func summary(lastSeconds seconds: Int, now: Instant) -> LagSummary {
        LagSummary(self.lags.window(seconds: seconds, now: now))
    }
}
