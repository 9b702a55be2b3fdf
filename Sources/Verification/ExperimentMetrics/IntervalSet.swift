import Checkers
import History

/// A set of times, as sorted intervals that are not empty and do not overlap.
///
/// Intervals that only touch stay separate: the success between two gaps ends the first one.
struct IntervalSet: Sendable {
    private(set) var intervals: [HistoryInterval] = []

    init(_ intervals: [HistoryInterval] = []) {
        for next in intervals.selecting({ $0.length > 0 }).ordered(by: { $0.from }) {
            if let last = self.intervals.last, next.from < last.until {
                self.intervals[self.intervals.count - 1].until = max(last.until, next.until)
            } else {
                precondition(next.from < next.until, "an interval is not empty")
                self.intervals.append(next)
            }
        }
    }

    var length: HistoryTime { self.intervals.reduce(0) { $0 + $1.length } }
    var longest: HistoryTime { self.intervals.map(\.length).max() ?? 0 }

    /// Returns the parts of the set that lie within a period.
    func parts(in period: HistoryInterval) -> [HistoryInterval] {
        self.intervals[self.intervals.partitionPoint { $0.until <= period.from }...]
            .prefix { $0.from < period.until }
            .map { HistoryInterval(max($0.from, period.from), min($0.until, period.until)) }
    }

    func overlaps(_ period: HistoryInterval) -> Bool {
        let index = self.intervals.partitionPoint { $0.until <= period.from }
        return index < self.intervals.count && self.intervals[index].from < period.until
    }

    /// Whether each interval of `other` lies within a single interval of this set.
    ///
    /// It follows that `other.longest <= self.longest`.
    func covers(_ other: IntervalSet) -> Bool {
        other.intervals.allSatisfy { self.parts(in: $0) == [$0] }
    }

    /// Returns the share of `window` that lies in the set, or 0 if `window` is empty.
    func share(of window: IntervalSet) -> Double {
        let (part, whole) = (self.intersection(window).length, window.length)
        precondition(part <= whole, "the intervals of a set do not overlap")
        return Double(part) / Double(max(1, whole))
    }

    /// Returns the time from the set's first to its last moment within a period.
    func extent(in period: HistoryInterval) -> HistoryInterval? {
        let parts = self.parts(in: period)
        return parts.last.map { HistoryInterval(parts[0].from, $0.until) }
    }

    func union(_ other: IntervalSet) -> IntervalSet {
        IntervalSet(self.intervals + other.intervals)
    }

    func intersection(_ other: IntervalSet) -> IntervalSet {
        IntervalSet(self.intervals.flatMap(other.parts))
    }

    func subtracting(_ other: IntervalSet) -> IntervalSet {
        let gaps = zip([0] + other.intervals.map(\.until), other.intervals.map(\.from) + [.max])
        return self.intersection(IntervalSet(gaps.map { HistoryInterval($0, $1) }))
    }
}
