import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

/// The product's simulator of whole clusters, with what tests say often.
///
/// Messages travel as bytes, as between processes, and after every turn the simulator looks whether
/// the promises of Raft and of leases are kept: see ``violations``.
typealias Cluster = ScriptedCluster
typealias Outcome = ScriptedCluster.Reply

extension Cluster {
    /// What tests vary of a cluster; regions are called `region-0` and so on.
    struct Plan {
        var seed: UInt64
        var regions = 1
        var nodesPerRegion = 3
        var spares: [ClusterPlan.SpareNode] = []
        var replicationFactor = 3
        var partitionsPerTable = 4
        /// One way between nodes of a region, and between regions; chance adds up to half of it.
        var near: Nanoseconds = .microseconds(200)
        var far: Nanoseconds = .milliseconds(30)
        var replicationDelay = ReplicationDelay.none
        /// Changes what nodes are told beyond that.
        var tune: (inout NodeSettings) -> Void = { _ in }

        init(seed: UInt64) { self.seed = seed }
    }

    convenience init(_ plan: Plan) {
        var product = ClusterPlan(
            name: "SEED=\(plan.seed)",
            regions: (0..<plan.regions).map { "region-\($0)" },
            nodesPerRegion: plan.nodesPerRegion,
            near: LinkSettings(latency: plan.near, jitter: plan.near / 2),
            far: LinkSettings(latency: plan.far, jitter: plan.far / 2)
        )
        for spare in plan.spares { _ = product.addSpareNode(spare) }
        product.replicationFactor = plan.replicationFactor
        product.partitionsPerTable = plan.partitionsPerTable
        product.replicationDelay = plan.replicationDelay
        product.minimizesWakeUps = true
        product.transport = .bytes
        product.turnMax = .microseconds(60)
        self.init(product, seed: plan.seed, adjust: plan.tune)
    }

    /// A cluster that leads, with a table that serves in region 0.
    static func withTable(
        _ table: String,
        _ plan: Plan,
        schema: KeySchema = Requests.plain
    ) -> Cluster {
        let cluster = Cluster(plan)
        cluster.insist(Requests.create(table, schema), of: 0)
        let isActive = cluster.run(within: .seconds(5)) { cluster.isActive(table, in: 0) }
        if isActive == nil { cluster.complain("the table is not active") }
        return cluster
    }

    /// Puts the table into the other regions too.
    func spread(_ table: String, to regions: Range<Int>) {
        for region in regions {
            self.insist(Requests.addReplica(table, region), of: 0)
            let isThere = self.run(within: .seconds(20)) {
                self.isActive(table, in: 0) && self.isActive(table, in: region)
            }
            if isThere == nil { self.complain("\(table) is not active in region \(region)") }
        }
    }

    /// Repeats an operation until it succeeds, as a client's SDK does.
    @discardableResult
    func insist(_ operation: Operation, of machine: Int) -> Outcome {
        var last = Outcome.lost
        for _ in 0..<40 {
            last = self.send(operation, toNode: machine)
            if last.isSuccess { return last }
            self.run(for: .milliseconds(100))
        }
        self.complain("refused again and again: \(operation): \(last)")
        return last
    }

    // MARK: Faults

    /// Both ways between two sets of machines.
    func cut(_ left: some Sequence<Int>, from right: some Sequence<Int>) {
        let right = Array(right)
        for one in left {
            for other in right where one != other {
                self.cutLink(from: one, to: other)
                self.cutLink(from: other, to: one)
            }
        }
    }

    func isolate(_ index: Int) { self.cut([index], from: self.machines.indices) }

    func healAll() {
        for from in self.machines.indices {
            for to in self.machines.indices where from != to { self.healLink(from: from, to: to) }
        }
    }

    // MARK: Views

    /// The items of a table that a machine has copies of.
    func held(of table: String, at machine: Int) -> UInt64 {
        let digests =
            self.machines[machine].process?.loop.node.reporter.partitionDigests(of: table) ?? []
        return digests.reduce(0) { $0 + $1.items }
    }

    func status(of table: String, at machine: Int) -> NodeStatus.Table? {
        self.machines[machine].process?.loop.node.reporter.status(now: self.now).tables
            .first { $0.name == table }
    }

    func isActive(_ table: String, at machine: Int) -> Bool {
        self.machines[machine].process?.loop.node.reporter.isTableActive(table) == true
    }

    /// The machine that leads the partition of a key, if one does.
    func leader(of table: String, partition: Int, region: Int = 0) -> Int? {
        self.leaders(of: table, in: region)[partition]
    }

    /// The machine that leads the catalog of a machine's region, as far as that one knows.
    func catalogLeader(knownTo machine: Int) -> Int? {
        self.machines[machine].process?.loop.node.catalogLeader.map { Int($0.index) }
    }

    // MARK: Checks

    func complain(_ text: String) {
        let time = self.now.nanoseconds / 1_000
        Issue.record("\(self.plan.name), \(time) µs: \(text)")
    }

    /// What went wrong, with what is needed to see it again.
    var violations: [String] {
        self.broken.isEmpty ? [] : [self.plan.name] + self.broken.prefix(3)
    }
}

extension Outcome {
    var response: OperationResponse? {
        guard case .answered(.success(let response, _)) = self else { return nil }
        return response
    }

    var error: ServiceError? {
        guard case .answered(.failure(let error)) = self else { return nil }
        return error
    }

    var isSuccess: Bool { self.response != nil }

    /// The item that a GetItem found.
    var item: Item? {
        guard case .getItem(let response)? = self.response else { return nil }
        return response.item
    }

    /// What a write returned.
    var attributes: Item? {
        guard case .itemChanged(let response)? = self.response else { return nil }
        return response.attributes
    }

    var page: PageResponse? {
        guard case .page(let page)? = self.response else { return nil }
        return page
    }

    var table: TableDescription? {
        switch self.response {
        case .table(let table), .tableChanged(let table): table
        default: nil
        }
    }
}
