import Primitives

/// Chooses the next trial, and tracks which goals have been met.
///
/// Goals are tried in rounds, each with the cheapest test that reaches it. Within a round, a job
/// stays with one test, because its trials can share a setup. Repeats in other tests come last.
public struct TrialScheduler: Sendable {
    /// The first three rounds have the effects that most often find damage.
    public enum Round: Comparable, Sendable {
        /// The first trial of an effect at a call site.
        case firstAtSite
        /// The next few, so that a site with many callers or expressions does not delay the others.
        case earlyAtSite
        case laterAtSite
        /// The faults that SDKs usually absorb, and those that need a second region.
        case unlikely
    }

    public enum Result: Equatable, Sendable {
        /// The fault took place, and the trial was judged.
        case covered
        /// The request arrived, but DynamoDB could not cause the effect in that state.
        case impossible
        case missed(reason: String)
        /// The fault took place, and may have done damage. No other trial closes this gap.
        case unsettled(reason: String)
    }

    private struct GoalState {
        var result: Result?
        var unsettledReason: String?
        var isRunning = false
        var oftenFindsDamage = false
        var missCount = 0
        /// The candidates that have no result yet.
        var candidateCount = 0
    }

    private struct CoverageGoalPathKey: Hashable {
        var goal: FaultCoverageGoal
        var path: String
    }

    private static let missesMax = 5
    private static let earlyTrialsMax = 4

    private var states: [FaultCoverageGoal: GoalState] = [:]
    /// The tests by their cost, cheapest first.
    private var tests:
        [(name: String?, cost: UInt64, goals: Set<FaultCoverageGoal>, left: [TrialCandidate])] = []
    private var testsOfPath: [CoverageGoalPathKey: Set<String?>] = [:]
    /// The number of required trials, by call site and effect.
    private var trialCounts: [String: [TrialFault: Int]] = [:]
    /// The call sites whose retry was rejected without a finding; the test may not have cared.
    private var suspectSites: Set<String> = []
    private var hangs: [String?: Set<TrialFault>] = [:]
    /// Only a transaction can cause a conflict, so that effect waits until a test sends one.
    public var allowsConflicts = false

    public init() {}

    public mutating func addCandidates(
        _ candidates: [TrialCandidate],
        of test: String?,
        cost: UInt64
    ) {
        for candidate in candidates { self.countCandidate(candidate) }
        let position = self.tests.firstIndex { $0.cost > cost } ?? self.tests.count
        self.tests.insert((test, cost, Set(candidates.map(\.goal)), candidates), at: position)
    }

    /// Adds a trial to its test, unless that has been removed.
    public mutating func addCandidate(_ candidate: TrialCandidate) {
        guard let index = self.tests.firstIndex(where: { $0.name == candidate.trial.test }) else {
            return
        }
        self.countCandidate(candidate)
        self.tests[index].goals.insert(candidate.goal)
        self.tests[index].left.append(candidate)
    }

    private mutating func countCandidate(_ candidate: TrialCandidate) {
        self.states[candidate.goal, default: GoalState()].candidateCount += 1
        self.states[candidate.goal]?.oftenFindsDamage = candidate.trial.injections.contains(
            where: \.oftenFindsDamage
        )
    }

    /// Records a goal of a test for which no trial can be planned.
    public mutating func recordUncoverableGoal(
        _ goal: FaultCoverageGoal,
        of test: String?,
        reason: String
    ) {
        guard let index = self.tests.firstIndex(where: { $0.name == test }) else { return }
        self.states[goal] = GoalState(result: .missed(reason: reason))
        self.tests[index].goals.insert(goal)
    }

    /// Records the effects for which the whole suite has no trial that could fail.
    ///
    /// While trials are left, one of them may still close such a gap.
    public mutating func recordGaps(_ gaps: [FaultCoverageGoal: String]) {
        let open = self.openGoals
        guard !open.values.contains(nil) else { return }
        for (goal, reason) in gaps
        where !open.keys.contains(where: { $0.site == goal.site && $0.effect == goal.effect }) {
            self.states[goal] = GoalState(result: .missed(reason: reason))
        }
    }

    /// Drops the trials of a test that cannot be explored; its goals stay open for other tests.
    public mutating func removeTest(_ test: String?, reason: String) {
        guard let index = self.tests.firstIndex(where: { $0.name == test }) else { return }
        for candidate in self.tests.remove(at: index).left {
            self.states[candidate.goal]?.candidateCount -= 1
            if !self.isGoalCovered(candidate.goal) {
                self.states[candidate.goal]?.result = .missed(reason: reason)
            }
        }
    }

