public import History

/// A stretch of time, in nanoseconds of the history's clock.
public struct HistoryInterval: Equatable, Sendable {
    public var from: HistoryTime
    public var until: HistoryTime

    public init(_ from: HistoryTime, _ until: HistoryTime) {
        self.from = from
        self.until = until
    }

    public var length: HistoryTime { self.until - min(self.from, self.until) }

    /// The bin of some width in which a time lies; the first or the last for one outside.
    func binIndex(of time: HistoryTime, width: HistoryTime) -> Int {
        Int((min(max(time, self.from), self.until) - self.from) / width)
    }

    func extended(before: HistoryTime = 0, after: HistoryTime = 0) -> HistoryInterval {
        HistoryInterval(self.from - min(self.from, before), self.until + after)
    }
}
