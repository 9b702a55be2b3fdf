import CommandKit
import EventLoop
import ExperimentMetrics
import Journeys
import Primitives
import RunReports
import Services
import Topology

/// Makes the report of `--all-orders`, and decides its verdict.
struct TrialReportBuilder {
    private var report = RunReport()
    private let plan: ExperimentPlan
    private let command: String
    private let origin: Nanoseconds
    /// The first reason why the trials cannot support a pass.
    private var problem: String?

    init(plan: ExperimentPlan, options: AllOrdersRun.Options, at origin: Nanoseconds) {
        (self.plan, self.origin) = (plan, origin)
        self.command = options.command
        (self.report.name, self.report.title) = (plan.name + "-orders", plan.title)
        self.report.atoll = options.version
        self.report.startedAt = RunMetadata.isoTime(LocalTimeFormat.now)
        self.report.isOptimized = BuildConfiguration.isOptimized
        (self.report.regions, self.report.parameters) = (plan.trialRegions, plan.parameters)
        (self.report.trials, self.report.findings) = ([], [])
    }

    mutating func stop(because reason: String) { self.problem = self.problem ?? reason }

    @MainLoop mutating func add(
        _ check: OneCopyCheck.Results,
        of profile: JourneyProfile,
        on stage: TrialStage
    ) {
        self.report.trials = check.trials
        self.report.findings = check.findings.map { finding in
            var finding = finding
            finding.command = "\(self.command) --trial \(finding.trial)"
            return finding
        }
        if let problem = check.problem { self.stop(because: problem) }
        if let trial = check.trials.first(where: { $0.result == .inconclusive }) {
            self.stop(because: "the trial \(trial.name) has no result: \(trial.reason ?? "")")
        }
        for server in stage.run.outside where server.settings.once != nil {
            let (name, effects) = (server.settings.name, server.log.effects())
            guard effects.isEmpty || effects.contains(where: { $0.key == nil }) else { continue }
            self.stop(
                because: "the rule once of \(name) was not checked, because "
                    + (effects.isEmpty ? "nothing called it" : "calls had no value at that path")
            )
        }
        if stage.finalSteps.isEmpty {
            self.stop(
                because: "no step reads what the journey changed, so lost data cannot be seen; "
                    + "add one, such as {call: \"GET /orders/{id}\", recheck: true}"
            )
        }
        if let gap = self.findGap(in: check, on: stage) { self.stop(because: gap) }
        self.report.warnings += self.describeBlindSpots(of: check, on: stage).map {
            ReportNotice(.measurement, $0)
        }
        self.report.assumptions += self.describeSetup(profile, on: stage).map {
            ReportNotice(.setup, $0)
        }
    }

    /// Returns what the search left out or cut short, and how to cover it.
    @MainLoop private func findGap(in check: OneCopyCheck.Results, on stage: TrialStage) -> String?
    {
        if let settings = stage.run.outside.first(where: { $0.log.calls.isEmpty })?.settings {
            return "nothing called the outside service \(settings.name); let the copies call "
                + "$\(settings.variable), or remove the service from outside"
        }
        if stage.truncatedBodyCount > 0 {
            return "Atoll compared only the first \(TrialStage.bodyBytesMax >> 10) KiB of "
                + "\(DisplayFormat.pluralize(stage.truncatedBodyCount, "response")); "
                + "let the journey request less, such as one item or a smaller page"
        }
        if check.unlistedCount > 0 {
            return "the journey has more orders or requests than Atoll can try; "
                + "split it into shorter journeys"
        }
        guard check.omittedCount > 0 else { return nil }
        let total = check.trials.count + check.omittedCount
        return "the budget ended after \(check.trials.count) of \(total) trials; "
            + "raise --budget, or split the journey into shorter ones"
    }

