import CommandKit
import ExperimentMetrics
import LabKit
import Primitives
import RunReports
import Simulation

/// Runs an experiment with many seeds, and shrinks the first that fails an expectation.
struct MultiSeedSimulation {
    let run: SimulatedRun
    let progress: @Sendable (String) -> Void

    /// The options without checkers, which `atoll sim` runs instead.
    private static var options: SimulationOptions {
        var options = SimulationOptions()
        options.checks = []
        return options
    }

    /// Returns the reports in seed order.
    ///
    /// A stop signal during the first seed ends the process, because there is nothing to report.
    /// Later it abandons the current seed and marks the finished reports as interrupted.
    func runSeeds(
        _ seeds: ClosedRange<UInt64>,
        identity: (_ seed: UInt64) -> RunMetadata
    ) throws(ClusterError) -> [RunReport] {
        var reports: [RunReport] = []
        var reported = 0
        var reportedAt = monotonicSeconds()
        var stop: StopSignalBlocker?
        defer { stop?.unblock() }
        for seed in seeds {
            if monotonicSeconds() - reportedAt > Self.progressInterval {
                reportedAt = monotonicSeconds()
                self.progress("seed \(seed) of \(seeds.upperBound)")
            }
            let report = SimulationProgressLine.runWithProgress(
                self.run.makeScenario(seed: seed),
                options: Self.options,
                stop: stop
            )
            if stop?.isPending == true { break }
            guard let (events, measures) = self.run.measureResults(of: report) else {
                throw ClusterError(
                    "seed \(seed): the simulated cluster failed an internal check: "
                        + (report.failures.first?.text ?? "its history cannot be read"),
                    hint: "This is a bug in Atoll. Please report it with the experiment file."
                )
            }
            let record = RunRecord(plan: self.run.plan, events: events, measures: measures)
            let result = record.makeReport(identity(seed))
            if result.verdict != .passed {
                reported += 1
                if reported <= Self.reportedSeedsMax {
                    self.progress("seed \(seed): \(result.verdict.label): \(result.reason)")
                } else if reported == Self.reportedSeedsMax + 1 {
                    self.progress("… and more; the report lists them all")
                }
            }
            reports.append(result)
            stop = stop ?? StopSignalBlocker()
        }
        guard stop?.isPending == true else { return reports }
        self.progress("interrupted after \(reports.count) of \(seeds.count) seeds")
        for index in reports.indices { reports[index].isInterrupted = true }
        return reports
    }

    /// The smallest scenario found that breaks the same expectation.
    ///
    /// A stop signal ends the search with the smallest scenario found so far.
    func shrinkFailingScenario(seed: UInt64) -> Scenario? {
        let stop = StopSignalBlocker()
        defer { stop.unblock() }
        let trials = ExperimentShrinkTrialRunner(run: self.run, stop: stop)
        let shrinker = ScenarioShrinker(
            self.run.makeScenario(seed: seed),
            Self.options,
            trials,
            runsMax: Self.shrinkingRunsMax
        )
        guard var shrinker else { return nil }
        shrinker.shrink()
        return shrinker.scenario
    }

    private static let shrinkingRunsMax = 60
    /// The seconds between progress lines.
    private static let progressInterval = 5.0
    /// The maximum number of seeds without a pass that are printed during the series.
    private static let reportedSeedsMax = 5
}

/// Runs shrinking trials, which fail when an expectation does.
private struct ExperimentShrinkTrialRunner: ShrinkTrialRunner {
    let run: SimulatedRun
    let stop: StopSignalBlocker
    let parallelism = 1

    var isStopped: Bool { self.stop.isPending }

    mutating func findFirstMatchingScenario(
        _ scenarios: [Scenario],
        options: SimulationOptions,
        where isWanted: (ShrinkTrialResult) -> Bool
    ) -> (place: Int, trial: ShrinkTrialResult)? {
        for (index, scenario) in scenarios.enumerated() where !self.isStopped {
            let trial = self.runShrinkTrial(scenario, options: options)
            if isWanted(trial) { return (index, trial) }
        }
        return nil
    }

    private func runShrinkTrial(_ scenario: Scenario, options: SimulationOptions)
        -> ShrinkTrialResult
    {
        let report = SimulationProgressLine.runWithProgress(
            scenario,
            options: options,
            stop: self.stop
        )
        var trial = ShrinkTrialResult(report)
        trial.failure = nil
        guard let (events, measures) = self.run.measureResults(of: report) else { return trial }
        let lines = RunRecord(plan: self.run.plan, events: events, measures: measures)
            .evaluateChecks()
        guard let line = lines.first(where: { $0.result == .failed }) else { return trial }
        trial.failure = SimulationFailure(
            source: .checker,
            rule: line.text,
            text: "expectation: \(line.text)",
            at: report.clientsBegan
        )
        return trial
    }
}
