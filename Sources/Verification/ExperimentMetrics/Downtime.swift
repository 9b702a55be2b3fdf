import History

/// The periods in which one kind of request was down, and bounds on the longest one.
public struct Downtime: Sendable {
    public enum Source: String, Sendable { case reads, writes, probe }

    public var source: Source
    public var periods: [Span] = []
    /// The service was certainly down for this long at a time.
    var low: HistoryTime = 0
    /// The service was down for at most this long at a time, unless ``unfinished`` is set.
    var high: HistoryTime = 0
    /// Why the bounds may be far apart, and what would narrow them.
    var inconclusiveReason: String?
    /// The period whose end was not confirmed when the observation ended.
    public var unfinished: Span?
    /// Whether ``unfinished`` is certainly an outage rather than a pause.
    var isCertainlyDown = false

    /// The share of normal traffic below which a service is down.
    ///
    /// It is slightly above one half, so that noise does not decide the case of exactly one half.
    private static let threshold = 0.55
    /// Shorter periods count as zero.
    static let periodMin: HistoryTime = 100_000_000
    /// Bounds that are no further apart than this, or than a tenth, are one value.
    static let precision: HistoryTime = 300_000_000
    static let second: HistoryTime = 1_000_000_000

    /// Returns the threshold, as a share of all traffic, when only `part` of it can fail.
    static func threshold(ofPart part: Double) -> Double { 1 - part + self.threshold * part }

    /// Adds a period of which `slack` may have been an ordinary pause.
    mutating func add(_ period: Span, slack: HistoryTime = 0) {
        guard period.length >= Self.periodMin else { return }
        self.periods.append(period)
        self.low = max(self.low, period.length - min(slack, period.length))
        self.high = max(self.high, period.length)
    }

    /// Raises the upper bound to a period that may have been an outage.
    mutating func raiseUpperBound(to length: HistoryTime, because reason: String) {
        guard length > self.high + max(Self.precision, self.high / 10) else { return }
        (self.high, self.inconclusiveReason) = (length, reason)
    }
}

/// The faults of a run, as far as they decide which periods count as downtime.
struct FaultPeriods {
    private let outages: [Outage]
    /// The starts of the first and of the last fault.
    let start: HistoryTime
    let lastStart: HistoryTime

    /// Silence that starts later than this after a heal is a pause.
    private static let aftermath: HistoryTime = 15_000_000_000

    init(_ outages: [Outage]) {
        self.outages = outages
        self.start = outages.map(\.from).min() ?? 0
        self.lastStart = outages.map(\.from).max() ?? 0
    }

    /// Returns the part of a period after the first fault, or nil if there is none.
    func clipped(_ period: Span) -> Span? {
        period.until > self.start ? Span(max(period.from, self.start), period.until) : nil
    }

    /// Returns whether a period of silence is close enough to a fault to be its doing.
    func isNear(_ period: Span) -> Bool {
        self.outages.contains {
            period.until > $0.from && period.from <= $0.until.map { $0 + Self.aftermath } ?? .max
        }
    }

    /// Returns the part of a period from its first to its last moment with an active fault.
    func overlap(_ period: Span) -> Span? {
        let parts = self.outages
            .map { Span(max($0.from, period.from), min($0.until ?? .max, period.until)) }
            .filter { $0.length > 0 }
        guard let from = parts.map(\.from).min(), let until = parts.map(\.until).max() else {
            return nil
        }
        return Span(from, until)
    }
}
