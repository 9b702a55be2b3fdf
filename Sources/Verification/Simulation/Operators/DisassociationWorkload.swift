import DynamoAPI
import History
import JSON
import NodeCore
public import Primitives

/// A replica of the clients' table that an operator disassociates.
public struct PlannedDisassociation: Equatable, Sendable {
    /// The time since the clients started.
    public var at: Nanoseconds
    public var region: Int

    public init(at: Nanoseconds, region: Int) {
        self.at = at
        self.region = region
    }

    var json: JSONValue { ["at": .integer(self.at), "region": .integer(self.region)] }

    static func parseList(json: JSONValue, in scenario: Scenario) throws(ScenarioError) -> [Self] {
        var all: [Self] = []
        var staying = Array(scenario.plan.regions.indices)
        for entry in json.array ?? [json] {
            guard let at = entry["at"]?.uint64, at <= scenario.duration,
                let region = entry["region"]?.int, staying.contains(region), staying.count > 1,
                scenario.strong == nil
            else {
                throw ScenarioError(
                    "each of \"disassociations\" needs an \"at\" within the duration and its own "
                        + "\"region\" of an MREC table, and one region must remain"
                )
            }
            staying.removeAll { $0 == region }
            all.append(Self(at: at, region: region))
        }
        return all
    }
}

extension ScenarioGenerator {
    /// Draws one or two departing regions, only on request, so that other seeds are unchanged.
    static func addDisassociations(to scenario: inout Scenario, overrides given: Overrides) {
        var staying = Array(scenario.plan.regions.indices)
        guard given.disassociates, staying.count > 1, scenario.strong == nil else { return }
        // A region that has the table cannot be added again.
        scenario.faults.removeAll { $0.fault.kind == .rejoin }
        var swarm = ScenarioGenerator(seed: scenario.seed ^ 0xD15A_550C)
        var at = swarm.random.next(below: scenario.duration + 1)
        for _ in 0..<min(staying.count - 1, swarm.randomElement(of: [1, 2])) {
            let region = swarm.randomElement(of: staying)
            staying.removeAll { $0 == region }
            scenario.disassociations.append(PlannedDisassociation(at: at, region: region))
            // Half of the pairs race each other.
            if swarm.random.randomBool(1, outOf: 2) {
                at = swarm.random.next(below: scenario.duration + 1)
            }
        }
    }
}

/// Disassociates the planned replicas, and retries after errors and rollbacks.
final class DisassociationWorkload {
    private let requests: BackgroundClient
    private let plans: [PlannedDisassociation]
    private let clients: SimulatedClients
    private var world: SimulatedCluster { self.requests.world }

    init(_ plans: [PlannedDisassociation], _ clients: SimulatedClients, seed: UInt64) {
        self.plans = plans
        self.clients = clients
        self.requests = BackgroundClient(clients, seed: seed)
    }

    var departing: [Int] { self.plans.map(\.region) }

    func start() {
        for plan in self.plans {
            self.requests.schedule(after: plan.at) { [unowned self] in
                self.sendNextRequest(in: plan.region)
            }
        }
    }

    /// Reads the table's state, and sends the request that comes next.
    private func sendNextRequest(in region: Int) {
        let describe = DynamoAPI.Operation.table(.describe(WorkloadRequestBuilder.table))
        self.requests.sendWithRetries(describe, in: region) { [unowned self] result in
            guard case .success(.table(let table)) = result, table.status == .active else {
                return self.scheduleNextRequest(in: region)
            }
            guard let isProtected = table.isDisassociationProtected else { return }
            var request = UpdateTableRequest(table: WorkloadRequestBuilder.table)
            request.disassociation = isProtected ? .protect(false) : .start(region: table.region)
            if !isProtected,
                let name = self.clients.history?.names.internTable(WorkloadRequestBuilder.table)
            {
                let time = self.world.now.nanoseconds
                let event = ReplicaDisassociation(name, in: RegionRank(region), time: time)
                self.clients.history?.append(.disassociate(event))
            }
            self.requests.send(.table(.update(request)), in: region) { [unowned self] _ in
                self.scheduleNextRequest(in: region)
            }
        }
    }

    private func scheduleNextRequest(in region: Int) {
        self.requests.schedule(after: .milliseconds(100)) { [unowned self] in
            self.sendNextRequest(in: region)
        }
    }

    /// Whether every node shows the table as active, with exactly the replicas that it should have.
    var isComplete: Bool {
        let staying = self.world.plan.regions.indices.filter { !self.departing.contains($0) }
        return self.world.plan.regions.indices.allSatisfy { region in
            self.world.machines(in: region).allSatisfy { machine in
                let table = machine.process?.loop.node.reporter.regionalTableState(
                    WorkloadRequestBuilder.table
                )
                return table?.status == .active
                    && table?.regions.map { Int($0.rank) }
                        == (staying.contains(region) ? staying : [region])
            }
        }
    }
}
