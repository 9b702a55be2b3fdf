import CommandKit
import ExperimentMetrics
import Experiments
import Primitives
import Testing

@Suite("Scenarios") struct ScenarioTests {
    private static let regions = "regions: [us-east-1, eu-west-1, us-east-2]\n"
    private static let program = regions + "program: x\n"
    private static let services = regions + "services: {api: x}\nprobe: /a\n"

    private func plan(_ text: String, scenario: String = "region-dead", set: [String: String] = [:])
        throws -> ExperimentPlan
    {
        let path = "/tmp/atoll-scenario-\(UInt64.random(in: 0 ... .max)).yaml"
        try Files.write(Array(text.utf8), to: path)
        defer { try? Files.remove(path) }
        var loader = ExperimentLoader()
        (loader.scenario, loader.parameters) = (scenario, set)
        return try loader.loadPlan(named: path)
    }

    @Test("every built-in scenario replaces the steps", arguments: ScenarioCatalog.standardNames)
    func standard(name: String) throws {
        let plan = try self.plan(
            Self.services + "router: api\nproduction: 100/s\nsteps: [{at: 1s, run: own}]",
            scenario: name
        )
        #expect(plan.steps.isEmpty == (name == "no-fault"))
        #expect(plan.steps.allSatisfy { $0.text != "own" && !$0.text.contains("$") })
        #expect(plan.expectations.map(\.text) == ["lost = 0", "rto < 10s"])
    }

    @Test(
        "the outage outlasts the limits and the router",
        arguments: [
            (program + "expect: [rto < 8s]", 10),
            (program + "expect: [rto < 8s, unavailable < 100s]", 110),
            (program + "expect: [rto < 8s]\nparameters: {outage: 1s}", 10),
            (program + "expect: [rto < 8s]\nscenarios: {region-dead: {expect: [rto < 20s]}}", 22),
            (program + "expect: [rto < 8s]\nscenarios: {flapping: {expect: [rto < 20s]}}", 10),
            (services + "router: api\nexpect: [rto < 8s]", 201),
        ] as [(String, UInt64)]
    )
    func outage(text: String, seconds: UInt64) throws {
        #expect(try self.plan(text).steps.map(\.duration) == [.seconds(seconds)])
    }

    @Test(
        "the primary is where the customers are",
        arguments: [
            (program, "us-east-1 eu-west-1"),
            (regions + "load: {eu-west-1: 5/s, us-east-2: 9/s}", "us-east-2 eu-west-1"),
            (services + "router: {service: api, order: [us-east-2]}", "us-east-2 us-east-1"),
            (services + "router: {service: api, policy: latency}", "us-east-1 us-east-2"),
            (
                regions + "load: {us-east-1: 5/s}\nconsistency: strong\nwitness: eu-west-1",
                "us-east-1 us-east-2"
            ),
        ]
    )
    func roles(text: String, expected: String) throws {
        let targets = try self.plan(text).scenarioTargets
        #expect("\(targets.primary) \(targets.standby ?? "")" == expected)
    }

    @Test(
        "bad values are rejected",
        arguments: [
            ["outage": "1s --shape slow"], ["primary": "mars"], ["standby": "us-east-1"],
            ["ttl": "1s"],
        ]
    )
    func badValues(values: [String: String]) {
        #expect(throws: UsageError.self) { try self.plan(Self.program, set: values) }
    }

    @Test("a scenario needs a router to move customers, and a rate to load them")
    func applicability() throws {
        let plan = try self.plan(Self.program)
        let all = try ScenarioCatalog.resolve(["standard", "evacuation"])
        let moves = [
            "evacuation", "failover-in-partition", "failover-with-lag", "failover-with-skew",
        ]
        let needProduction = ["failover-with-surge", "short-outage", "throttled-replica"]
        let inapplicable = all.filter { $0.inapplicableReason(for: plan) != nil }
        #expect(inapplicable.map(\.name) == moves + needProduction)
    }

    @Test("only a fixed port prevents runs side by side") func obstacles() throws {
        #expect(try self.plan(Self.services + "router: api").concurrencyObstacle == nil)
        #expect(
            try self.plan(Self.services + "router: {service: api, port: 9000}").concurrencyObstacle
                != nil
        )
    }
}
