/// Computes what a shop's customers experienced, from their ledger alone.
struct ShopOracle {
    private typealias Entry = ShopCustomers.Entry

    private let shop: Shop
    private let ledger: [Entry]
    /// The longest time for which a read was stale before the trouble.
    private let usualStaleness: Bounds

    init(_ shop: Shop, _ ledger: [ShopCustomers.Entry]) {
        let early = ledger.filter { $0.start < shop.from && $0.staleTrouble != nil }
        self.shop = shop
        self.ledger = ledger
        let ended = early.filter { $0.start + $0.staleness.high < shop.from }
        self.usualStaleness = Bounds(
            ended.map(\.staleness.low).max() ?? 0,
            early.map(\.staleness.high).max() ?? 0
        )
    }

    /// Returns whether an answer was certainly wrong, and whether it may have been.
    private func isWrong(_ entry: Entry) -> (certainly: Bool, possibly: Bool) {
        if case .wrong = entry.tries.last?.truth { return (true, true) }
        guard let trouble = entry.staleTrouble else { return (false, false) }
        // Without `recheck` or `fresh`, old data is wrong and a 404 is an error.
        guard self.shop.freshness != .none else { return (trouble == .cache, trouble == .cache) }
        let limit = self.shop.stalenessMax ?? .infinity
        return (entry.staleness.low >= limit, limit < .infinity && entry.staleness.high >= limit)
    }

    var wrongAnswers: Bounds {
        let results = self.ledger.map(self.isWrong)
        return Bounds(
            Double(results.count(where: \.certainly)),
            Double(results.count(where: \.possibly))
        )
    }

    var staleReads: Bounds {
        let results = self.ledger.filter { $0.staleTrouble != nil }.map(self.isWrong)
        return Bounds(
            Double(results.count { !$0.possibly }),
            Double(results.count { !$0.certainly })
        )
    }

    /// Returns whether a customer certainly had no service at a step, and whether that may be so.
    private func isUnserved(_ entry: Entry) -> (certainly: Bool, possibly: Bool) {
        if case .unavailable = entry.tries[0].truth {
            let isSaved = entry.tries.contains {
                !$0.truth.isUnavailable && $0.end <= entry.start + 1
            }
            return (!isSaved, true)
        }
        guard let trouble = entry.staleTrouble, self.shop.stalenessMax == nil else {
            return (false, false)
        }
        guard self.shop.freshness != .none else { return (trouble != .cache, trouble != .cache) }
        // The usual staleness is known only roughly, so a clear excess is required.
        let isLate = entry.start >= self.shop.from
        // A paused index stays stale until it resumes, also after the customer has stopped reading.
        let paused = trouble == .pausedIndex ? self.shop.until - entry.start : 0
        return (
            isLate && max(entry.staleness.low, paused) > 2 * self.usualStaleness.high,
            isLate && entry.staleness.high > self.usualStaleness.low
        )
    }

    /// The longest time in which the customers of one location had no service at some step.
    var rto: Bounds {
        let gap = 2 / self.shop.rate
        var bounds = Bounds(0, 0)
        let measured = self.ledger.filter {
            $0.start >= self.shop.from && $0.start < self.shop.end - 1
        }
        for own in Dictionary(grouping: measured, by: { [$0.location, $0.step] }).values {
            // A later step gets no calls while an earlier one fails, so each gap ends a period.
            var start = own[0].start
            for (previous, entry) in zip(own, own.dropFirst()) {
                let isDown = self.isUnserved(previous).certainly && self.isUnserved(entry).certainly
                if !isDown || entry.start - previous.start > 3 * gap { start = entry.start }
                bounds.low = max(bounds.low, entry.start - start)
            }
        }
        let doubtful = self.ledger.filter {
            self.isUnserved($0).possibly && $0.start + 2 > self.shop.from
        }
        if let first = doubtful.map(\.start).min(),
            let last = doubtful.compactMap(\.tries.last?.end).max()
        {
            bounds.high =
                last + 3 > self.shop.end
                ? .infinity : last - first + self.shop.pause + 2 * gap + 0.3
        }
        bounds.low = max(0, bounds.low - max(0.3, bounds.low / 10) - 2 * gap)
        return bounds
    }

    /// The share of the journeys during the trouble that had no service.
    var unavailability: Bounds {
        let journeys = Dictionary(grouping: self.ledger, by: \.journey).values
        let share = { (margin: Seconds, isUnserved: (Entry) -> Bool) -> Double in
            let period = { (margin: Seconds) in
                journeys.filter {
                    self.shop.from - margin <= $0[0].start
                        && $0[0].start < self.shop.until + 2 + margin
                }
            }
            return Double(period(margin).count { $0.contains(where: isUnserved) })
                / Double(max(1, period(-margin).count))
        }
        let hasFailures = share(3) { self.isUnserved($0).possibly } > 0
        // The worst step can have a higher share than the journeys, so any failure permits a FAIL.
        return Bounds(
            share(-0.5) { self.isUnserved($0).certainly } / (self.shop.evacuates ? 1.5 : 1),
            hasFailures ? 1 : 0
        )
    }

    /// Returns the trouble behind most wrong answers, stale reads or unserved steps.
    func mainTrouble(ofWrong isWrong: Bool, stale isStale: Bool) -> Shop.Trouble? {
        let troubles = self.ledger.compactMap { entry -> Shop.Trouble? in
            if isWrong {
                return self.isWrong(entry).possibly ? entry.tries.last?.truth.trouble : nil
            }
            if isStale { return entry.staleTrouble }
            return self.isUnserved(entry).possibly ? entry.tries[0].truth.trouble : nil
        }
        return Shop.Trouble.allCases.filter(troubles.contains).max { left, right in
            troubles.count { $0 == left } < troubles.count { $0 == right }
        }
    }
}

extension ShopCustomers.Entry {
    fileprivate var staleTrouble: Shop.Trouble? {
        if case .stale(let trouble) = self.tries.last?.truth { trouble } else { nil }
    }
}

extension ShopService.Truth {
    fileprivate var isUnavailable: Bool { if case .unavailable = self { true } else { false } }

    fileprivate var trouble: Shop.Trouble? {
        switch self {
        case .unavailable(let trouble), .stale(let trouble), .wrong(let trouble): trouble
        case .right, .refused: nil
        }
    }
}
