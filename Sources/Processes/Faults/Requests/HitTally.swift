public import ControlAPI

/// A process that applies rules and counts their hits.
public struct RuleSource: Hashable, Sendable {
    /// `the gateway`, or the name of a node.
    public var name: String
    /// Changes with each start of the process, which resets its counters.
    public var incarnation: UInt64

    public init(_ name: String, incarnation: UInt64) {
        (self.name, self.incarnation) = (name, incarnation)
    }
}

/// Sums the hits of one fault over its occurrences and over the processes that apply it.
///
/// The sum is known only if every process has reported its latest counters. Otherwise the tally
/// keeps the hits that it has seen, and gives the reason in place of the counters.
public struct HitTally: Sendable {
    private struct Entry {
        var source: RuleSource
        var status: RuleStatus
        var isCurrent = true
    }

    /// The rules that processes still have, as far as the supervisor knows.
    private var open: [Entry] = []
    private var closed = RuleStatus()
    /// Why some counters are permanently missing.
    private var loss: String?

    private static let hitsMax = 100

    public init() {}

    public var sourceNames: Set<String> { Set(self.open.map(\.source.name)) }

    /// Records the response to a change of rules, which lists those that remain and were removed.
    public mutating func confirm(_ source: RuleSource, rules: [RuleStatus], removed: [RuleStatus]) {
        self.handleRestartIfAny(of: source)
        let reported = Set((rules + removed).map(\.id))
        for entry in self.open where entry.source == source && !reported.contains(entry.status.id) {
            self.loss = "the final counters of \(source.name) were not received"
            self.closed.add(entry.status, keeping: Self.hitsMax)
        }
        self.open.removeAll { $0.source == source }
        self.open += rules.map { Entry(source: source, status: $0) }
        for status in removed { self.closed.add(status, keeping: Self.hitsMax) }
    }

    /// Records that a change with these rules got no response, and may have been applied.
    public mutating func markUnconfirmed(_ source: RuleSource, ids: [String]) {
        self.handleRestartIfAny(of: source)
        for id in ids
        where !self.open.contains(where: { $0.source == source && $0.status.id == id }) {
            self.open.append(Entry(source: source, status: RuleStatus { $0.id = id }))
        }
        self.refresh(source, rules: nil)
    }

    /// Records a poll of a process; `rules` is nil if it did not respond.
    ///
    /// A poll can overtake a change, so it neither adds nor removes a rule.
    public mutating func refresh(_ source: RuleSource, rules: [RuleStatus]?) {
        self.handleRestartIfAny(of: source)
        for index in self.open.indices where self.open[index].source == source {
            let known = self.open[index].status
            let status = rules?.first { $0.id == known.id }
            self.open[index].isCurrent = status != nil
            guard let status, status.matched >= known.matched, status.skipped >= known.skipped
            else { continue }
            self.open[index].status = status
        }
    }

    private mutating func handleRestartIfAny(of source: RuleSource) {
        for index in self.open.indices
        where self.open[index].source.name == source.name && self.open[index].source != source {
            let status = self.open[index].status
            self.loss = "\(source.name) exited and lost its counters"
            self.closed.add(status, keeping: Self.hitsMax)
            self.open[index] = Entry(source: source, status: RuleStatus { $0.id = status.id })
        }
    }

    /// The sum so far; after the fault's end, no process may still have its rule.
    public func report(hasEnded: Bool) -> RequestHits {
        var sum = self.closed
        for entry in self.open { sum.add(entry.status, keeping: Self.hitsMax) }
        let silent = self.open.first { hasEnded || !$0.isCurrent }
        return RequestHits {
            ($0.hits, $0.skipReason) = (sum.hits, sum.skipReason)
            $0.unknown = self.loss ?? silent.map { "\($0.source.name) did not report its counters" }
            guard $0.unknown == nil else { return }
            ($0.matched, $0.hitCount, $0.skipped) = (sum.matched, sum.hitCount, sum.skipped)
        }
    }
}

extension RuleStatus {
    fileprivate mutating func add(_ other: RuleStatus, keeping hitsMax: Int) {
        self.matched += other.matched
        self.hitCount += other.hitCount
        self.skipped += other.skipped
        self.hits = Array((self.hits + other.hits).suffix(hitsMax))
        self.skipReason = other.skipReason ?? self.skipReason
    }
}
