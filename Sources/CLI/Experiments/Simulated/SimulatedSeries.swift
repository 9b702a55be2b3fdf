import CommandKit
import ExperimentMetrics
import JSON
import Primitives
import SimCommands
import Simulation

/// Runs an experiment with many seeds, and makes the first that breaks an expectation small.
struct SimulatedSeries {
    let run: SimulatedRun
    let progress: @Sendable (String) -> Void

    /// The checkers' work is that of `atoll sim`.
    private static var options: SimulationOptions {
        var options = SimulationOptions()
        options.checks = []
        return options
    }

    /// Returns the reports in seed order.
    ///
    /// A stop signal during the first seed ends the process, because there is nothing to report.
    /// Later it abandons the current seed and marks the finished reports as interrupted.
    func reports(
        seeds: ClosedRange<UInt64>,
        _ identity: (_ seed: UInt64) -> RunIdentity
    ) throws(ClusterError) -> [JSONValue] {
        var reports: [JSONValue] = []
        var told = 0
        var toldAt = monotonicSeconds()
        var stop: StopSignals?
        defer { stop?.release() }
        for seed in seeds {
            if monotonicSeconds() - toldAt > Self.pace {
                toldAt = monotonicSeconds()
                self.progress("seed \(seed) of \(seeds.upperBound)")
            }
            let report = SimProgress.run(self.run.scenario(seed: seed), Self.options, stop: stop)
            if stop?.haveCome == true { break }
            guard let (events, measures) = self.run.result(of: report) else {
                throw ClusterError(
                    "seed \(seed): the simulated cluster failed an internal check: "
                        + (report.failures.first?.text ?? "its history cannot be read"),
                    hint: "This is a bug in Atoll. Please report it with the experiment file."
                )
            }
            let judgement = Judgement(self.run.plan, events, measures)
            if judgement.result != .held {
                told += 1
                if told <= Self.toldMax {
                    let label = VerdictLabel(json: judgement.result.word).rawValue
                    self.progress("seed \(seed): \(label): \(judgement.reason)")
                } else if told == Self.toldMax + 1 {
                    self.progress("… and more; the report lists them all")
                }
            }
            reports.append(
                ReportBuilder(
                    identity: identity(seed),
                    plan: self.run.plan,
                    events: events,
                    measures: measures,
                    judgement: judgement,
                    previous: nil
                ).json()
            )
            stop = stop ?? StopSignals()
        }
        guard stop?.haveCome == true else { return reports }
        self.progress("interrupted after \(reports.count) of \(seeds.count) seeds")
        for index in reports.indices { reports[index]["isInterrupted"] = true }
        return reports
    }

    /// The smallest scenario found that breaks the same expectation.
    ///
    /// A stop signal ends the search with the smallest scenario found so far.
    func shrunk(seed: UInt64) -> Scenario? {
        let stop = StopSignals()
        defer { stop.release() }
        let trials = ExpectationTrials(run: self.run, stop: stop)
        let shrinker = Shrinker(
            self.run.scenario(seed: seed),
            Self.options,
            trials,
            runsMax: Self.shrinkingRunsMax
        )
        guard var shrinker else { return nil }
        shrinker.shrink()
        return shrinker.scenario
    }

    private static let shrinkingRunsMax = 60
    /// Seconds between two lines about how far it is.
    private static let pace = 5.0
    /// Seeds that are told of on the way.
    private static let toldMax = 5
}

/// Runs scenarios whose failure is a broken expectation.
private struct ExpectationTrials: TrialRunner {
    let run: SimulatedRun
    let stop: StopSignals
    let width = 1

    var isStopped: Bool { self.stop.haveCome }

    mutating func first(
        of scenarios: [Scenario],
        _ options: SimulationOptions,
        where isWanted: (Trial) -> Bool
    ) -> (place: Int, trial: Trial)? {
        for (place, scenario) in scenarios.enumerated() where !self.isStopped {
            let trial = self.trial(scenario, options)
            if isWanted(trial) { return (place, trial) }
        }
        return nil
    }

    private func trial(_ scenario: Scenario, _ options: SimulationOptions) -> Trial {
        let report = SimProgress.run(scenario, options, stop: self.stop)
        var trial = Trial(report)
        trial.failure = nil
        guard let (events, measures) = self.run.result(of: report) else { return trial }
        let lines = Judgement(self.run.plan, events, measures).lines
        guard let line = lines.first(where: { $0.result == .broken }) else { return trial }
        trial.failure = Failure(
            source: .checker,
            text: "expectation: \(line.text)",
            at: report.clientsBegan
        )
        return trial
    }
}
