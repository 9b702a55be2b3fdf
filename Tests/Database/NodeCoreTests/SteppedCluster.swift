import DataModel
import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import RequestFaults
import Simulation
import Testing

/// A simulated cluster with the table `music`, and the faults that act inside its nodes.
///
/// The table has a stream, and a global and a local index on `v`.
final class SteppedCluster {
    let cluster: Cluster
    private var effects: [NodeSideEffect] = []

    init(regions: Int = 1, nodes: Int = 1, partitions: Int = 1, isImmediate: Bool = true) {
        var plan = Cluster.Plan(seed: 1)
        (plan.regions, plan.nodesPerRegion, plan.replicationFactor) = (
            regions, nodes, min(3, nodes)
        )
        (plan.partitionsPerTable, plan.far) = (partitions, .microseconds(200))
        plan.tune = { ($0.isImmediate, $0.logRetained) = (isImmediate, 100) }
        let cluster = Cluster(plan)
        self.cluster = cluster
        let value = KeyAttribute(name: Array("v".utf8), type: .number)
        let global = IndexKeys(partition: [value], sort: [])
        let local = IndexKeys(partition: [Requests.sorted.partitionKey], sort: [value])
        var create = CreateTableRequest(table: "music", schema: Requests.sorted)
        create.billingMode = .payPerRequest
        create.globals = [.init(definition: .init(name: "global", keys: global, projection: .all))]
        create.locals = [.init(name: "local", keys: local, projection: .all)]
        cluster.insist(.table(.create(create)), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        var update = UpdateTableRequest(table: "music")
        update.stream = .enable(.newAndOldImages)
        cluster.insist(.table(.update(update)), of: 0)
        cluster.run(for: .seconds(1))
        cluster.spread("music", to: 1..<max(1, regions))
        cluster.observeFaultEffects { [unowned self] in self.effects.append($0) }
    }

    func put(_ name: String, _ value: Int, at node: Int = 0) {
        self.cluster.insist(Requests.put("music", Requests.item(name, 0, value: value)), of: node)
    }

    func value(_ name: String, at node: Int) -> Int? {
        self.cluster.insist(Requests.get("music", Requests.key(name, 0)), of: node).item?.value
    }

    /// The values in the global index, ascending.
    var indexed: [Int] {
        var scan = ScanRequest(table: "music")
        scan.index = "global"
        let items = self.cluster.insist(.scan(scan), of: self.live[0]).page?.items ?? []
        return items.compactMap(\.value).sorted()
    }

    /// The running nodes of the first region.
    var live: [Int] {
        self.cluster.machines.filter { $0.region.rank == 0 && $0.isAlive }.map(\.index)
    }

    func send(_ event: NodeEvent) {
        for node in self.live { self.cluster.deliverEvent(event, to: node) }
        self.cluster.run(for: .milliseconds(5))
    }

    func pending(_ destination: String? = nil) throws -> [UndeliveredChange] {
        let filter = ChangeFilter(destination: destination)
        return try self.live.flatMap { node in
            try self.cluster.machines[node].process?.loop.node
                .reporter.pendingChanges(filter, limit: 1_000, now: self.cluster.now).changes ?? []
        }
    }

    /// Delivers at all nodes of the first region, and returns the values of the changes.
    @discardableResult
    func deliver(_ selection: PausedChangeSelection) throws -> [Int?] {
        self.effects = []
        for node in self.live { self.cluster.deliverEvent(.deliver(0, selection), to: node) }
        _ = try #require(
            self.cluster.run(within: .seconds(9)) { self.effects.count == self.live.count }
        )
        return try self.effects.flatMap { effect -> [Int?] in
            guard case .delivered(_, let result) = effect else { return [] }
            return try result.get().map(\.item?.value)
        }
    }

    /// Kills the leader of the table's first partition, and waits for the next.
    func killLeader() throws {
        self.cluster.crashNode(try #require(self.cluster.leader(of: "music", partition: 0)))
        self.cluster.run(for: .seconds(3))
    }

    func read(_ operation: DynamoAPI.Operation, _ effect: RequestFaultEffect, at node: Int) -> (
        outcome: Outcome, isStale: Bool
    ) {
        self.effects = []
        let outcome = self.cluster.send(operation, toNode: node, as: effect)
        return (outcome, !self.effects.isEmpty)
    }
}
