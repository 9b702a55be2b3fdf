/// A span of time in seconds since 1970, cut into periods from its beginning.
struct Periods: Equatable, Sendable {
    var from: Int
    var to: Int
    var length: Int

    func start(ofPeriodWith second: Int) -> Int {
        self.from + (second - self.from).floored(to: self.length)
    }
}

/// The samples of all metrics of a region, in bounded memory.
struct MetricStore: Sendable {
    /// A metric's samples of one unit; each is on all three tracks.
    private struct Series {
        let unit: String
        var seconds = Track(width: 1, kept: MonitoringLimits.secondsKept, seam: 60)
        var minutes = Track(width: 60, kept: MonitoringLimits.minutesKept, seam: 3_600)
        var hours = Track(width: 3_600, kept: MonitoringLimits.hoursKept, seam: 3_600)

        var bytes: Int { self.seconds.bytes + self.minutes.bytes + self.hours.bytes }

        /// Hours stand in for minutes that are gone, where periods are whole hours.
        func slots(_ periods: Periods, keepsSpread: Bool) -> [[Track.Slot]] {
            func slots(of track: Track, to end: Int = periods.to) -> [Track.Slot] {
                track.slots(from: periods.from, to: end, keepsSpread: keepsSpread)
            }
            guard periods.length % 60 == 0, periods.from % 60 == 0 else {
                return [slots(of: self.seconds)]
            }
            let recent = slots(of: self.minutes)
            guard periods.length % 3_600 == 0 else { return [recent] }
            return [slots(of: self.hours, to: min(periods.to, self.minutes.wholeFrom)), recent]
        }
    }

    private struct Entry {
        var series: [Series] = []
        /// The latest second that has data.
        var latest = 0
        /// Orders entries by when they were written.
        var turn = 0
        var bytes = 0

        mutating func add(_ tally: Tally, unit: String, at second: Int) {
            let place = self.series.firstIndex { $0.unit == unit } ?? self.series.count
            if place == self.series.count { self.series.append(Series(unit: unit)) }
            self.bytes -= self.series[place].bytes
            self.series[place].seconds.add(tally, at: second)
            self.series[place].minutes.add(tally, at: second)
            self.series[place].hours.add(tally, at: second)
            self.bytes += self.series[place].bytes
            self.latest = max(self.latest, second)
        }
    }

    private var entries: [Metric: Entry] = [:]
    private var turn = 0
    private(set) var bytes = 0

    mutating func record(_ tally: Tally, of metric: Metric, unit: String, at second: Int) {
        guard tally.count > 0 else { return }
        self.turn += 1
        func write(_ entry: inout Entry, turn: Int) -> Int {
            let before = entry.bytes
            if entry.series.isEmpty { entry.bytes = Self.bytes(of: metric) }
            entry.add(tally, unit: unit, at: second)
            entry.turn = turn
            return entry.bytes - before
        }
        let turn = self.turn
        let grown = write(&self.entries[metric, default: Entry()], turn: turn)
        self.bytes += grown
        if self.isFuller(thanTenths: 10) { self.makeRoom() }
    }

    /// What a metric takes before it has samples, roughly.
    private static func bytes(of metric: Metric) -> Int {
        metric.dimensions.reduce(1_024) { $0 + 96 + $1.name.utf8.count + $1.value.utf8.count }
    }

    private func isFuller(thanTenths tenths: Int) -> Bool {
        self.entries.count * 10 > MonitoringLimits.metricsMax * tenths
            || self.bytes * 10 > MonitoringLimits.storeBytesMax * tenths
    }

    private mutating func makeRoom() {
        let order = self.entries.map { ($0.value.turn, $0.key) }.sorted { $0.0 < $1.0 }
        for (_, metric) in order where self.isFuller(thanTenths: 9) { self.forget(metric) }
    }

    private mutating func forget(_ metric: Metric) {
        self.bytes -= self.entries.removeValue(forKey: metric)?.bytes ?? 0
    }

    mutating func forget(silentSince second: Int) {
        for metric in self.entries.filter({ $0.value.latest < second }).keys { self.forget(metric) }
    }

    /// Sorted; of those with data since a second.
    func metrics(since second: Int = 0, where isMeant: (Metric) -> Bool) -> [Metric] {
        self.entries.compactMap { $0.value.latest >= second && isMeant($0.key) ? $0.key : nil }
            .sorted()
    }

    func units(of metric: Metric) -> [String] { self.entries[metric]?.series.map(\.unit) ?? [] }

    /// Without a unit, of all units together.
    func tallies(of metric: Metric, unit: String?, _ periods: Periods, keepsSpread: Bool)
        -> PeriodTallies
    {
        let series = self.entries[metric]?.series.filter { unit == nil || $0.unit == unit } ?? []
        var runs = series.flatMap { $0.slots(periods, keepsSpread: keepsSpread) }
        if series.count > 1 { runs = [runs.joined().sorted { $0.second < $1.second }] }
        var out: [Track.Slot] = []
        var work = 0
        for run in runs {
            for slot in run {
                let start = periods.start(ofPeriodWith: slot.second)
                if out.last?.second == start {
                    out[out.count - 1].tally.merge(slot.tally, keepsSpread: keepsSpread)
                } else {
                    out.append(Track.Slot(second: start, tally: slot.tally))
                }
                work += 1
                if keepsSpread {
                    work += slot.tally.spreadWork + out[out.count - 1].tally.spreadWork
                }
            }
        }
        return PeriodTallies(slots: out, work: work)
    }

    func tallies(of stat: MetricStat, from: Int, to: Int) -> PeriodTallies {
        let periods = Periods(from: from, to: to, length: stat.period)
        let keepsSpread = stat.statistic.isPercentile
        return self.tallies(of: stat.metric, unit: stat.unit, periods, keepsSpread: keepsSpread)
    }
}

/// A metric's samples, summed up by period.
struct PeriodTallies {
    /// The periods that have data, the oldest first.
    var slots: [Track.Slot]
    /// What it took, as so many datapoints: a long period has many that nobody sees.
    var work: Int
}

/// One statistic of a metric, period by period.
struct MetricStat: Equatable, Sendable {
    var metric: Metric
    var statistic: Statistic
    var period: Int
    var unit: String?

    func datapoints(_ tallies: PeriodTallies) -> [Datapoint] {
        tallies.slots.compactMap { slot in
            slot.tally.value(of: self.statistic).map { Datapoint(second: slot.second, value: $0) }
        }
    }
}
