public import History

/// Figures of what clients saw.
extension Measures {
    /// By rank; of one region where the subject names it.
    func regions(_ subject: Subject) -> [RegionRank] {
        let all = self.names.regions.indices
        guard let name = subject.region else { return all.map { RegionRank($0) } }
        return all.filter { self.names.regions[$0] == name }.map { RegionRank($0) }
    }

    func attempts(in region: RegionRank) -> some Sequence<Attempt> {
        self.attempts.lazy.filter { $0.region == region }
    }

    /// A fault that is over costs clients some time yet: a restart costs them nothing but that.
    static let aftermath: HistoryTime = 2_000_000_000

    func availability(_ subject: Subject) -> Reading {
        let regions = self.regions(subject)
        let made = self.attempts.filter {
            regions.contains($0.region) && self.isInTrouble($0, andAfter: Self.aftermath)
        }
        guard !made.isEmpty else { return .unknown(self.unused(subject)) }
        let good = made.count(where: \.isGood)
        return .known(UInt64(good) * 1_000_000 / UInt64(made.count))
    }

    private func unused(_ subject: Subject) -> String {
        "no request was made \(subject.region.map { "in \($0) " } ?? "")during a fault"
    }

    /// Windows in which a region's clients were not served.
    public func windows(in region: RegionRank) -> [Span] {
        Availability.windows(self.attempts(in: region), in: self.span)
    }

    /// Windows in which a program was not served that may ask any region.
    var windowsOverall: [Span] { Availability.windows(self.attempts, in: self.span) }

    private var unavailableOverall: Reading {
        let length = self.windowsOverall.reduce(0) { $0 + $1.length }
        let lastFailure = self.attempts.last { !$0.isGood }?.start
        let isOver = self.attempts.contains { $0.isGood && $0.start >= lastFailure ?? 0 }
        // Who still waits has not been served, whoever else was.
        guard isOver, !self.attempts.contains(where: { $0.end == .max }) else {
            return .atLeast(length, "some requests were still failing when the run ended")
        }
        return .known(length)
    }

    func unavailable(_ subject: Subject) -> Reading {
        guard !subject.isOverall else { return self.unavailableOverall }
        var worst: HistoryTime?
        var isOver = true
        for region in self.regions(subject)
        where self.attempts.contains(where: {
            $0.region == region && self.isInTrouble($0, andAfter: 0)
        }) {
            let windows = self.windows(in: region)
            let length = windows.reduce(0) { $0 + $1.length }
            if length >= worst ?? 0 {
                worst = length
                isOver = windows.last.map { self.isOver($0, in: region) } ?? true
            }
        }
        guard let worst else { return .unknown(self.unused(subject)) }
        return isOver
            ? .known(worst) : .atLeast(worst, "service had not recovered when the run ended")
    }

    /// Somebody was served afterwards: there, or elsewhere once all was healed.
    ///
    /// Clients that have gone, or that ask no more, do not end an outage.
    private func isOver(_ window: Span, in region: RegionRank) -> Bool {
        self.attempts.contains {
            $0.isGood && $0.start >= window.until
                && ($0.region == region || $0.start >= self.healedAt ?? .max)
        }
    }

    func detection(_ subject: Subject) -> Reading {
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        let after = Span(self.trouble.from, self.span.until)
        let alarms = self.regions(subject).compactMap {
            Availability.alarm(self.attempts(in: $0), in: after)
        }
        guard let first = alarms.min() else { return .unknown("clients saw no failures") }
        // Of several faults the latest was noticed.
        let cause = self.outages.map(\.from).filter { $0 <= first }.max() ?? self.trouble.from
        return .known(first - min(first, cause))
    }

    func latency(_ subject: Subject) -> Reading {
        let regions = self.regions(subject)
        let spans = self.attempts
            .filter { regions.contains($0.region) && subject.kind ?? $0.kind == $0.kind }
            // Who gave up does not know how long the answer would have taken.
            .map { (length: min($0.end, self.span.until) - $0.start, isOver: $0.answer != .none) }
        guard let (length, isOver) = Self.percentile(subject.percentile, of: spans) else {
            return .unknown("no such request was made")
        }
        return isOver ? .known(length) : .atLeast(length, "requests got no response")
    }

    typealias Wait = (length: HistoryTime, isOver: Bool)

    /// Of equal ones that is the longer which is not over; nil of none.
    static func percentile(_ percentile: Int, of waits: [Wait]) -> Wait? {
        let sorted = waits.sorted {
            ($0.length, $0.isOver ? 0 : 1) < ($1.length, $1.isOver ? 0 : 1)
        }
        return self.place(percentile, of: sorted.count).map { sorted[$0] }
    }

    /// The position of a percentile, in thousandths, among so many sorted values.
    static func place(_ percentile: Int, of count: Int) -> Int? {
        count == 0 ? nil : max(0, (count * percentile + 999) / 1_000 - 1)
    }
}
