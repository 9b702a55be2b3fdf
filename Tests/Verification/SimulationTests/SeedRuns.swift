import JSON
import Primitives
import Simulation
import Testing

/// What suites of whole clusters have in common.
enum SeedRuns {
    /// What a seed is drawn with; the rest is left to the swarm.
    static func given(
        _ seconds: UInt64,
        tables: ScenarioGenerator.TableFeatures = .swarm,
        requests: ScenarioGenerator.RequestKinds = .swarm
    ) -> ScenarioGenerator.Overrides {
        var given = ScenarioGenerator.Overrides()
        given.duration = .seconds(seconds)
        given.tables = tables
        given.requests = requests
        // `WriteModeTests` covers the other modes.
        given.batchingThreshold = Scenario.defaultBatchingThreshold
        return given
    }

    /// Runs a seed with all checks, none of which may find anything.
    @discardableResult
    static func expectNothingWrong(
        _ seed: UInt64,
        _ given: ScenarioGenerator.Overrides,
        at place: SourceLocation = #_sourceLocation
    ) -> SimulationReport {
        var options = SimulationOptions()
        options.checksInvariants = true
        let report = Simulator.run(
            ScenarioGenerator.makeScenario(seed: seed, overrides: given),
            options
        )
        #expect(
            report.failures.isEmpty,
            """
            atoll sim --seed \(seed) --for \(given.duration / 1_000_000_000)s \
            --tables \(given.tables.rawValue) --requests \(given.requests.rawValue)\
            \(given.isImmediate ? " --immediate" : "")\
            \(given.batchingThreshold.map { " --batching \($0)" } ?? "")\
            \(given.isWild ? " --wild" : "")\(given.throttles == true ? " --throttles" : "")\
            \(given.archives == true ? " --backups" : "")\(given.caches ? " --caches" : "")\
            \(given.isStrong ? " --strong" : "")\(given.deniesReplication ? " --denials" : "")\
            \(given.disassociates ? " --disassociations" : "")\
            \(given.isTargeted ? " --targeted" : "")\
            \(given.stressPattern.map { " --situation \($0.rawValue)" } ?? ""): \
            \(report.failures)
            """,
            sourceLocation: place
        )
        return report
    }

    /// A scenario that was written to a file and read again is the same.
    static func expectSurvivesFile(_ seed: UInt64, _ given: ScenarioGenerator.Overrides) throws {
        let scenario = ScenarioGenerator.makeScenario(seed: seed, overrides: given)
        let bytes = Array(scenario.json.prettyPrinted().utf8)
        let read = try Scenario(json: try JSONValue(parsing: bytes))
        #expect(read == scenario, "seed \(seed)")
    }
}