    /// Ends the repeats of an effect in a test that it has made hang, since each takes a timeout.
    public mutating func stopRepeatingFault(_ effect: TrialFault, in test: String?) {
        self.hangs[test, default: []].insert(effect)
    }

    /// Notes whether the retry of an applied write was rejected in a trial.
    public mutating func recordRetry(of trial: FaultTrial, in run: RecordedTestRun, isDamage: Bool)
    {
        guard trial.injections[0].effect == .lostResponse,
            let index = run.requestIndex(of: trial.injections[0].target)
        else { return }
        if isDamage {
            self.suspectSites.remove(run.requests[index].siteLabel)
        } else if run.findRetry(of: index)?.error != nil {
            self.suspectSites.insert(run.requests[index].siteLabel)
        }
    }

    /// Takes a lost response at a suspect site: for another goal, or once in another test.
    public mutating func nextFollowUpTrial() -> TrialCandidate? {
        let sites = self.suspectSites.filter {
            self.trialCounts[$0]?[.lostResponse] ?? 0 <= Self.earlyTrialsMax
        }
        guard !sites.isEmpty else { return nil }
        let next = self.dequeueTrialCandidate(after: nil, among: Array(self.tests.indices)) {
            guard $1.goal.effect == .lostResponse, sites.contains($1.goal.site),
                let state = $0.states[$1.goal], !state.isRunning
            else { return false }
            let tests = $0.testsOfPath[CoverageGoalPathKey(goal: $1.goal, path: $1.path)] ?? []
            return state.result == nil
                || $0.trialCounts[$1.goal.site]?[.lostResponse] == 1
                    && !tests.contains($1.trial.test) && $0.shouldRepeatTrial($1)
        }
        if let next {
            self.trialCounts[next.goal.site, default: [:]][.lostResponse, default: 0] += 1
        }
        return next
    }

    public mutating func markCovered(_ goals: [FaultCoverageGoal]) {
        for goal in goals { self.states[goal, default: GoalState()].result = .covered }
    }

    /// Takes a trial for a goal that is not yet met, from `test` or else from the cheapest test.
    public mutating func nextRequiredTrial(
        after test: String?,
        through last: Round = .unlikely,
        mayChangeTest: Bool = true,
        costMax: UInt64 = .max
    ) -> TrialCandidate? {
        let allowed = self.tests.indices.filter {
            self.tests[$0].cost <= costMax && (mayChangeTest || self.tests[$0].name == test)
        }
        var rounds: [Round: Set<FaultCoverageGoal>] = [:]
        for (goal, state) in self.states
        where state.result != .covered && !state.isRunning && state.missCount < Self.missesMax
            && state.candidateCount > 0
        {
            let count = self.trialCounts[goal.site]?[goal.effect] ?? 0
            let round: Round =
                count == 0
                ? .firstAtSite : count < Self.earlyTrialsMax ? .earlyAtSite : .laterAtSite
            rounds[state.oftenFindsDamage ? round : .unlikely, default: []].insert(goal)
        }
        for (round, goals) in rounds.sorted(by: { $0.key < $1.key }) where round <= last {
            let next = self.dequeueTrialCandidate(after: test, among: allowed) {
                goals.contains($1.goal)
            }
            guard let next else { continue }
            self.trialCounts[next.goal.site, default: [:]][next.goal.effect, default: 0] += 1
            return next
        }
        return nil
    }

    /// Takes a further trial for a goal, which another caller or assertion may turn into a finding.
    ///
    /// Callers that have not had the fault come first.
    public mutating func nextTrialForCoveredGoal(after test: String?) -> TrialCandidate? {
        let all = Array(self.tests.indices)
        let ofNewCaller = self.dequeueTrialCandidate(after: test, among: all) {
            $1.repeatsMax > 0
                && $0.testsOfPath[CoverageGoalPathKey(goal: $1.goal, path: $1.path)] == nil
                && $0.shouldRepeatTrial($1)
        }
        return ofNewCaller
            ?? self.dequeueTrialCandidate(after: test, among: all) { $0.shouldRepeatTrial($1) }
    }

    public mutating func recordResult(of candidate: TrialCandidate, _ result: Result) {
        guard var state = self.states[candidate.goal] else { preconditionFailure("unknown goal") }
        state.isRunning = false
        state.candidateCount -= 1
        if case .missed = result { state.missCount += 1 }
        if case .unsettled(let reason) = result {
            (state.result, state.unsettledReason) = (.covered, state.unsettledReason ?? reason)
        } else if state.result == nil || state.result != .covered && result != .impossible {
            state.result = result
        }
        self.states[candidate.goal] = state
    }

