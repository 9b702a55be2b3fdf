import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// Tables and indexes whose first copies were to be on disks that were lost by then.
///
/// The fourth and the fifth node of a region do not vote in its catalog: it lives on without both.
@Suite("Founders without a disk") struct LostInitialMemberTests {
    private static let tables = (0..<8).map { "t\($0)" }

    private func plan(_ seed: UInt64) -> Cluster.Plan {
        var plan = Cluster.Plan(seed: seed)
        plan.nodesPerRegion = 5
        plan.partitionsPerTable = 1
        return plan
    }

    /// With a table of so many partitions that some lose their majority with any two nodes.
    private func music(_ seed: UInt64, regions: Int) -> Cluster {
        var plan = self.plan(seed)
        plan.regions = regions
        plan.partitionsPerTable = 16
        return Cluster.withTable("music", plan)
    }

    private func fill(_ cluster: Cluster, items: Int) {
        for number in 0..<items {
            let item = Requests.item("item-\(number)", value: number)
            cluster.insist(Requests.put("music", item), of: 0)
        }
    }

    /// Whether every copy of these nodes is in a group with a leader.
    private func areLed(_ cluster: Cluster, _ nodes: Range<Int>) -> Bool {
        cluster.machines[nodes].allSatisfy { machine in
            machine.process?.loop.node.reporter.groupViews.allSatisfy { $0.leader != nil } == true
        }
    }

    /// Whether some partition loses its majority with these two.
    private func share(_ cluster: Cluster, _ one: Int, _ other: Int) -> Bool {
        let groups = [one, other].map { machine in
            Set(cluster.machines[machine].process?.loop.node.reporter.groupViews.map(\.id) ?? [])
        }
        return groups[0].intersection(groups[1]).contains { $0 != .catalog }
    }

