public import CommandKit
public import Experiments
import Redaction
public import RunReports

/// `atoll test`: runs the trials and the scenarios as one set, and then searches for the headroom.
public struct TestRunner {
    private let plan: RunSetPlan
    private let tested: ExperimentPlan
    private var headroom: HeadroomRunner.Settings?

    /// The fault of the headroom, unless the file has steps of its own.
    private static let headroomScenario = "region-dead"

    /// Checks the search for the headroom, so that a mistake shows before anything runs.
    public init(_ plan: RunSetPlan, load: RunSetPlan.Loader) throws(UsageError) {
        guard let tested = plan.tested else {
            preconditionFailure("the plan is not that of a test")
        }
        (self.plan, self.tested) = (plan, tested)
        let row = plan.rows.last {
            tested.steps.isEmpty ? $0.scenario?.name == Self.headroomScenario : $0.scenario == nil
        }
        guard tested.productionRate != nil, let row else { return }
        self.headroom = try .init(plan: tested, load: load)
        self.headroom?.arguments = row.arguments
    }

    /// Runs all parts, and calls `onChange` with the report so far.
    ///
    /// `atoll` is the version of Atoll.
    public func run(
        in session: RunSetSession,
        on executor: any RunExecutor,
        atoll: String,
        onChange: @escaping (RunSetReport) -> Void
    ) throws(ClusterError) -> RunSetReport {
        var scope = self.tested.testScope
        let revision = GitRevision.describe(self.tested.directory) ?? "not in a Git repository"
        scope.facts =
            ["Application: \(session.options.experiment ?? ""), \(revision)."]
            + scope.facts.map(session.options.redactor.redact) + ["Atoll \(atoll)."]
        let runner = RunSetRunner(self.plan, session: session, scope: scope)
        var report = try runner.run(on: executor) { report, _ in onChange(report) }
        guard let settings = self.headroom else { return report }
        guard !executor.isInterrupted else {
            report.inconclusiveReason = report.inconclusiveReason ?? "the headroom is unknown"
            return report
        }
        session.progress.total = nil
        session.progress.log("searching for the headroom")
        var search = HeadroomRunner(settings, session: session)
        let result = try search.run(on: executor) { _, _ in }
        if var row = search.ownRow {
            (row.key, row.values) = ("headroom", [:])
            report.rows.append(row)
        }
        report.headroom = result.headroom
        report.notes += result.notes
        report.inconclusiveReason = report.inconclusiveReason ?? result.inconclusiveReason
        onChange(report)
        return report
    }
}
