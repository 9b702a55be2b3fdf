public import ExperimentMetrics
public import JSON

/// The results of one experiment, from which every view is rendered.
///
/// A series of runs has the details of its worst run, and lists all of them in ``runs``. A report
/// of both consistency modes has its details in ``kinds``.
public struct RunReport: ReportPart {
    public enum Host: String, ReportEnum { case real, simulation }

    /// The clock of a run on real processes.
    public enum Clock: String, ReportEnum, CaseIterable { case real, skip }

    public var format = 1
    /// The revision within the format.
    ///
    /// Reports without one have some facts only as text.
    public var revision = 2
    /// The version of Atoll.
    public var atoll = ""
    public var title = ""
    public var name = ""
    public var host = Host.real
    /// Nil for a simulation.
    @OmitIfNil public var clock: Clock?
    public var seed: String?
    public var startedAt = ""

    // MARK: Verdict

    public var verdict = RunVerdict.inconclusive
    public var reason = ""
    /// Nil if the run passed.
    public var cause: FailureCause?
    public var expectations: [Check] = []
    /// The expectation that made the run inconclusive, if the run itself was valid.
    public var inconclusiveExpectation: String?
    public var warnings: [ReportNotice] = []
    /// The conditions that Atoll added, assumed or did not evaluate.
    public var assumptions: [ReportNotice] = []
    /// The comparison of `--baseline`, which decides the exit status of the run.
    @OmitIfNil public var baseline: BaselineResult?
    public var isInterrupted = false
    /// Whether the run is inconclusive for a reason that a busy machine can cause.
    public var isOverloaded = false
    /// Atoll's own processes that died during the run, which then has no valid result.
    @OmitIfNil public var unplannedExits: [String]?

    // MARK: Setup

    public var isOptimized: Bool?
    /// The command lines that repeat the run.
    public var `repeat`: [String] = []
    public var regions: [String] = []
    public var parameters: [String: String] = [:]
    public var replication: Model?
    @OmitIfNil public var capacity: Model?
    @OmitIfNil public var scenario: Scenario?
    public var traffic: Traffic?
    public var steps: [Step] = []
    /// Every fault in the history, including those that the program or a user injected.
    public var faults: [Fault] = []
    /// Time zero of the report, on the history's clock.
    public var originNs: UInt64?

    // MARK: Measurements

    public var end, healedAt, convergedAt: Seconds?
    public var figures: [Metric] = []
    /// The failed calls through the router, or else those of the probe, or else failed requests.
    public var failedCalls: Int?
    /// The regions that served calls, and those that acknowledged DynamoDB writes.
    public var servingRegions, writingRegions: [String]?
    public var summary, lossSummary: String?
    public var phases: [Phase] = []
    public var downtime: [DowntimePeriod] = []
    public var windows: [RegionDowntime] = []
    public var timeline: Timeline?
    public var writes: AffectedWrites?
    /// The first of ``causeCount`` causes of lost writes.
    public var causes: [LossCause] = []
    public var causeCount = 0
    public var lostWriteExport: LossExport?
    public var lagOverhead: LagOverhead?
    public var consistency: Consistency?
    /// Nil if the run passed.
    @OmitIfNil public var evidence: Evidence?

    // MARK: Application

    public var probe: Probe?
    public var services: [ServiceCopy] = []
    public var router: Router?
    public var verify: Audit?
    @OmitIfNil public var journeys: Journeys?
    /// Nil unless the run stands for production's load, has a queue or a surge, or was overloaded.
    @OmitIfNil public var load: Load?
    @OmitIfNil public var outside: [OutsideService]?
    @OmitIfNil public var messages: [MessageSource]?
    /// The trials of `--all-orders`, whose report has no expectations and no metrics.
    @OmitIfNil public var trials: [Trial]?
    /// Lasting anomalies come first.
    @OmitIfNil public var findings: [Finding]?
    /// Whether trials that failed the run left a gap, in which more may be wrong.
    @OmitIfNil public var isIncomplete: Bool?

    // MARK: Other runs

    public var previousRun: PreviousRun?
    public var runs: [SeriesRun]?
    /// The run of a series that the details describe: its seed, or `run 2`.
    @OmitIfNil public var shownRun: String?
    @OmitIfNil public var comparison: [ModeComparisonRow]?
    @OmitIfNil public var kinds: [RunReport]?

    public init() {}

    /// The reports that have details: one for each consistency mode, or else this one.
    public var parts: [RunReport] { self.kinds ?? [self] }

    /// Returns the first row of a metric, which for RPO and exposure is the one in seconds.
    public func metric(_ metric: ExperimentMetric) -> Metric? {
        self.figures.first { $0.metric == metric }
    }

    /// Returns what a check contributes to the verdict.
    ///
    /// An invalid run proves no failure.
    public func effectiveResult(of check: Check) -> RunVerdict {
        self.verdict == .inconclusive && check.result == .failed ? .inconclusive : check.result
    }

    public var json: JSONValue {
        var json = JSONValue(encoding: self)
        if self.host == .simulation { json["lagOverhead"] = nil }
        guard self.kinds != nil, let members = json.members else { return json }
        return .object(members.filter { Self.membersOfBothModes.contains($0.name) })
    }
}
