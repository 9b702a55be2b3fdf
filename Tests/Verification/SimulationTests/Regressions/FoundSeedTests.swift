import Primitives
import Simulation
import Testing

/// Seeds that once showed a mistake of the core, whole: what is drawn may change with time, and
/// then they are seeds like others.
@Suite("Seeds that were wrong once", .simulatesClusters)
struct FoundSeedTests {
    struct Found: CustomTestStringConvertible, Sendable {
        var seed: UInt64
        var seconds: UInt64
        var mistake: String
        /// As it was drawn when the seed was found.
        var tables = ScenarioGenerator.TableFeatures.plain
        var requests = ScenarioGenerator.RequestKinds.single
        /// Found when disks were lost, and tables made and changed in several manners.
        var isRecent = false
        var testDescription: String { "seed \(self.seed): \(self.mistake)" }
    }

    static let found = [
        Found(
            seed: 10,
            seconds: 20,
            mistake: "a new leader replicated from a cursor that was not the last on record",
            tables: .swarm,
            requests: .wide
        ),
        Found(
            seed: 106,
            seconds: 120,
            mistake: "an item that was deleted while its region was away was missed there",
            tables: .swarm,
            requests: .swarm
        ),
        Found(
            seed: 124,
            seconds: 120,
            mistake: "a replica waited for ever for a region that had deleted the table",
            tables: .swarm,
            requests: .swarm
        ),
        Found(seed: 131, seconds: 20, mistake: "what a region had already stayed a backlog"),
        Found(
            seed: 134,
            seconds: 20,
            mistake: "an item that a filter hides was missed",
            tables: .swarm,
            requests: .swarm
        ),
        Found(
            seed: 135,
            seconds: 20,
            mistake: "a replica that was made and refused at once waited for its items for ever",
            tables: .swarm,
            requests: .swarm
        ),
        Found(
            seed: 167,
            seconds: 20,
            mistake: "a node that lost its disk at its start had no name"
        ),
        Found(
            seed: 311,
            seconds: 10,
            mistake: "a partition with two copies gave one up for a new one",
            tables: .swarm,
            requests: .swarm,
            isRecent: true
        ),
        Found(
            seed: 439,
            seconds: 20,
            mistake: "a region that had a table for itself was asked for tombstones",
            tables: .swarm,
            requests: .swarm
        ),
        Found(
            seed: 457,
            seconds: 20,
            mistake: "a region was never given its items, since one of them could not be read"
        ),
        Found(
            seed: 1269,
            seconds: 20,
            mistake: "a table was never made after two of its nodes had lost their disks",
            tables: .swarm,
            requests: .swarm,
            isRecent: true
        ),
        Found(
            seed: 1648,
            seconds: 20,
            mistake: "a table whose founders had lost their disks could not be deleted",
            tables: .swarm,
            requests: .swarm,
            isRecent: true
        ),
        Found(
            seed: 1888,
            seconds: 20,
            mistake: "a snapshot given up erased what its receiver had acknowledged",
            tables: .swarm
        ),
        Found(seed: 4063, seconds: 15, mistake: "who waited at a replaced node was never answered"),
        Found(seed: 4156, seconds: 15, mistake: "a log that cannot be read was taken for short"),
        Found(seed: 4217, seconds: 15, mistake: "entries were written over a snapshot"),
    ]

    @Test("seeds that once failed pass every check", arguments: Self.found)
    func isGood(_ found: Found) {
        var given = ScenarioGenerator.Overrides()
        given.duration = .seconds(found.seconds)
        given.tables = found.tables
        given.requests = found.requests
        given.batchingThreshold = Scenario.defaultBatchingThreshold
        var options = SimulationOptions()
        options.checksInvariants = true
        var scenario = ScenarioGenerator.makeScenario(seed: found.seed, overrides: given)
        if !found.isRecent {
            scenario.faults.removeAll { FaultKind.drawnLast.contains($0.fault.kind) }
            scenario.churn?.strategy = .free
        }
        let report = Simulator.run(scenario, options)
        #expect(report.failures.isEmpty, "seed \(found.seed): \(report.failures)")
    }

    @Test("the quorum monitor counts the turn in which a node's store fails")
    func lastTurnOfNode() {
        var given = ScenarioGenerator.Overrides()
        given.duration = .seconds(15)
        given.rate = 30
        given.isStrong = true
        var options = SimulationOptions()
        options.checksInvariants = true
        let scenario = ScenarioGenerator.makeScenario(seed: 773_007, overrides: given)
        #expect(Simulator.run(scenario, options).failures.isEmpty)
    }

    /// A wrong run must not be shrunk into another one that is wrong for another reason.
    @Test("the kind of a failure depends on its rule, and not on its text")
    func kindsOfFailure() {
        func failure(rule: String, _ text: String) -> SimulationFailure {
            SimulationFailure(source: .liveness, rule: rule, text: text, at: .zero)
        }
        let late = failure(rule: "replication", "us-east-1, eu-west-1: writes are late")
        #expect(late.isOfSameKind(as: failure(rule: "replication", "us-east-1: writes are late")))
        #expect(!late.isOfSameKind(as: failure(rule: "requests", late.text)))
    }
}