    private func shouldRepeatTrial(_ candidate: TrialCandidate) -> Bool {
        let tests =
            self.testsOfPath[CoverageGoalPathKey(goal: candidate.goal, path: candidate.path)] ?? []
        return self.isGoalCovered(candidate.goal)
            && self.hangs[candidate.trial.test]?.contains(candidate.goal.effect) != true
            && (tests.count < candidate.repeatsMax
                || candidate.repeatsMax > 1 && tests.contains(candidate.trial.test))
    }

    private mutating func dequeueTrialCandidate(
        after test: String?,
        among allowed: [Int],
        where isWanted: (TrialScheduler, TrialCandidate) -> Bool
    ) -> TrialCandidate? {
        for index in allowed.filter({ self.tests[$0].name == test }) + allowed {
            let position = self.tests[index].left.firstIndex {
                self.isGoalApplicable($0.goal) && isWanted(self, $0)
            }
            guard let position else { continue }
            let candidate = self.tests[index].left.remove(at: position)
            self.states[candidate.goal]?.isRunning = true
            self.testsOfPath[
                CoverageGoalPathKey(goal: candidate.goal, path: candidate.path),
                default: []
            ]
            .insert(candidate.trial.test)
            return candidate
        }
        return nil
    }

    // MARK: Coverage

    public func isGoalCovered(_ goal: FaultCoverageGoal) -> Bool {
        self.states[goal]?.result == .covered
    }

    private func isGoalApplicable(_ goal: FaultCoverageGoal) -> Bool {
        self.allowsConflicts || goal.effect != .transactionConflict
    }

    public var coveredGoals: [FaultCoverageGoal] {
        self.states.filter { $0.value.result == .covered && $0.value.unsettledReason == nil }
            .map(\.key)
    }

    /// The goals that apply and are not met, with the reason; nil if there was no time for them.
    public var openGoals: [FaultCoverageGoal: String?] {
        var result: [FaultCoverageGoal: String?] = self.states.compactMapValues(\.unsettledReason)
            .mapValues { .some($0) }
        for (goal, state) in self.states
        where self.isGoalApplicable(goal) && state.result != .covered {
            if state.candidateCount > 0, state.missCount < Self.missesMax {
                result[goal] = .some(nil)
            } else if case .missed(let reason) = state.result {
                result[goal] = reason
            }
        }
        return result
    }

    /// The goals of each test that are not met; a later run need not repeat a test without any.
    public var openGoalsByTest: [String: [FaultCoverageGoal]] {
        let open = self.openGoals
        var result: [String: [FaultCoverageGoal]] = [:]
        for test in self.tests {
            guard let name = test.name else { continue }
            result[name] = test.goals.filter { open[$0] != nil }
        }
        return result
    }

    /// Adds goals that an earlier run has found, in tests that this run has not repeated.
    public mutating func addUnplannedGoals(_ goals: [FaultCoverageGoal]) {
        for goal in goals where self.states[goal] == nil {
            self.states[goal] = GoalState(candidateCount: 1)
        }
    }

    /// The trials that remain for goals which are already met.
    public var repeatCount: Int {
        self.tests.map { $0.left.count { self.isGoalCovered($0.goal) } }.reduce(0, +)
    }

    /// Combines trials of the same test that found nothing alone, in a random order.
    public static func makeTwoFaultTrials(
        from clean: [FaultTrial],
        perTest limit: Int,
        seed: UInt64
    )
        -> [FaultTrial]
    {
        var random = SplitMix64(seed: seed)
        let usable = clean.filter { trial in
            trial.injections.allSatisfy {
                !$0.effect.isMultiRegion && $0.effect != .delay && $0.variant == nil
                    && $0.probedAttribute == nil && $0.effect.kind != .secondCaller
            }
        }
        let groups = Dictionary(grouping: usable, by: { $0.test ?? "" }).sorted { $0.key < $1.key }
        return groups.shuffled(using: &random).flatMap { _, group in
            let singles = group.flatMap(\.injections).shuffled(using: &random).prefix(limit)
            let pairs = singles.indices.flatMap { second in
                singles[..<second].filter { $0.target != singles[second].target }
                    .map { FaultTrial(test: group[0].test, injections: [$0, singles[second]]) }
            }
            return pairs.shuffled(using: &random).prefix(limit)
        }
    }
}

extension PlannedFaultInjection {
    fileprivate var oftenFindsDamage: Bool {
        switch self.effect.kind {
        case .secondCaller, .staleData, .remainder: true
        case .unconfirmedWrite: self.effect == .lostResponse
        case .rejection:
            self.effect == .expiredIterator || self.effect == .error && self.variant != .unavailable
        case .ordering: self.effect != .delay
        case .otherRegion: false
        }
    }
}
