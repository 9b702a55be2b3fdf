/// A script that two regions, a race or a fault may make differ from one copy.
public struct Trial: Sendable {
    public typealias Kind = RunReport.Trial.Kind

    public let kind: Kind
    /// Such as `rivals-1`.
    ///
    /// The same journey and application always give the same names.
    public fileprivate(set) var name = ""
    public let title: String
    public let script: Script
}

/// Lists the trials of a journey.
///
/// A trial is one order of calls and deliveries, with at most one untimely event: a race, a failed
/// write, a kill, a cut or an expiry. In the TaxDC study of 104 distributed concurrency bugs, 92%
/// needed only one, so the planner does not combine them.
public struct TrialPlanner {
    let profile: JourneyProfile
    private var trials: [Trial] = []
    private var counts: [Trial.Kind: Int] = [:]
    /// The number of trials beyond the planner's limits; a lower bound.
    public internal(set) var unlistedCount = 0

    /// The most requests, writes and items of one call that get a trial, as in a full transaction.
    static let positionsMax = 100
    /// The number of trials in the first round.
    public static let firstRoundCount = 200

    /// All trials in two rounds, each with the quickest first.
    ///
    /// The first round has the quickest of every kind, so that a budget costs no whole kind.
    public var ordered: [Trial] {
        let costs = self.trials.map { ($0.kind.stage, $0.script.calls.count) }
        let byCost = self.trials.indices.sorted { costs[$0] < costs[$1] }
        var counts: [Trial.Kind: Int] = [:]
        let ranked = byCost.map { self.trials[$0] }.enumerated().map { index, trial in
            counts[trial.kind, default: 0] += 1
            return (rank: counts[trial.kind, default: 0], index: index, trial: trial)
        }.sorted { $0.rank < $1.rank }
        let rounds = [ranked.prefix(Self.firstRoundCount), ranked.dropFirst(Self.firstRoundCount)]
        return rounds.flatMap { $0.sorted { $0.index < $1.index }.map(\.trial) }
    }

    public init(_ profile: JourneyProfile) {
        self.profile = profile
        self.planPlainJourneys()
        self.planOrders(in: 0, and: 1)
        if profile.canCutCopies { self.planCuts() }
        for second in profile.regions.indices.dropFirst(2) {
            for first in 0..<second { self.planOrders(in: first, and: second) }
        }
        self.planPartialMoves()
        if profile.readsIndex { self.planIndexes() }
        for step in profile.changes { self.planRaces(at: step) }
        self.planRacesOfSecondCallers()
        self.planFailures()
        self.planExpiries()
        let journey = Script(journeyOf: profile.length, in: 0)
        self.add(.recheck, "the final reads of earlier plays are made again", journey)
        let alone = Script(reference: journey.calls, in: 0, customerCount: 1)
        self.add(.drift, "one copy, and then only time passes", alone.waiting(.drift))
    }

    mutating func add(_ kind: Trial.Kind, _ title: String, _ actions: [Script.Action]) {
        self.add(kind, title, Script(actions))
    }

    mutating func add(_ kind: Trial.Kind, _ title: String, _ script: Script) {
        var script = script
        let callers = script.calls.flatMap { [$0.customer, $0.rival?.customer] }
        script.customerCount = callers.contains(Caller.rival) ? 2 : 1
        self.counts[kind, default: 0] += 1
        let name = "\(kind.rawValue)-\(self.counts[kind, default: 0])"
        self.trials.append(Trial(kind: kind, name: name, title: title, script: script))
    }

    /// Returns some of the journey's own steps.
    func calls(
        _ steps: some RangeExpression<Int>,
        in region: Int,
        of customer: Int = Caller.customer
    ) -> [Script.Action] {
        steps.relative(to: 0..<self.profile.length).map {
            .call(PlannedCall(customer: customer, step: $0, region: region))
        }
    }

    var hold: [Script.Action] { self.profile.canHoldReplication ? [.holdReplication] : [] }

    private mutating func planPlainJourneys() {
        for (region, name) in self.profile.regions.enumerated() {
            self.add(.plain, "all calls in \(name)", self.calls(0..., in: region))
        }
        guard self.profile.hasBackgroundWork, self.profile.canHoldReplication else { return }
        for (region, name) in self.profile.regions.enumerated() {
            var script = Script(self.calls(0..., in: region))
            script.hasSimultaneousWork = true
            let title = "all calls in \(name), and all regions do their background work at once"
            self.add(.plain, title, script)
        }
    }

    /// Repeats each order so far with a cut between the copies, from the time of its hold.
    private mutating func planCuts() {
        for trial in self.trials where trial.kind != .plain {
            var actions = trial.script.actions
            // Without a hold, the cut begins when a second region is first called.
            let home = trial.script.calls[0].region
            let start =
                actions.firstIndex(of: .holdReplication)
                ?? actions.firstIndex {
                    if case .call(let call) = $0 { call.region != home } else { false }
                }
            actions.insert(.cutCopies, at: start ?? 0)
            self.add(.cut, trial.title + ", while the copies cannot reach each other", actions)
        }
    }
}

extension RunReport.Trial.Kind {
    /// The trials of a later stage wait longer, or may change the data of earlier plays.
    ///
    /// The first trial of an anomaly explains it, so a second device or a cut gets only the blame
    /// for what nothing more common has shown.
    fileprivate var stage: Int {
        switch self {
        case .plain, .move, .rivals, .others, .race, .index, .fail, .retry: 0
        case .device: 1
        case .cut, .kill: 2
        case .recheck: 3
        case .expiry: 4
        case .drift: 5
        }
    }
}
