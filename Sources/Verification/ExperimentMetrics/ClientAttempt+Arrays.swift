import History

extension [ClientAttempt] {
    /// Joins lists into one in the order of the starts; of equal starts, the earlier list is first.
    static func merging(_ lists: [[ClientAttempt]]) -> [ClientAttempt] {
        let lists = lists.filter { !$0.isEmpty }
        guard lists.count > 1 else { return lists.first?.ordered { $0.start } ?? [] }
        var all: [ClientAttempt] = []
        all.reserveCapacity(lists.reduce(0) { $0 + $1.count })
        for list in lists { all += list }
        all.sort { $0.start < $1.start }
        return all
    }

    /// Returns the times at which the selected attempts were in flight, or had just ended.
    func times(
        until end: HistoryTime,
        lingering: HistoryTime = 1,
        where isIncluded: (ClientAttempt) -> Bool
    ) -> IntervalSet {
        [self].times(until: end, lingering: lingering, where: isIncluded)
    }
}

extension [[ClientAttempt]] {
    /// Returns the times at which the selected attempts of any list were in flight.
    func times(
        until end: HistoryTime,
        lingering: HistoryTime = 1,
        where isIncluded: (ClientAttempt) -> Bool
    ) -> IntervalSet {
        var spans: [HistoryInterval] = []
        for list in self {
            for attempt in list where isIncluded(attempt) {
                spans.append(
                    HistoryInterval(attempt.start, Swift.min(attempt.end, end) + lingering)
                )
            }
        }
        return IntervalSet(spans)
    }
}