    /// Describes the differences that a comparison with one copy cannot show in this application.
    @MainLoop private func describeBlindSpots(of check: OneCopyCheck.Results, on stage: TrialStage)
        -> [String]
    {
        var notes: [String] = []
        if !check.uncomparedFields.isEmpty {
            notes.append(
                "These numbers vary on one copy, so Atoll did not compare them: "
                    + NameListFormatter.format(check.uncomparedFields, max: 4) + "."
            )
        }
        let stalled = Set(stage.stalledInCut.map { stage.steps[$0[0]].name }).sorted()
        if !stalled.isEmpty {
            notes.append(
                "While the copies were cut, \(NameListFormatter.format(stalled, max: 4)) got no "
                    + "response, so Atoll did not see what the service does after its timeout."
            )
        }
        for server in stage.run.outside where stage.spansRegions && server.settings.once == nil {
            notes.append(
                "A copy uses other regions, so a call to \(server.settings.name) that every region "
                    + "repeats looks intended. Give that service the key once."
            )
        }
        return notes
    }

    @MainLoop private func describeSetup(_ profile: JourneyProfile, on stage: TrialStage)
        -> [String]
    {
        var notes = [
            "The trials cover neither downtime nor bugs that one copy also has. "
                + "A run without --all-orders checks those."
        ]
        if !profile.hasRivals {
            notes.append(
                "No two customers used the same item. To let them compete, put {shared} in a call."
            )
        }
        if !profile.steps.contains(where: \.hasRetries) {
            notes.append("No call was retried. If your clients retry, give those steps retries: 1.")
        }
        if !stage.journey.hasRecheck, let step = stage.finalSteps.first {
            notes.append("No step has recheck, so the final read was \(profile.steps[step].name).")
        }
        if !stage.usesPauses, stage.steps.contains(where: { $0.pause > 0 }) {
            notes.append("The journey succeeds without its pauses, so the trials skipped them.")
        }
        return notes
    }

    func build(events: ExperimentRunEvents, trial: String?) -> RunReport {
        var report = self.report
        let trials = report.trials ?? []
        report.isInterrupted = events.isInterrupted
        report.repeat = [self.command + (trial.map { " --trial " + $0 } ?? "")]
        report.services = events.services.map { outcome in
            var copy = RunReport.ServiceCopy(outcome) {
                Double(($0 - min($0, self.origin)) / 1_000) / 1e6
            }
            copy.mayExit = self.plan.services.contains {
                $0.name == copy.service && $0.restartsOnExit
            }
            return copy
        }
        report.warnings += events.warnings.map { ReportNotice(.application, $0) }
        report.addMessages(events.observation.messages)
        report.warnings += events.observation.messages.filter {
            $0.failed > 0 || $0.deadLetters != 0
        }.map { ReportNotice(.application, "Messages of \($0.name) failed every attempt.") }
        report.clock = .real
        report.assumptions += events.notes.map { ReportNotice(.setup, $0) }
        let routing = "Routing: none; each trial chooses the region of every call."
        let limits =
            "Replication lag: each trial chooses when a change arrives. "
            + "Capacity: \(CapacitySetting(self.plan.topology.tables.capacity).summary)."
        let tested = [ReportNotice(.replication, limits), ReportNotice(.routing, routing)]
        report.assumptions.insert(contentsOf: tested, at: 0)
        let played = trials.count { $0.result != .notApplicable }
        let failed = trials.count { $0.result == .failed }
        if let finding = report.findings?.first(where: { $0.class == .lasting }) {
            report.verdict = .failed
            report.reason =
                "\(failed) of \(DisplayFormat.pluralize(played, "trial")) "
                + "\(failed == 1 ? "gives" : "give") a result that one copy never gives"
            report.cause = FailureCause(finding)
            if let problem = self.problem {
                report.isIncomplete = true
                report.warnings.append(ReportNotice(.measurement, "More may be wrong: \(problem)."))
            }
        } else if let problem = self.problem ?? (played == 0 ? trials.first?.reason : nil) {
            (report.verdict, report.reason) = (.inconclusive, problem)
            report.cause = FailureCause.explain(report)
        } else {
            precondition(played > 0, "a pass needs a trial")
            report.verdict = .passed
            report.reason =
                "no lasting difference from one copy in \(DisplayFormat.pluralize(played, "trial"))"
        }
        return report
    }
}
