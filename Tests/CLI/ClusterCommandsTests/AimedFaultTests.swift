import ClusterCommands
import ControlAPI
import FaultModel
import JSON
import Primitives
import Testing
import Topology

@Suite("Aimed faults, from their command lines to the plan") struct AimedFaultTests {
    private let topology: Topology

    init() throws {
        let text = "regions: [us-east-1, eu-west-1]\nnetwork: {latency: none}\n"
        self.topology = try Topology(yaml: Array(text.utf8), path: "t.yaml")
    }

    private func request(_ line: String) throws -> FaultRequest {
        try CommandCatalog.parseFault(line.split(separator: " ").map(String.init))
    }

    private func fault(_ line: String) throws -> Fault {
        try Fault(self.request(line).spec, FaultTargetResolver(self.topology))
    }

    @Test("a selector's members are beside the effect") func flat() throws {
        let request = try self.request(
            "request --effect error --error 503 --operation PutItem,Query --operations Scan --nth 2"
        )
        let json: JSONValue = [
            "kind": "request", "effect": "error", "error": "503",
            "operations": ["PutItem", "Query", "Scan"], "nth": 2,
        ]
        #expect(JSONValue(encoding: request) == json)
        #expect(try json.decoded(as: FaultRequest.self) == request)
    }

    @Test("each effect goes to its own part of the plan, and leaves with its fault")
    func plan() throws {
        var plan = FaultPlan(self.topology)
        let lines = [
            "request --effect duplicate-delivery --region eu-west-1",
            "endpoint us-east-1 --shape silent --key pk=a",
            "pause-replication us-east-1 --key pk=a",
            "pause-stream shop", "disk us-east-1-a --latency 6s", "disk us-east-1 --latency 6s",
        ]
        for (id, line) in lines.enumerated() {
            try self.fault(line).addToFaultPlan(id: id, occurrence: "f\(id)", plan: &plan)
        }
        #expect(plan.gatewayRules.map(\.id) == ["f1"])
        #expect([0, 1].map { plan.triggerFaultRules(in: $0).count } == [0, 1])
        #expect(
            plan.pausedDestinations(of: 0).isEmpty && plan.pausedKeys(of: 1).map(\.target) == [0]
        )
        #expect([0, 1].map { plan.endpointEffect(of: $0).failure?.isPartial } == [true, nil])
        #expect([0, 1].map { plan.diskEffect(of: $0).latency } == [.seconds(10), .seconds(6)])
        #expect(plan.faults == Set(lines.indices))
        for id in lines.indices { plan.remove(fault: id) }
        #expect(plan.faults.isEmpty)
    }

    @Test("a region's failure has the shape of its fault", arguments: OutageKind.allCases)
    func shape(shape: OutageKind) throws {
        var plan = FaultPlan(self.topology)
        let region = self.topology.regions[0].name
        try self.fault("region-down \(region) --shape \(shape.rawValue)")
            .addProcessAndEndpointEffects(1, into: &plan)
        let failures = [0, 1].map { plan.failure(of: $0, in: self.topology) }
        #expect(failures.map { $0?.shape } == [shape, nil])
        #expect(failures[0]?.isTotal == (shape != .slow))
    }

    @Test("the nemesis injects valid faults, one at a time", arguments: [1, 7, 600, 86_400])
    func nemesis(seconds: UInt64) throws {
        let nodes = self.topology.nodes.map { ($0.name, self.topology.region($0.region).name) }
        let schedule = NemesisSchedule(seed: seconds, length: .seconds(seconds), nodes: nodes)
        #expect((1...1_000).contains(schedule.steps.count))
        var end: UInt64 = 0
        for step in schedule.steps {
            let request = try self.request(step.line)
            #expect(try !Fault(request.spec, FaultTargetResolver(self.topology)).wipes)
            #expect(step.atMs > end && request.timing.forMs > 0)
            end = step.atMs + request.timing.forMs
        }
        #expect(end < schedule.lengthMs)
    }

    @Test("the topology's path stays one YAML scalar in a schedule") func schedulePath() {
        let schedule = NemesisSchedule(seed: 1, length: .seconds(1), nodes: [("r-a", "r")])
        let file = schedule.renderExperimentFile(topology: "/a'\u{301}\n/t.yaml")
        #expect(file.split(separator: "\n")[1] == "topology: \"/a'\u{301}\\U0000000a/t.yaml\"")
    }
}
