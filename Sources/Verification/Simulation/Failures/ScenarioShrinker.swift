import Primitives

/// Makes a failing scenario smaller, for as long as it fails in the same way.
///
/// Uses delta debugging (Zeller and Hildebrandt, 2002), costliest parts first: irrelevant checks,
/// then time, then faults, halves before quarters. Keys, operations, regions and settings follow.
/// Removed operations and keys still consume their random draws, so the rest is unchanged.
///
/// Candidates run in parallel batches, each generated as if the earlier ones in its batch passed.
/// The result therefore depends on the batch size and on nothing else.
public struct ScenarioShrinker<Runner: ShrinkTrialRunner> {
    public private(set) var scenario: Scenario
    /// The result of the smallest failing scenario so far.
    public private(set) var trial: ShrinkTrialResult
    public private(set) var runs = 0
    /// The name of the current reduction.
    public private(set) var step = "checks"
    /// The options of the latest runs.
    public private(set) var options: SimulationOptions
    private var runner: Runner
    private let original: SimulationFailure
    private let runsMax: Int
    /// Called after each batch, with whether it found a smaller scenario.
    private let progress: (ScenarioShrinker, _ isSmaller: Bool) -> Void

    /// - Returns: nil when the scenario does not fail.
    public init?(
        _ scenario: Scenario,
        _ options: SimulationOptions,
        _ runner: Runner,
        runsMax: Int = .max,
        progress: @escaping (ScenarioShrinker, Bool) -> Void = { _, _ in }
    ) {
        var runner = runner
        let found = runner.findFirstMatchingScenario([scenario], options: options) {
            $0.failure != nil
        }
        guard let found, let failure = found.trial.failure else { return nil }
        self.scenario = scenario
        self.options = options
        self.runner = runner
        self.runsMax = runsMax
        self.progress = progress
        self.trial = found.trial
        self.original = failure
    }

    public mutating func shrink() {
        self.disableUnneededChecks()
        while self.canContinue {
            let before = self.scenario
            self.shortenDuration()
            self.removeFaults()
            self.removeKeys()
            self.removeOperations()
            self.removeRegions()
            self.simplifySettings()
            if self.scenario == before { break }
        }
    }

    public var canContinue: Bool { self.runs < self.runsMax && !self.runner.isStopped }

    /// Keeps the first candidate that fails in the same way, and returns its index.
    private mutating func keepFirstFailingScenario(of smaller: [Scenario]) -> Int? {
        guard self.canContinue, !smaller.isEmpty else { return nil }
        self.runs += smaller.count
        let original = self.original
        let found = self.runner.findFirstMatchingScenario(smaller, options: self.options) {
            $0.failure?.isOfSameKind(as: original) == true
        }
        if let found {
            self.scenario = smaller[found.place]
            self.trial = found.trial
        }
        self.progress(self, found != nil)
        return found?.place
    }

    // MARK: Strategies

    /// Removes as many elements as it can; `apply` gives a scenario those that are kept.
    private mutating func minimizeList<Element>(
        _ elements: [Element],
        _ apply: (inout Scenario, [Element]) -> Void
    ) {
        var kept = elements
        var size = kept.count
        while size > 0 {
            var start = 0
            while start < kept.count {
                let width = self.runner.parallelism
                let starts = Array(stride(from: start, to: kept.count, by: size).prefix(width))
                let fewer = starts.map { start in
                    Array(kept[..<start] + kept.dropFirst(start + size))
                }
                let smaller = fewer.map { elements in
                    var scenario = self.scenario
                    apply(&scenario, elements)
                    return scenario
                }
                let index = self.keepFirstFailingScenario(of: smaller)
                guard self.canContinue || index != nil else { return }
                if let index {
                    kept = fewer[index]
                    start += index * size
                } else {
                    start += starts.count * size
                }
            }
            size = size == 1 ? 0 : (min(size, kept.count) + 1) / 2
        }
    }

    /// Makes each change that does not take the failure away.
    private mutating func trySimplifications(_ changes: [(inout Scenario) -> Void]) {
        var rest = changes[...]
        while !rest.isEmpty, self.canContinue {
            var smaller: [(scenario: Scenario, following: Int)] = []
            for index in rest.indices where smaller.count < self.runner.parallelism {
                var changed = self.scenario
                changes[index](&changed)
                if changed != self.scenario { smaller.append((changed, index + 1)) }
            }
            guard let last = smaller.last else { return }
            let index = self.keepFirstFailingScenario(of: smaller.map(\.scenario))
            rest = rest[(index.map { smaller[$0].following } ?? last.following)...]
        }
    }

    // MARK: Steps

