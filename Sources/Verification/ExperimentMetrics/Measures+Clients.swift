import History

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

    /// Returns the requests to the subject's regions, weighted for coordinated omission.
    private func weighted(
        _ subject: Subject,
        during periods: [Span]
    ) -> [(attempt: Attempt, weight: Double)] {
        let regions = self.regions(subject)
        let attempts = self.attempts.filter { regions.contains($0.region) }
        guard !self.isOpenLoop else { return attempts.map { ($0, 1) } }
        let weights = RequestWeights(attempts, self.service).weights(during: periods)
        return zip(attempts, weights).map { ($0, $1) }
    }

    func availability(_ subject: Subject) -> Reading {
        if let calls = self.probeCalls(for: subject) { return self.availability(of: calls) }
        let periods = self.outages.map {
            Span($0.from, $0.until.map { $0 + Self.aftermath } ?? .max)
        }
        var (all, failed) = (0.0, 0.0)
        for (attempt, weight) in self.weighted(subject, during: periods)
        where self.isInTrouble(attempt, andAfter: Self.aftermath) {
            all += weight
            if !attempt.isGood { failed += weight }
        }
        guard all > 0 else { return .unknown(self.unused(subject)) }
        return .known(1_000_000 - min(1_000_000, UInt64((failed * 1_000_000 / all).rounded(.up))))
    }

    func unused(_ subject: Subject) -> String {
        "no request was made \(subject.region.map { "in \($0) " } ?? "")during a fault"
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
        if let calls = self.probeCalls(for: subject) {
            return Self.latency(subject.percentile, of: calls.map(\.wait))
        }
        let waits: [(wait: Wait, weight: Double)] = self.weighted(subject, during: [self.span])
            .filter { subject.kind ?? $0.attempt.kind == $0.attempt.kind }
            .map { attempt, weight in
                // A client that gave up knows only a lower bound.
                let length = min(attempt.end, self.span.until) - attempt.start
                return ((length, attempt.answer != .none), weight)
            }
            .sorted { Self.isShorter($0.wait, $1.wait) }
        guard var found = waits.last?.wait else { return .unknown("no such request was made") }
        // Counting from the slowest request keeps the maximum exact despite rounding.
        let total = waits.reduce(0) { $0 + $1.weight }
        var slower = 0.0
        for (wait, weight) in waits.reversed() {
            guard slower * 1_000 <= total * Double(1_000 - subject.percentile) else { break }
            found = wait
            slower += weight
        }
        return found.isOver
            ? .known(found.length) : .atLeast(found.length, "requests got no response")
    }

    typealias Wait = (length: HistoryTime, isOver: Bool)

    /// Orders waits by length; of two equal waits, the unfinished one is longer.
    private static func isShorter(_ one: Wait, _ other: Wait) -> Bool {
        (one.length, one.isOver ? 0 : 1) < (other.length, other.isOver ? 0 : 1)
    }

    /// Returns a percentile, given in thousandths, or nil if there are no waits.
    static func percentile(_ percentile: Int, of waits: [Wait]) -> Wait? {
        let sorted = waits.sorted(by: self.isShorter)
        return self.place(percentile, of: sorted.count).map { sorted[$0] }
    }

    /// The position of a percentile, in thousandths, among so many sorted values.
    static func place(_ percentile: Int, of count: Int) -> Int? {
        count == 0 ? nil : max(0, (count * percentile + 999) / 1_000 - 1)
    }
}
