import Dashboard
import JSON
import Primitives
import SimCommands
import Simulation

/// Runs a scenario again with a camera, and makes a film of it.
struct FilmedRun {
    let title: String
    private let scenario: Scenario
    private var options = SimulationOptions()
    /// Of the experiment that it was.
    private let report: JSONValue?

    init(_ scenario: Scenario, _ options: SimulationOptions, title: String) {
        self.scenario = scenario
        self.options = options
        // Of it most of the film is made; runs that keep none go another way.
        self.options.keepsHistory = true
        self.title = title
        self.report = nil
    }

    /// `report` is that of the experiment that it was, which the checkers were not asked about.
    init(_ kept: KeptScenario, title: String, report: JSONValue? = nil) {
        self.scenario = kept.scenario
        self.options.bug = kept.bug
        self.options.checksInvariants = report == nil
        self.options.checks = report == nil ? nil : []
        self.title = title
        self.report = report
    }

    /// The film, and what was wrong in a line.
    ///
    /// - Parameters:
    ///   - ending: where the run ends, if its process is known to die there.
    ///   - progress: hears every so often how much virtual time has passed.
    /// - Returns: the film as JSON, and `good` or the failure.
    func film(
        until ending: Filming.Ending? = nil,
        _ progress: @escaping @Sendable (Nanoseconds) -> Void
    ) -> (film: [UInt8], verdict: String) {
        var options = self.options
        var filming = Filming()
        filming.progress = progress
        filming.ending = ending
        options.filming = filming
        let outcome = Simulator.run(self.scenario, options)
        var simulated = SimulatedFilm(self.scenario, outcome)
        simulated.steps = FilmedExperiment.steps(self.report).map {
            (outcome.clientsBegan + $0.at, $0.text)
        }
        var film = simulated.film(title: self.title)
        if let report = self.report {
            let faultAt = film.faults.first.map { JSONValue.integer($0.from) }
            film.experiment = FilmedExperiment.json(report, faultAt: faultAt)
            film.details.append(.init("origin", FilmTime.json(outcome.clientsBegan.nanoseconds)))
        }
        let failure = outcome.failures.first.map { failure in
            "FAIL: \(failure.source.rawValue): "
                + (failure.text.split { $0 == "\n" || $0 == ";" }.first ?? "")
        }
        return (film.bytes(), failure ?? (outcome.isGood ? "PASS" : "INCONCLUSIVE"))
    }
}
