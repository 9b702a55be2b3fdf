public import CommandKit
public import Experiments
import History
import Overload
import Redaction
public import RunReports

/// Runs an experiment at several rates of `production`, to find the highest that it survives.
public struct HeadroomRunner {
    /// The rates that a search may try, and the one of the file.
    public struct Settings {
        fileprivate let production: Int
        fileprivate let rates: ClosedRange<Int>
        fileprivate let plan: ExperimentPlan
        /// The options that each run adds to those of its set.
        var arguments: [String] = []

        /// Checks that `load`, which adds options to the command, can change the rate.
        public init(plan: ExperimentPlan, load: RunSetPlan.Loader) throws(UsageError) {
            guard let production = plan.productionRate, let rates = plan.productionRates else {
                throw UsageError(
                    "--headroom needs the rate of production",
                    hint: "Add a line such as production: 1200/s, and a capacity to each service."
                )
            }
            let probe = try load([("--set", HeadroomRunner.setting(rates.lowerBound))])
            guard probe.productionRate == rates.lowerBound else {
                throw UsageError(
                    "--headroom cannot set production, because a parameter has that name",
                    hint: "Rename the parameter."
                )
            }
            (self.production, self.rates, self.plan) = (production, rates, plan)
        }
    }

    private let settings: Settings
    private let session: RunSetSession
    private var search: HeadroomSearch
    private var rows: [Int: RunSetRow] = [:]
    private var reports: [Int: RunReport] = [:]
    private var notes: [String] = []
    private var inconclusiveRate: Int?

    public init(_ settings: Settings, session: RunSetSession) {
        (self.settings, self.session) = (settings, session)
        self.search = HeadroomSearch(production: settings.production, rates: settings.rates)
    }

    private static func setting(_ rate: Int) -> String { "production=\(rate)/s" }

    private func arguments(at rate: Int) -> [String] {
        self.settings.arguments + ["--set", Self.setting(rate)]
    }

    /// The run at production's own rate.
    var ownRow: RunSetRow? { self.rows[self.settings.production] }

    /// Searches until the limit is known or a run has no result; calls `onRow` after each run.
    public mutating func run(on executor: any RunExecutor, onRow: (RunSetReport, RunSetRow) -> Void)
        throws(ClusterError) -> RunSetReport
    {
        var problem: String?
        while problem == nil, case let rates = self.search.nextRates, !rates.isEmpty {
            let requests = rates.map { rate in
                RunRequest(
                    key: "production=\(rate)",
                    arguments: self.arguments(at: rate),
                    timeout: self.session.options.timeout + self.settings.plan.end
                )
            }
            for (rate, result) in zip(rates, try executor.run(requests) { _ in }) {
                let row = self.record(result, at: rate)
                let doubt = "the run at \(rate)/s is inconclusive: \(row.explanation ?? "")"
                problem =
                    problem ?? row.notRunReason ?? (self.inconclusiveRate == rate ? doubt : nil)
                onRow(self.makeReport(), row)
            }
            if executor.isInterrupted { problem = "the search was interrupted" }
        }
        var report = self.makeReport()
        report.inconclusiveReason = problem
        return report
    }

    private mutating func record(_ result: RunResult, at rate: Int) -> RunSetRow {
        var row = RunSetRow(
            key: result.key,
            values: ["production": "\(rate)/s"],
            command: self.session.options.commandLine(adding: self.arguments(at: rate))
        )
        if var report = result.report, !report.isInterrupted {
            // The loss of a region lasts longer than any run.
            if report.verdict == .passed, let reason = report.load?.unsustainedReason {
                (report.verdict, report.reason) = (.failed, "a longer outage would fail: \(reason)")
                report.cause = FailureCause.explain(report)
            }
            row.runs = [RunSummary(report: report, directory: result.directory)]
            self.reports[rate] = report
            // A run that is inconclusive for another reason than load says nothing about the limit.
            guard report.verdict.isConclusive || Self.nameLimit(in: report) != nil else {
                (self.rows[rate], self.inconclusiveRate) = (row, rate)
                return row
            }
            self.search.record(
                rate: rate,
                hasPassed: report.verdict == .passed,
                utilization: report.load?.bottleneck?.utilization
            )
        } else {
            row.notRunReason = result.problem ?? "the run was interrupted"
        }
        self.notes += result.notes
        self.rows[rate] = row
        return row
    }

    private func makeReport() -> RunSetReport {
        var report = RunSetReport(
            title: self.session.options.redactor.redact(self.settings.plan.title),
            kind: .headroom,
            variedNames: ["production"],
            command: self.session.options.command,
            rows: self.rows.sorted { $0.key < $1.key }.map(\.value),
            notes: self.notes
        )
        let own = self.reports[self.settings.production]
        report.headroom = Headroom {
            $0.production = self.settings.production
            ($0.limit, $0.failsAt) = (self.search.limit, self.search.lowestFailure)
            $0.bottleneck = Self.nameLimit(in: $0.failsAt.flatMap { self.reports[$0] })
            $0.event = own.map(Self.describeEvent) ?? "the steps"
            // A run that is throttled before its fault is inconclusive, but its limit is known.
            let isOverloaded = own?.verdict != .passed && Self.nameLimit(in: own) != nil
            $0.verdict = isOverloaded ? .failed : own?.verdict ?? .inconclusive
        }
        return report
    }

    /// Names the resource that a run exhausted, if it did.
    private static func nameLimit(in report: RunReport?) -> String? {
        guard let load = report?.load else { return nil }
        if let overload = load.overload, !overload.isMeasured {
            return LoadText.name(service: overload.service, region: overload.region)
        }
        if let bottleneck = load.bottleneck, bottleneck.utilization >= Self.exhaustedShare {
            return bottleneck.name
        }
        return load.hotTable.map { "a hot key of the table \($0)" }
    }

    /// Bursts and retries can exhaust a resource from this share of its capacity on.
    private static let exhaustedShare = 0.8

    private static func describeEvent(in report: RunReport) -> String {
        let faults = report.faults.filter { $0.effect?.kind != .surge }
        let lost = Set(faults.flatMap { $0.effect?.downRegions ?? [] }).sorted()
        let hasSurge = faults.count < report.faults.count
        guard !faults.isEmpty else { return hasSurge ? "the surge" : "its usual load" }
        let event =
            faults.allSatisfy { $0.effect?.downRegions.isEmpty == false }
            ? "the loss of " + lost.joined(separator: " and ")
            : faults.count == 1 ? "\"\(faults[0].title)\"" : "its \(faults.count) faults"
        return event + (hasSurge ? " with a surge" : "")
    }
}
