import Primitives
import Simulation
import Testing

/// Whole clusters under faults, judged: a share of what `atoll sim` runs, and what it once found.
@Suite("Seeds", .simulatesClusters)
struct SeedTests {
    @Test(
        "ten-second simulations with faults pass every check",
        arguments: 1...12 as ClosedRange<UInt64>
    )
    func nothingWrong(seed: UInt64) {
        let report = SeedRuns.expectNothingWrong(seed, SeedRuns.given(10))
        #expect(report.operations > 0)
    }

    /// What takes time to come about: these are quick to run.
    @Test("two-minute simulations pass every check", arguments: [18, 25, 195] as [UInt64])
    func longRuns(seed: UInt64) {
        SeedRuns.expectNothingWrong(seed, SeedRuns.given(120))
    }

    @Test("every checker passes in immediate mode", arguments: [1, 2, 3] as [UInt64])
    func immediateMode(seed: UInt64) {
        var given = SeedRuns.given(15, tables: .full)
        given.isImmediate = true
        SeedRuns.expectNothingWrong(seed, given)
    }

    @Test("simulations with a replication delay pass every check", arguments: [3, 4] as [UInt64])
    func lateReplication(seed: UInt64) {
        var scenario = ScenarioGenerator.makeScenario(seed: seed, overrides: SeedRuns.given(10))
        scenario.plan.replicationDelay = ReplicationDelay(
            delay: .milliseconds(400),
            jitter: .milliseconds(300)
        )
        var options = SimulationOptions()
        options.checksInvariants = true
        let report = Simulator.run(scenario, options)
        #expect(report.failures.isEmpty, "seed \(seed): \(report.failures)")
    }

    @Test("faults happen, and clients are served all the same") func faultsHappen() {
        var given = SeedRuns.given(15)
        given.faults = .kinds([.crash, .freeze, .partition])
        given.rate = 100
        let report = Simulator.run(
            ScenarioGenerator.makeScenario(seed: 4, overrides: given),
            SimulationOptions()
        )
        #expect(report.failures.isEmpty, "\(report.failures)")
        #expect(report.faults > 0)
        #expect(report.succeeded > 100)
    }

    @Test("simulations with repeated disk losses pass every check")
    func secondDiskLoss() {
        var given = SeedRuns.given(30)
        given.faults = .kinds([.diskLoss])
        var options = SimulationOptions()
        options.checksInvariants = true
        for seed in [25, 26, 27] as [UInt64] {
            let report = Simulator.run(
                ScenarioGenerator.makeScenario(seed: seed, overrides: given),
                options
            )
            #expect(report.failures.isEmpty, "seed \(seed): \(report.failures)")
        }
    }

    @Test("a seeded bug is found, shrunk, and replayed") func findsAndShrinks() throws {
        var options = SimulationOptions()
        options.bug = .acknowledgedBeforeCommit
        // It is run more than a dozen times, so it is a light one.
        var given = SeedRuns.given(10, tables: .plain, requests: .single)
        given.rate = 30
        let finding = MutationTester.findFailingSeed(
            for: .acknowledgedBeforeCommit,
            seeds: 7...40,
            overrides: given
        )
        let seed = try #require(finding.seed)
        let scenario = ScenarioGenerator.makeScenario(seed: seed, overrides: given)
        options.checksInvariants = true
        var shrinker = try #require(ScenarioShrinker(scenario, options, LocalRunner(), runsMax: 12))
        shrinker.shrink()
        #expect(shrinker.trial.operations < finding.operations)
        let again = Simulator.run(try Scenario(json: shrinker.scenario.json), options)
        let original = try #require(finding.failure)
        #expect(again.failures.first?.isOfSameKind(as: original) == true)
    }
}

/// One run after the other, in this process.
private struct LocalRunner: ShrinkTrialRunner {
    let parallelism = 1
    let isStopped = false

    func findFirstMatchingScenario(
        _ scenarios: [Scenario],
        options: SimulationOptions,
        where isWanted: (ShrinkTrialResult) -> Bool
    ) -> (place: Int, trial: ShrinkTrialResult)? {
        for (place, scenario) in scenarios.enumerated() {
            let trial = ShrinkTrialResult(Simulator.run(scenario, options))
            if isWanted(trial) { return (place, trial) }
        }
        return nil
    }
}