    /// Disables the checks that cannot detect this failure, to speed up every run.
    private mutating func disableUnneededChecks() {
        guard let failure = self.trial.failure else { return }
        let whole = self.options
        self.options.checks = failure.check.map { [$0] } ?? []
        switch failure.source {
        case .invariant, .availability, .tables, .process: break
        case .liveness, .convergence, .index, .money, .stream, .restore, .cache, .checker:
            self.options.checksInvariants = false
        }
        for endsWithFaults in [true, false] {
            self.options.endsWithFaults = endsWithFaults
            if self.keepFirstFailingScenario(of: [self.scenario]) != nil { return }
        }
        self.options = whole
    }

    /// Finds the shortest duration that still fails, dropping faults that would begin later.
    private mutating func shortenDuration() {
        self.step = "time"
        var enough = self.scenario.duration
        if self.trial.phase == "safety", let failure = self.trial.failure, failure.at > .zero {
            // Nothing after the failure matters.
            let whole = failure.at.since(self.trial.clientsBegan) + .milliseconds(1)
            if whole < enough,
                self.keepFirstFailingScenario(of: [self.scenario.shortened(to: whole)]) != nil
            {
                enough = whole
            }
        }
        var tooShort: Nanoseconds = 0
        while enough - tooShort > max(enough / 16, .milliseconds(20)), self.canContinue {
            let parts = UInt64(self.runner.parallelism + 1)
            let times = (1..<parts).map { tooShort + (enough - tooShort) / parts * $0 }
            let index = self.keepFirstFailingScenario(
                of: times.map { self.scenario.shortened(to: $0) }
            )
            if let index {
                enough = times[index]
                if index > 0 { tooShort = times[index - 1] }
            } else {
                tooShort = times[times.count - 1]
            }
        }
    }

    private mutating func removeFaults() {
        self.step = "faults"
        self.minimizeList(self.scenario.faults) { $0.faults = $1 }
        self.trySimplifications(
            self.scenario.faults.indices.prefix(40).map(Scenario.makeFaultShortener)
        )
    }

    private mutating func removeKeys() {
        self.step = "keys"
        let all = self.scenario.workload.onlyKeys ?? Array(0..<self.scenario.workload.keys)
        self.minimizeList(all) { $0.workload.onlyKeys = $1 }
    }

    private mutating func removeOperations() {
        self.step = "operations"
        let all = self.scenario.sentOperationNumbers(amongFirst: self.trial.generatedCount)
        self.minimizeList(all) { $0.workload.onlyOperations = $1 }
    }

    private mutating func removeRegions() {
        self.step = "regions"
        var region = self.scenario.plan.regions.count - 1
        while region >= 0, self.scenario.plan.regions.count > 1 {
            if let smaller = self.scenario.removingRegion(region) {
                _ = self.keepFirstFailingScenario(of: [smaller])
            }
            region -= 1
        }
    }

    private mutating func simplifySettings() {
        self.step = "settings"
        self.minimizeList(self.scenario.workload.table.indexes) { $0.workload.table.indexes = $1 }
        self.trySimplifications([
            { $0.plan.turnMax = 0 },
            { $0.plan.isImmediate = false },
            { $0.batchingThreshold = Scenario.defaultBatchingThreshold },
            { $0.plan.transport = .values },
            { $0.plan.clockResolution = 1 },
            { $0.plan.replicationDelay = .none },
            { $0.plan.clocks = $0.plan.clocks.map { _ in .init() } },
            { $0.workload.latencyMax = 0 },
            { $0.workload.padding = 0 },
            { $0.workload.attemptsMax = 1 },
            { $0.workload.multiItem = MultiItemWorkloadPlan() },
            { $0.workload.multiItem.pageRecords = MultiItemWorkloadPlan().pageRecords },
            { $0.workload.table.timeToLive = nil },
            { $0.churn = nil },
            { $0.churn?.operatorsPerRegion = 1 },
            { $0.repartitions = nil },
            { $0.capacity = nil },
            { $0.backups = nil },
            { $0.backups?.failedPercent = 0 },
            { $0.backups?.appendTime = 0 },
            { $0.caches = nil },
            { $0.caches?.bypassPercent = 0 },
            { $0.caches?.latencyMax = 0 },
            { $0.strong?.dissolvesAt = nil },
            { $0.strong?.rival = nil },
            { $0.disassociations = [] },
            { $0.bank = nil },
            { $0.bank?.tellers = 2 },
            { $0.hasVectors = false },
            { $0.hasTableLifecycle = false },
            { $0.workload.table.hasSortKey = $0.workload.table.hasLocalIndexes },
            { $0.losesPower = $0.faults.contains { $0.fault.kind == .power } },
        ])
    }
}
