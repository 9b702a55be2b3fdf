import Checkers
import History

/// Measures the downtime of a program's reads, or of its writes, from their successes.
///
/// A program chooses when to send, so silence can be an outage or a pause. A steady rate before the
/// fault distinguishes the two. Without one, the gaps between successes are an upper bound, and the
/// failures inside those gaps are a lower bound.
struct ProgramDowntime {
    /// The requests that had succeeded by ``end``, in the order of their ends.
    private let successes: [Attempt]
    /// The time from start to end of each request that failed or was slow, by start.
    private let failures: [Span]
    private let failedRegions: Set<RegionRank>
    private let firstStart: HistoryTime
    private let faults: FaultPeriods
    private let end: HistoryTime
    private let ending: Observation.Ending
    private var downtime: Downtime

    /// The loss of a smaller share of the traffic drowns in the variation of the rest.
    private static let partMin = 0.3
    /// A smaller share of the traffic is that of health checks rather than of customers.
    private static let customerPartMin = 0.05
    /// A rate that has held for this long at the end of a run has recovered.
    private static let recoveryMax: HistoryTime = 3_000_000_000

    /// `attempts` are in the order of their starts, and all started by `end`.
    init(
        _ source: Downtime.Source,
        _ attempts: [Attempt],
        faults: FaultPeriods,
        end: HistoryTime,
        ending: Observation.Ending
    ) {
        let failed = attempts.filter { !$0.isGood && $0.end > faults.start }
        self.successes = attempts.filter { $0.answer == .served && $0.end <= end }
            .sorted { $0.end < $1.end }
        self.failures = failed.map { Span($0.start, min($0.end, end)) }
        self.failedRegions = Set(failed.map(\.region))
        self.firstStart = attempts.first?.start ?? end
        (self.faults, self.end, self.ending) = (faults, end, ending)
        self.downtime = Downtime(source: source)
        self.downtime.doubt =
            "the program's \(source.rawValue) are too sparse or irregular to tell a pause from an "
            + "outage; send at least 5 per second, steadily from 2 s before the fault, or add "
            + "--probe URL"
    }

    /// `errorWindow` returns the longest period in which a region failed most of these requests.
    consuming func measure(errorWindow: () -> HistoryTime) -> Downtime {
        let start = self.faults.start
        guard let baseline = Baseline(self.successes.prefix { $0.end < start }, fault: start) else {
            self.addGaps()
            self.addOpenGap()
            // Short gaps do not rule out that only a part of the program was served.
            self.downtime.high = max(self.downtime.high, errorWindow())
            return self.downtime
        }
        let regions = self.failedRegions
        let affected = baseline.successes.count { regions.contains($0.region) }
        let part = Double(affected) / Double(baseline.successes.count)
        let resolution = self.addDips(below: baseline, part: part < Self.partMin ? 1 : part)
        self.addGaps()
        guard (Self.customerPartMin..<Self.partMin).contains(part) else {
            // Noise can hide a short outage of a part of the traffic, but not its errors.
            if resolution > max(self.downtime.high, Downtime.precision) {
                self.downtime.high = max(self.downtime.high, min(errorWindow(), resolution))
            }
            return self.downtime
        }
        let window = errorWindow()
        if window > self.downtime.high {
            self.downtime.high = window
            self.downtime.doubt =
                "\(self.downtime.source.rawValue) kept failing in a region that had only "
                + "\(Int(part * 100))% of them; use rto in REGION, or add --probe URL"
        }
        return self.downtime
    }

    // MARK: Steady traffic

