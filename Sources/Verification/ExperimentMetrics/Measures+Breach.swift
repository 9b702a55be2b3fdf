import Checkers
public import History

extension Measures {
    /// When a limit was first passed, for figures that only grow.
    ///
    /// - Returns: nil where there is no such moment.
    public func breach(of expectation: Expectation) -> HistoryTime? {
        let subject = expectation.subject
        guard expectation.relation.isUpperBound else { return nil }
        let room =
            expectation.relation == .below ? max(1, expectation.limit) - 1 : expectation.limit
        switch subject.figure {
        case .lost:
            let times =
                self.lost.map(\.winner?.time) + self.leftBehind.map { Optional($0.returnedAt) }
            return self.lossTime(number: room, times)
        case .overwritten:
            return self.lossTime(number: room, self.lost.map(\.winner?.time))
        case .unavailable, .degraded: return self.exhaustion(of: expectation.limit, subject)
        case .rto, .errorWindow:
            let periods =
                subject.figure == .rto
                ? self.downtimes(subject).flatMap(\.periods) : self.errorWindows(subject)
            return periods.filter { $0.length > room }.map { $0.from + expectation.limit }.min()
        case .converged: return self.healedAt.map { $0 + expectation.limit }
        default: return nil
        }
    }

    /// When so many were lost and another one followed.
    private func lossTime(number: UInt64, _ times: [HistoryTime?]) -> HistoryTime? {
        let known = times.compactMap { $0 }.sorted()
        return number < known.count ? known[Int(number)] : nil
    }

    /// When windows add up to so much.
    private func exhaustion(of limit: HistoryTime, _ subject: Subject) -> HistoryTime? {
        let regions: [RegionRank?] = subject.isOverall ? [nil] : self.regions(subject)
        let all = regions.map { self.windows(subject.figure, in: $0) }
        return all.compactMap { windows -> HistoryTime? in
            var rest = limit
            for window in windows {
                if window.length > rest { return window.from + rest }
                rest -= window.length
            }
            return nil
        }.min()
    }
}
