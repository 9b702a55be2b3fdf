public import Topology

/// Which clocks were set wrong, by how much, from when until when.
///
/// A stamp that is ahead of its time does not tell whose clock was: hybrid clocks count on from the
/// greatest stamp that they saw, so nodes whose own clocks are right carry it on.
public struct ClockLog: Equatable, Sendable {
    /// The time during which one clock was wrong in one way, in nanoseconds since 1970.
    public struct Span: Equatable, Sendable {
        public var node: String
        public var region: String
        public var effect: ClockSettings
        public var from: UInt64
        /// Nil while it lasts.
        public var until: UInt64?

        /// By how much it was off at a time; negative when behind.
        public func error(at time: UInt64) -> Int {
            let milliseconds = (time - min(time, self.from)) / 1_000_000
            return Int(self.effect.offsetNanoseconds) + Int(milliseconds)
                * Int(self.effect.driftPPM)
        }

        public func covers(_ time: UInt64) -> Bool {
            self.from <= time && time <= self.until ?? .max
        }

        /// How far it was off when it had shown most, up to a time; nil if it began later.
        fileprivate func lastError(by time: UInt64) -> (error: Int, at: UInt64)? {
            guard self.from <= time else { return nil }
            let last = min(self.until ?? time, time)
            return (self.error(at: last), last)
        }
    }

    /// Who was off, and by how much.
    public struct Culprit: Equatable, Sendable {
        public var region: String
        /// The nodes whose clocks it may have been; empty for all of the region.
        public var nodes: [String]
        public var error: Int
    }

    /// How many nodes each region has.
    private var sizes: [String: Int]
    public private(set) var spans: [Span] = []

    private static let spansMax = 2_000

    /// - Parameter regions: the region of each node.
    public init(regions: [String]) {
        self.sizes = Dictionary(regions.map { ($0, 1) }, uniquingKeysWith: +)
    }

    /// Nodes have come or gone.
    public mutating func follow(regions: [String]) { self.sizes = ClockLog(regions: regions).sizes }

    // MARK: Recording

    /// A clock is about to be set so.
    public mutating func begin(
        _ node: String,
        of region: String,
        _ effect: ClockSettings,
        at time: UInt64
    ) {
        let isKnown = self.spans.contains {
            $0.node == node && $0.effect == effect && $0.until == nil
        }
        guard effect != ClockSettings.exact, !isKnown else { return }
        self.spans.append(Span(node: node, region: region, effect: effect, from: time))
        if self.spans.count > Self.spansMax { self.spans.removeFirst() }
    }

    /// A clock is set so by now: what it was before is over.
    public mutating func settle(_ node: String, _ effect: ClockSettings, at time: UInt64) {
        for place in self.spans.indices
        where self.spans[place].node == node && self.spans[place].until == nil
            && self.spans[place].effect != effect
        {
            self.spans[place].until = time
        }
    }

    // MARK: Asking

    /// Between setting a clock and writing it down.
    private static let tolerance = 10_000_000

    /// Whose clock gave a stamp of a region that was so far ahead of its time, or behind it.
    ///
    /// Ahead: the region's own, if it was off then; else one that had shown such a time before. Nil
    /// when clocks of several regions had, or none that is known.
    func culprit(stamp: UInt64, of region: String, lead: Int) -> Culprit? {
        let issued = UInt64(clamping: Int(clamping: stamp) - lead)
        guard lead > 0 else { return self.laggard(stamp, of: region, committedAt: issued) }
        let suspects = self.spans.compactMap { span -> (span: Span, error: Int)? in
            guard let last = span.lastError(by: issued), last.error > 0,
                Int(clamping: last.at) + last.error >= Int(clamping: stamp) - Self.tolerance
            else { return nil }
            return (span, last.error)
        }
        let own = suspects.filter { $0.span.region == region && $0.span.covers(issued) }
        return self.culprit(own.isEmpty ? suspects : own)
    }

    /// Nobody else can make a stamp late: the region's own clock was behind when it issued it.
    ///
    /// That was before the commit, and when the clock showed the stamp at the latest: a hybrid one
    /// that an earlier stamp holds up issues the same times sooner.
    private func laggard(_ stamp: UInt64, of region: String, committedAt: UInt64) -> Culprit? {
        self.culprit(
            self.spans.compactMap { span in
                let error = span.error(at: committedAt)
                let shownAt = UInt64(clamping: Int(clamping: stamp) - error)
                guard span.region == region, error < 0, span.covers(min(shownAt, committedAt))
                else { return nil }
                return (span, error)
            }
        )
    }

    private func culprit(_ suspects: [(span: Span, error: Int)]) -> Culprit? {
        guard let latest = suspects.max(by: { $0.span.from < $1.span.from }),
            suspects.allSatisfy({ $0.span.region == latest.span.region })
        else { return nil }
        let nodes = Set(suspects.map(\.span.node))
        let isAll = nodes.count == self.sizes[latest.span.region]
        return Culprit(
            region: latest.span.region,
            nodes: isAll ? [] : nodes.sorted(),
            error: latest.error
        )
    }

    // MARK: On disk

    /// A line a span: node, region, offset, drift, from and until.
    public var text: String {
        self.spans.map { span in
            "\(span.node) \(span.region) \(span.effect.offsetNanoseconds) \(span.effect.driftPPM) "
                + "\(span.from) \(span.until.map { "\($0)" } ?? "-")\n"
        }.joined()
    }

    /// Adds what ``text`` told of a cluster that has ended since: no clock of it goes on.
    public mutating func take(_ text: String, endedBy time: UInt64) {
        let former = text.split(separator: "\n").compactMap { line -> Span? in
            let words = line.split(separator: " ")
            guard words.count == 6, let offset = Int64(words[2]), let drift = Int32(words[3]),
                let from = UInt64(words[4])
            else { return nil }
            return Span(
                node: String(words[0]),
                region: String(words[1]),
                effect: ClockSettings(offsetNanoseconds: offset, driftPPM: drift),
                from: from,
                until: UInt64(words[5]) ?? time
            )
        }
        self.spans = (former + self.spans).suffix(Self.spansMax)
    }
}