    @Test("a table created while two nodes have no disk serves after they return") func tables() {
        for seed in Seeds.first(3) {
            let cluster = Cluster(self.plan(seed))
            cluster.run(for: .seconds(2))
            cluster.loseDisk(3)
            cluster.loseDisk(4)
            for table in Self.tables { cluster.insist(Requests.create(table), of: 0) }
            cluster.run(for: .seconds(3))
            let isUnfounded = Self.tables.contains { !cluster.isActive($0, at: 0) }
            #expect(isUnfounded, "SEED=\(seed)")
            cluster.startNode(3)
            cluster.run(for: .seconds(seed))
            cluster.startNode(4)
            let took = cluster.run(within: .seconds(30)) {
                Self.tables.allSatisfy { cluster.isActive($0, in: 0) }
                    && self.areLed(cluster, 0..<5)
            }
            #expect(took != nil, "SEED=\(seed)")
            for table in Self.tables {
                cluster.insist(Requests.put(table, Requests.item("a", value: 1)), of: 4)
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("an index added while nodes have no disk is backfilled after they return") func indexes()
    {
        for seed in Seeds.first(3) {
            let cluster = Cluster(self.plan(seed))
            for table in Self.tables {
                var request = CreateTableRequest(table: table, schema: Requests.plain)
                request.billingMode = .payPerRequest
                cluster.insist(.table(.create(request)), of: 0)
                _ = cluster.run(within: .seconds(5)) { cluster.isActive(table, in: 0) }
                cluster.insist(Requests.put(table, Requests.item("a", value: 1)), of: 0)
            }
            cluster.loseDisk(3)
            cluster.loseDisk(4)
            cluster.run(for: .seconds(5))
            // Some have lost a majority themselves.
            let living = Self.tables.filter {
                cluster.send(Requests.get($0, Requests.key("a")), toNode: 0).isSuccess
            }
            #expect(living.count > 1, "SEED=\(seed)")
            for table in living {
                var request = UpdateTableRequest(table: table)
                request.indexUpdates = [.create(Self.index)]
                cluster.insist(.table(.update(request)), of: 0)
            }
            cluster.run(for: .seconds(3))
            let isUnfounded = living.contains { self.served(cluster, $0) != 1 }
            #expect(isUnfounded, "SEED=\(seed)")
            cluster.startNode(3)
            cluster.startNode(4)
            let took = cluster.run(within: .seconds(30)) {
                living.allSatisfy { self.served(cluster, $0) == 1 }
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    private static let index = IndexRecord(
        definition: IndexDefinition(
            name: "by-value",
            keys: IndexKeys(
                partition: [KeyAttribute(name: Array("v".utf8), type: .number)],
                sort: []
            ),
            projection: .all
        )
    )

    /// How many items the index of a table gives, nil before it serves.
    private func served(_ cluster: Cluster, _ table: String, of node: Int = 0) -> Int? {
        let shown = cluster.send(.table(.describe(table)), toNode: node).table?.globals.first
        guard shown?.status == .active else { return nil }
        var request = QueryRequest(table: table, keyCondition: Array("v = :v".utf8))
        request.index = "by-value"
        request.bindings = ExpressionBindings(
            values: [ValueBinding(placeholder: Array(":v".utf8), value: .number(DecimalNumber(1)))]
        )
        return cluster.send(.query(request), toNode: node).page?.items?.count
    }

    @Test("a new region that loses data during its backfill still gets every item") func replica() {
        for seed in Seeds.first(4) {
            let cluster = self.music(seed, regions: 3)
            cluster.spread("music", to: 2..<3)
            for number in 0..<60 {
                let item = Requests.item("item-\(number)", value: number, padding: 60_000)
                cluster.insist(Requests.put("music", item), of: number % 2 * 10)
            }
            // What is written in the third region now reaches the second from there alone.
            for from in 10..<15 { for to in 0..<5 { cluster.cutLink(from: from, to: to) } }
            for number in 0..<20 {
                cluster.insist(
                    Requests.put("music", Requests.item("late-\(number)", value: number)),
                    of: 10
                )
            }
            var chunks = 0
            cluster.filter = { message, from, to in
                guard case .replicate = message, from < 5, (5..<10).contains(to) else {
                    return true
                }
                chunks += 1
                return chunks % 8 != 0
            }
            cluster.insist(Requests.addReplica("music", 1), of: 0)
            let isHalf = cluster.run(within: .seconds(20)) {
                cluster.held(of: "music", at: 7) > 5 + seed
            }
            #expect(isHalf != nil, "SEED=\(seed)")
            let isShared = self.share(cluster, 8, 9)
            #expect(isShared, "SEED=\(seed)")
            cluster.loseDisk(8)
            cluster.loseDisk(9)
            cluster.run(for: .seconds(5))
            cluster.startNode(8)
            cluster.startNode(9)
            cluster.run(for: .seconds(5))
            cluster.filter = nil
            let took = cluster.run(within: .seconds(60)) { cluster.isActive("music", in: 1) }
            #expect(took != nil, "SEED=\(seed)")
            let missing = (0..<60).filter { number in
                let get = Requests.get("music", Requests.key("item-\(number)"))
                return cluster.send(get, toNode: 5).item?.value != number
            }
            #expect(missing == [], "SEED=\(seed)")
            cluster.healAll()
            let agrees = cluster.run(within: .seconds(60)) {
                cluster.hasConverged(on: "music", in: 0..<3)
            }
            #expect(agrees != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a new replica is not active while a backfilled partition is lost")
    func filledAndLost() {
        for seed in Seeds.first(4) {
            let cluster = self.music(seed, regions: 2)
            self.fill(cluster, items: 200)
            // All but one partition are given to the new region, and say so.
            cluster.filter = { message, _, _ in
                guard case .replicate(let batch) = message else { return true }
                return batch.keys != KeyRange.splitEvenly(16)[Int(seed % 16)]
            }
            cluster.insist(Requests.addReplica("music", 1), of: 0)
            cluster.run(for: .seconds(5))
            let isShared = self.share(cluster, 8, 9)
            #expect(isShared, "SEED=\(seed)")
            cluster.loseDisk(8)
            cluster.loseDisk(9)
            // What they said of being ready counts for a while.
            cluster.run(for: .seconds(3))
            cluster.filter = nil
            cluster.run(for: .seconds(10))
            // Not asked within the expectation, which would print the whole cluster.
            let isActive = cluster.isActive("music", in: 1)
            #expect(!isActive, "SEED=\(seed)")
            cluster.startNode(8)
            cluster.startNode(9)
            let took = cluster.run(within: .seconds(60)) {
                cluster.isActive("music", in: 1) && cluster.hasConverged(on: "music", in: 0..<2)
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a new region serves though it lost an index of a table and not its items")
    func lostIndexes() {
        for seed in Seeds.first(3) {
            var plan = self.plan(seed)
            plan.regions = 2
            let cluster = Cluster(plan)
            for table in Self.tables {
                var request = CreateTableRequest(table: table, schema: Requests.plain)
                request.billingMode = .payPerRequest
                request.globals = [Self.index]
                cluster.insist(.table(.create(request)), of: 0)
                _ = cluster.run(within: .seconds(5)) { cluster.isActive(table, in: 0) }
                cluster.insist(Requests.put(table, Requests.item("a", value: 1)), of: 0)
            }
            for machine in cluster.machines {
                cluster.deliverEvent(.pauseReplication(to: [RegionID(1)]), to: machine.index)
            }
            for table in Self.tables { cluster.insist(Requests.addReplica(table, 1), of: 0) }
            cluster.run(for: .seconds(3))
            cluster.loseDisk(8)
            cluster.loseDisk(9)
            cluster.run(for: .seconds(1))
            for machine in cluster.machines where machine.isAlive {
                cluster.deliverEvent(.pauseReplication(to: []), to: machine.index)
            }
            cluster.startNode(8)
            cluster.startNode(9)
            let took = cluster.run(within: .seconds(60)) {
                Self.tables.allSatisfy {
                    cluster.isActive($0, in: 1) && self.served(cluster, $0, of: 5) == 1
                }
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a region that lost part of a table has another one fill the new region")
    func standIn() {
        for seed in Seeds.first(2) {
            let cluster = self.music(seed, regions: 3)
            cluster.spread("music", to: 1..<2)
            self.fill(cluster, items: 60)
            cluster.run(for: .seconds(2))
            let isShared = self.share(cluster, 3, 4)
            #expect(isShared, "SEED=\(seed)")
            cluster.loseDisk(3)
            cluster.loseDisk(4)
            cluster.startNode(3)
            cluster.startNode(4)
            cluster.run(for: .seconds(5))
            cluster.insist(Requests.addReplica("music", 2), of: 0)
            let took = cluster.run(within: .seconds(60)) {
                cluster.isActive("music", in: 2) && cluster.hasConverged(on: "music", in: 1..<3)
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a region whose disks were all rebuilt in turn can backfill a new region")
    func rebuilt() {
        let cluster = self.music(1, regions: 3)
        cluster.spread("music", to: 1..<2)
        self.fill(cluster, items: 60)
        for machine in 0..<10 {
            cluster.loseDisk(machine)
            cluster.startNode(machine)
            cluster.run(for: .seconds(5))
        }
        var joined: Set<HybridTimestamp> = []
        cluster.filter = { message, _, to in
            if case .replicate(let batch) = message, to >= 10 { joined.insert(batch.joined) }
            return true
        }
        cluster.insist(Requests.addReplica("music", 2), of: 0)
        let took = cluster.run(within: .seconds(20)) {
            cluster.isActive("music", in: 2) && cluster.hasConverged(on: "music", in: 0..<3)
        }
        #expect(took != nil && joined.count == 1)
        #expect(cluster.violations == [])
    }

    @Test("a region can leave a table of which it has lost a part") func leaves() {
        for seed in Seeds.first(2) {
            let cluster = self.music(seed, regions: 2)
            cluster.spread("music", to: 1..<2)
            let isShared = self.share(cluster, 3, 4)
            #expect(isShared, "SEED=\(seed)")
            cluster.loseDisk(3)
            cluster.loseDisk(4)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.removeReplica("music", 0), of: 5)
            cluster.run(for: .seconds(10))
            // Until its remaining data has been inspected, it may hold what others lack.
            let isThere = cluster.status(of: "music", at: 0) != nil
            #expect(isThere, "SEED=\(seed)")
            cluster.startNode(3)
            cluster.startNode(4)
            let isGone = cluster.run(within: .seconds(30)) {
                cluster.status(of: "music", at: 0) == nil && cluster.isActive("music", in: 1)
            }
            #expect(isGone != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a node that learns of a table late forms no quorum with a replaced initial member")
    func lateInitialMember() throws {
        for seed in Seeds.first(3) {
            var plan = self.plan(seed)
            plan.tune = { $0.logRetained = 4 }
            let cluster = Cluster(plan)
            cluster.run(for: .seconds(2))
            cluster.crashNode(3)
            for table in Self.tables {
                cluster.insist(Requests.create(table), of: 0)
                cluster.insist(Requests.put(table, Requests.item("a", value: 1)), of: 0)
            }
            cluster.loseDisk(4)
            cluster.run(for: .seconds(1))
            cluster.startNode(4)
            let isBack = cluster.run(within: .seconds(10)) { cluster.machines[4].incarnation == 2 }
            #expect(isBack != nil, "SEED=\(seed)")
            // So much happens that the late one is given the catalog as a whole.
            for number in 0..<70 { cluster.insist(Requests.create("more-\(number)"), of: 0) }
            // A node that has written anything sends it only the catalog.
            cluster.filter = { message, _, to in
                guard case .raft(let group, _, _, _) = message, to == 3 else { return true }
                return group == .catalog
            }
            cluster.startNode(3)
            let version = cluster.machines[0].process?.loop.node.catalogVersion ?? 0
            let isLevel = cluster.run(within: .seconds(20)) {
                (cluster.machines[3].process?.loop.node.catalogVersion ?? 0) >= version
            }
            #expect(isLevel != nil, "SEED=\(seed)")
            cluster.crashNode(2)
            cluster.filter = nil
            cluster.run(for: .seconds(10))
            for table in Self.tables {
                let outcome = cluster.send(Requests.get(table, Requests.key("a")), toNode: 3)
                #expect(!outcome.isSuccess || outcome.item?.value == 1, "SEED=\(seed), \(table)")
            }
            cluster.startNode(2)
            for table in Self.tables {
                let read = cluster.insist(Requests.get(table, Requests.key("a")), of: 3)
                #expect(read.item?.value == 1, "SEED=\(seed), \(table)")
            }
            #expect(cluster.violations == [])
        }
    }
}
