import Primitives
import Simulation
import Testing

/// Seeds that draw every size, and faults that the others lack.
@Suite("Wild seeds", .simulatesClusters)
struct WildTests {
    static var given: ScenarioGenerator.Overrides {
        var given = SeedRuns.given(5)
        given.isWild = true
        return given
    }

    @Test(
        "simulations with extreme settings pass every check",
        arguments: 1...8 as ClosedRange<UInt64>
    )
    func nothingWrong(seed: UInt64) { SeedRuns.expectNothingWrong(seed, Self.given) }

    @Test(
        "simulations of each extreme fault alone pass every check",
        arguments: FaultKind.wild,
        1...2 as ClosedRange<UInt64>
    )
    func eachAlone(kind: FaultKind, seed: UInt64) {
        SeedRuns.expectNothingWrong(seed, LateFaultTests.given([kind]))
    }

    @Test("a node whose disk is always busy has its ticks, and elects leaders") func busyDisk() {
        var scenario = ScenarioGenerator.makeScenario(
            seed: 1,
            overrides: SeedRuns.given(3, tables: .plain, requests: .single)
        )
        scenario.plan = ClusterPlan(name: "busy", regions: ["us-east-1"], nodesPerRegion: 1)
        scenario.plan.replicationFactor = 1
        scenario.plan.partitionsPerTable = 16
        scenario.plan.durability = .disk
        scenario.plan.syncTime = .milliseconds(10)
        scenario.workload = WorkloadPlan(regions: [0])
        scenario.workload.rate = 1_000
        scenario.workload.clientsPerRegion = 1_000
        scenario.faults = [.init(at: .seconds(1), lasts: .seconds(1), fault: .crash(node: 0))]
        scenario.livenessTimeout = .seconds(3)
        #expect(Simulator.run(scenario, SimulationOptions()).failures.map(\.text) == [])
    }

    @Test("an ambush fault injects further faults, and every check passes") func strikes() {
        var scenario = ScenarioGenerator.makeScenario(
            seed: 1,
            overrides: SeedRuns.given(5, requests: .transactions)
        )
        scenario.faults = scenario.plan.regions.indices.map {
            PlannedFault(at: 0, lasts: .seconds(5), fault: .ambush(region: $0))
        }
        let report = Simulator.run(scenario, SimulationOptions())
        #expect(report.failures.isEmpty, "\(report.failures)")
        #expect(report.faults > scenario.faults.count)
    }

    @Test("generated scenarios reach the limits of topologies and workloads") func ranges() throws {
        let drawn = (1...300).map {
            ScenarioGenerator.makeScenario(seed: $0, overrides: Self.given)
        }
        #expect(drawn.contains { $0.plan.regions.count == 10 })
        #expect(Set(drawn.map(\.plan.replicationFactor)).isSuperset(of: [1, 2, 3, 4, 5, 7]))
        let sizes = drawn.filter { $0.plan.replicationFactor == 3 }.map {
            Set($0.plan.regions.map(\.nodes))
        }
        #expect(sizes.contains { $0.contains(1) && $0.contains { $0 > 3 } })
        #expect(drawn.contains { $0.workload.padding > 300_000 })
        #expect(drawn.contains { $0.workload.rate > 900 })
        #expect(Set(drawn.flatMap(\.faults).map(\.fault.kind)).isSuperset(of: FaultKind.wild))
        for seed in 1...20 as ClosedRange<UInt64> {
            try SeedRuns.expectSurvivesFile(seed, Self.given)
        }
    }
}
