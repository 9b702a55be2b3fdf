import HTTP
import Primitives
import Simulation
import Testing

/// Mistakes that few seeds meet, or none: a scenario leads to each, and the checks have to tell.
@Suite("Mistakes in scenarios that lead to them") struct StagedMistakeTests {
    /// One region of three nodes, with zones so many nanoseconds apart.
    private static func region(latency: Int, partitions: Int) -> String {
        """
        "plan": {"regions": [{"name": "us-east-1", "nodes": 3}], "clocks": [{}, {}, {}],
            "partitionsPerTable": \(partitions), "links": [[{"latency": \(latency)}]]}
        """
    }

    private static let refill = """
        \(region(latency: 20_000_000, partitions: 1)), "duration": 10000000000, "logRetained": 20,
        "workload": {"regions": [0], "rate": 400, "clientsPerRegion": 64, "keys": 400,
            "hotPercent": 0, "padding": 4000, "mix": {"put": 10, "strongGet": 1}},
        "faults": [{"at": 8000000000, "lasts": 100000000, "fault": "wipe", "node": 1}]
        """

    /// The catalog's leader does not reach a node that leads a partition.
    private static let lateCatalog = """
        \(region(latency: 200_000, partitions: 4)), "duration": 12000000000,
        "workload": {"regions": [0], "rate": 1, "keys": 3},
        "churn": {"seed": "1", "operators": 3, "pause": 100000000, "manner": "again"},
        "faults": [{"at": 1000000000, "lasts": 3000000000, "fault": "cut", "from": 0, "to": 2},
            {"at": 5000000000, "lasts": 3000000000, "fault": "cut", "from": 0, "to": 2},
            {"at": 9000000000, "lasts": 3000000000, "fault": "cut", "from": 0, "to": 2}]
        """

    /// Changes wait while the machine is off.
    private static let weekend = """
        "plan": {"regions": [{"name": "us-east-1", "nodes": 1}, {"name": "eu-west-1", "nodes": 1}],
            "replicationFactor": 1, "clocks": [{}, {}],
            "links": [[{}, {"latency": 30000000}], [{"latency": 30000000}, {}]]},
        "duration": 6700000000,
        "workload": {"regions": [0, 1], "rate": 300, "keys": 300,
            "mix": {"put": 10, "delete": 10, "strongGet": 1}},
        "faults": [
            {"at": 2000000000, "lasts": 4600000000, "fault": "pause-replication",
                "from": 1, "to": 0},
            {"at": 5000000000, "lasts": 100000000, "fault": "reboot", "away": 200000000000000,
                "uptime": 1000000000}]
        """

    private static let stages: [(bug: Primitives.Bug, members: String, catcher: Failure.Source)] = [
        (.logCutUnderSnapshot, refill, .liveness),
        (.endUnheard, lateCatalog, .tables), (.tombstoneDroppedByAge, weekend, .convergence),
    ]

    @Test("each is found, and nothing without it", arguments: stages.indices)
    func isFound(index: Int) throws {
        let (bug, members, catcher) = Self.stages[index]
        let text = #"{"type": "scenario", "format": 1, "seed": "1", \#(members)}"#
        let scenario = try Scenario(json: try JSONValue(parsing: Array(text.utf8)))
        var options = SimulationOptions()
        options.checksInvariants = true
        #expect(Simulator.run(scenario, options).failures.map(\.text) == [], "\(bug.name)")
        options.bug = bug
        #expect(Simulator.run(scenario, options).failures.first?.source == catcher, "\(bug.name)")
    }
}
