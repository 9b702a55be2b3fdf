public import Checkers
public import History
public import Primitives

/// A violation that a run found, and the kind of check that found it.
public struct SimulationFailure: Equatable, Sendable {
    public enum Source: String, Sendable {
        /// An invariant within or between nodes failed after a turn.
        case invariant
        /// A valid request was rejected.
        case availability
        /// Requests failed, or changes did not arrive, after the faults were healed.
        case liveness
        /// Replicas do not agree in the end.
        case convergence
        /// An index does not match its table's items.
        case index
        /// Transfers between accounts made money, or lost it.
        case money
        /// A stream does not match the changes that happened.
        case stream
        /// A table's state does not match the operations on it.
        case tables
        /// A backed-up or restored table differs from its state at the restore time.
        case restore
        /// A cache returned wrong data, or its nodes did not converge.
        case cache
        /// A history checker found a violation.
        case checker
        /// The simulation's process crashed on a failed precondition in the core.
        case process
    }

    public var source: Source
    /// The history check that failed, if the source is a checker.
    public var check: ConsistencyCheck?
    /// What tells this check from the others of its source, such as its place in the code.
    public var rule: String?
    /// A summary in the first line, and details in the others.
    public var text: String
    /// The facts behind the text, if a history checker found the violation in this process.
    public var counterexample: Counterexample?
    /// When it was seen; zero for what was found in the history afterwards.
    public var at: Instant
    /// Virtual time since the first start.
    public var after: Nanoseconds { self.at.since(SimulatedCluster.start) }

    public init(
        source: Source,
        check: ConsistencyCheck? = nil,
        rule: String? = nil,
        text: String,
        at: Instant
    ) {
        self.source = source
        self.check = check
        self.rule = rule
        self.text = text
        self.at = at
    }

    /// Creates the failure of a history check.
    init(_ counterexample: Counterexample, of check: ConsistencyCheck) {
        let text = "\(check.rawValue): \(counterexample.text)"
        self.init(source: .checker, check: check, text: text, at: .zero)
        self.counterexample = counterexample
    }

    public var summary: String { String(self.text.prefix { $0 != "\n" }) }

    /// Whether the same check found both failures, whatever their nodes, items and times.
    ///
    /// A run must not be shrunk into one that fails for another reason, such as a missing heal.
    public func isOfSameKind(as other: SimulationFailure) -> Bool {
        self.source == other.source && self.check == other.check && self.rule == other.rule
    }
}

/// The result of one simulation run.
public struct SimulationReport: Sendable {
    public var seed: UInt64
    public var failures: [SimulationFailure] = []
    /// The reasons why some checks were inconclusive.
    public var inconclusiveReasons: [String] = []
    /// The virtual duration of the entire run.
    public var virtualDuration: Nanoseconds = 0
    public var events: UInt64 = 0
    public var operations: UInt64 = 0
    public var succeeded: UInt64 = 0
    public var unknown: UInt64 = 0
    public var dropped: UInt64 = 0
    /// The number of requests throttled for lack of capacity.
    public var throttled: UInt64 = 0
    public var faults = 0
    /// The indexes of the scenario's faults that started.
    public var begunFaults: Set<Int> = []
    /// The node that each fault on a leader found, by the index of the fault.
    public var faultLeaders: [Int: Int] = [:]
    /// For each targeted fault's index, the number of requests hit, changes delivered, or changes
    /// waiting at the end of its pause.
    public var faultEffects: [Int: UInt64] = [:]
    public var conflicts: UInt64 = 0
    /// The numbers of bank transfers and of audits.
    public var transfers = 0
    public var audits = 0
    /// Vector searches that returned results and were judged.
    public var searches = 0
    /// The numbers of partition splits and merges that the regions still have on record.
    public var splits = 0
    public var merges = 0
    /// The number of point-in-time reads from the backup store that were checked.
    public var restoreTimesChecked = 0
    /// The restores into new tables: the planned ones in order, then the random ones.
    public var restores: [RestoreReport] = []
    /// The outcome and time of the scenario's wait for a long timeout.
    public var timeoutProbeResult: (outcome: TimeoutExpiryProbe.Outcome, at: Instant)?
    /// The ids of the reads that were cache hits, and the number of misses.
    public var cacheHits: Set<UInt64> = []
    public var cacheMisses = 0
    /// The global endpoint's report, or nil without one.
    public var routes: GlobalEndpointReport?
    public var customers: CustomerReport?
    public var frames: UInt64 = 0
    public var turns: UInt64 = 0
    public var traceHash: UInt64 = 0
    public var rngChecksum: UInt64 = 0
    /// The last phase that the run reached.
    public var phase = ""
    /// The time at which the clients started.
    public var clientsBegan = Instant.zero
    /// The number of operations generated, including skipped ones.
    public var generatedCount: UInt64 = 0
    public var history: History?
    /// The run's recording, if one was requested.
    public var recording: RunRecording?
    /// Whether the history was checked, which is skipped after any other failure.
    public var isHistoryChecked = false
    /// A description of the cluster's state at the failure.
    public var state: [String] = []