    /// Returns the length of the shortest outage that stands out from the noise.
    private mutating func addDips(below baseline: Baseline, part: Double) -> HistoryTime {
        let threshold = Downtime.threshold(ofPart: part)
        let demand = threshold * baseline.rate
        // A random walk with this drift falls by more than the first term with probability e⁻¹⁶.
        let noise = max(
            8 * baseline.dispersion / (1 - threshold),
            2 * demand * Double(baseline.longestPause),
            1.5
        )
        let recovery = max(noise, (baseline.rate - demand) * Double(Downtime.second))
        var last = baseline.successes.last?.end ?? self.faults.start
        var curve = SurplusCurve(start: last, noise: noise, recovery: recovery)
        var (level, nextFailure, failedUntil): (Double, Int, HistoryTime) = (0, 0, 0)
        for success in self.successes[baseline.successes.endIndex...] {
            while nextFailure < self.failures.count, self.failures[nextFailure].from < success.end {
                failedUntil = max(failedUntil, self.failures[nextFailure].until)
                nextFailure += 1
            }
            // A client that waits for slower responses sends fewer requests, but it is served.
            let duration = success.end - success.start
            let isAlone = failedUntil <= success.start
            let excused = isAlone ? duration - min(duration, baseline.latency) : 0
            let pause = success.end - last
            level -= demand * Double(pause - min(pause, excused))
            curve.add(level, at: success.end)
            level += 1
            curve.add(level, at: success.end)
            last = success.end
        }
        curve.add(level - demand * Double(self.end - last), at: self.end)
        for dip in curve.finishedDips.compactMap(self.faults.caused) {
            self.downtime.add(dip, slack: baseline.longestPause)
        }
        if let dip = curve.openDip.flatMap(self.faults.caused) {
            self.addOpenDip(dip, slack: baseline.longestPause)
        } else if let gap = self.lastGap, self.failedTime(in: gap) != nil,
            gap.length >= Downtime.periodMin || self.ending != .complete
        {
            self.downtime.unfinished = gap
        }
        return HistoryTime(noise / (demand - (1 - part) * baseline.rate))
    }

    /// Decides whether the last dip was over, although its recovery is not confirmed.
    private mutating func addOpenDip(_ dip: Span, slack: HistoryTime) {
        if self.ending == .programExited, self.failedTime(in: dip) == nil {
            // The program may have finished this part of its work.
            self.downtime.high = max(self.downtime.high, self.faults.overlap(dip)?.length ?? 0)
            return
        }
        self.downtime.add(dip, slack: slack)
        guard self.end - dip.until < max(Self.recoveryMax, 3 * slack) else { return }
        let previous = self.successes.last { $0.end < dip.until }?.end ?? dip.from
        let hasResumed =
            self.successes.last?.end ?? 0 >= dip.until
            && !self.failures.contains { $0.from >= dip.until }
            && 2 * (dip.until - max(previous, dip.from)) >= dip.length
        // Only a run that goes on can confirm the first successes after a silence.
        guard !hasResumed || self.ending == .complete else { return }
        self.downtime.unfinished = dip
        self.downtime.isCertainlyDown = !hasResumed && dip.length >= Downtime.second + slack
    }

    // MARK: Gaps between successes

    /// The time from the last success until the end.
    private var lastGap: Span? {
        self.faults.caused(Span(self.successes.last?.end ?? self.firstStart, self.end))
    }

    /// Returns the time from the first failure in a gap to the end of the last one.
    private func failedTime(in gap: Span) -> Span? {
        // A request that was in flight when the first fault started belongs to the first gap.
        let since = gap.from <= self.faults.start ? 0 : gap.from
        let inside = self.failures[self.failures.end { $0.from < since }...]
            .prefix { $0.from < gap.until }
        guard let from = inside.first?.from, let until = inside.map(\.until).max() else {
            return nil
        }
        return Span(max(from, gap.from), min(until, gap.until))
    }

    private mutating func addGaps() {
        let (times, dips) = (self.successes.map(\.end), self.downtime.periods)
        for (from, until) in zip([self.firstStart] + times, times + [self.end])
        where Span(from, until).length >= Downtime.periodMin {
            guard let gap = self.faults.caused(Span(from, until)) else { continue }
            guard let failed = self.failedTime(in: gap) else {
                // Without a failure or an active fault, silence is a pause.
                self.downtime.high = max(self.downtime.high, self.faults.overlap(gap)?.length ?? 0)
                continue
            }
            self.downtime.high = max(self.downtime.high, gap.length)
            guard failed.length >= Downtime.periodMin else { continue }
            self.downtime.low = max(self.downtime.low, failed.length)
            if !dips.contains(where: { $0.from <= gap.from && gap.until <= $0.until }) {
                self.downtime.periods.append(gap)
            }
        }
    }

    /// Without a baseline, a recovery takes a success after every failure and every fault's start.
    private mutating func addOpenGap() {
        guard let gap = self.lastGap else { return }
        if let failed = self.failedTime(in: gap) {
            self.downtime.unfinished = gap
            self.downtime.isCertainlyDown =
                failed.length >= Downtime.second && 2 * failed.length >= gap.length
        } else if self.ending == .complete, gap.from <= self.faults.lastStart {
            self.downtime.unfinished = gap
        }
    }
}