    public var isGood: Bool { self.failures.isEmpty && self.inconclusiveReasons.isEmpty }

    /// Sums ``faultEffects`` by request effect, and otherwise by kind of fault.
    public func faultHitsByName(in scenario: Scenario) -> [String: UInt64] {
        var sums: [String: UInt64] = [:]
        for (faultIndex, count) in self.faultEffects {
            let fault = scenario.faults[faultIndex].fault
            let name =
                if case .targeted(.request(let rule)) = fault { rule.effect } else {
                    fault.kind.rawValue
                }
            sums[name, default: 0] += count
        }
        return sums
    }
}

/// Runs scenarios.
public enum Simulator {
    /// Runs one scenario to its end, or to the first failure.
    public static func run(_ scenario: Scenario, _ options: SimulationOptions) -> SimulationReport {
        let run = SimulationRun(scenario, options)
        if let progress = options.progress {
            run.world.onProgress = { [unowned run] in
                let elapsed = run.phase == .setup ? 0 : run.world.now.since(run.clientsBegan)
                if !progress(elapsed) { run.recordFailure(.process, "the run was interrupted") }
            }
        }
        run.run()
        var report = SimulationReport(seed: scenario.seed)
        report.failures = run.failures
        report.virtualDuration = run.world.now.since(SimulatedCluster.start)
        report.events = run.world.counts.events
        report.frames = run.world.counts.frames
        report.turns = run.world.counts.turns
        report.operations = run.clients.counts.sent
        report.succeeded = run.clients.counts.succeeded
        report.unknown = run.clients.counts.unknown
        report.dropped = run.clients.counts.dropped
        report.throttled = run.clients.counts.throttled
        report.faults = run.injector.startedFaults.count
        report.begunFaults = run.injector.startedFaults
        report.faultLeaders = run.injector.faultLeaders
        report.faultEffects = run.targeted?.effects ?? [:]
        report.conflicts = run.world.conflictCount + run.clients.counts.conflicts
        report.transfers = run.bank?.transferCount ?? 0
        (report.splits, report.merges) = run.world.repartitionCounts
        report.audits = run.bank?.audits ?? 0
        report.searches = run.vectors?.searches ?? 0
        report.restoreTimesChecked = run.backups?.checker.count ?? 0
        report.restores = run.backups?.reports ?? []
        report.timeoutProbeResult = run.timeoutProbe?.result
        report.cacheHits = run.caches?.hits ?? []
        report.cacheMisses = run.caches?.misses.count ?? 0
        report.routes = run.clients.globalEndpoint?.report
        report.customers = run.clients.customers?.report
        report.recording = run.finishRecording()
        report.rngChecksum = run.rngChecksum()
        report.traceHash = run.world.trace.hash ^ report.rngChecksum
        report.phase = run.phase.rawValue
        report.clientsBegan = run.clientsBegan
        report.generatedCount = run.clients.generator.count
        report.history = run.clients.history
        report.isHistoryChecked =
            options.keepsHistory && run.failures.isEmpty && !scenario.endsWithPowerCut
        if report.isHistoryChecked {
            SimulationHistoryChecks.runChecks(
                on: &report,
                scenario: scenario,
                chosen: options.checks,
                caches: run.caches
            )
        }
        if report.isHistoryChecked, let reads = run.clients.requestFaults?.staleReads,
            let text = report.history?.findNeverAppliedVersion(among: reads)
        {
            report.failures.append(SimulationFailure(source: .checker, text: text, at: .zero))
        }
        if !run.failures.isEmpty { report.state = run.world.stateLines }
        return report
    }
}

extension Nanoseconds {
    /// As text: `12.5s`.
    var seconds: String {
        let tenths = self / 100_000_000
        return tenths % 10 == 0 ? "\(tenths / 10)s" : "\(tenths / 10).\(tenths % 10)s"
    }
}
