import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Global indexes of a cluster") struct IndexUpkeepTests {
    private static let group = KeyAttribute(name: Array("g".utf8), type: .string)

    private static func index(_ name: String) -> IndexRecord {
        IndexRecord(
            definition: IndexDefinition(
                name: name,
                keys: IndexKeys(partition: [self.group], sort: []),
                projection: .all
            )
        )
    }

    private func create(_ table: String) -> DynamoAPI.Operation {
        var request = CreateTableRequest(table: table, schema: Requests.plain)
        request.billingMode = .payPerRequest
        request.globals = [Self.index("first")]
        return .table(.create(request))
    }

    private func put(_ random: inout SplitMix64) -> DynamoAPI.Operation {
        let name = "item-\(random.next(below: 40))"
        guard random.next(below: 5) > 0 else { return Requests.delete("music", Requests.key(name)) }
        var item = Requests.item(name, value: Int(random.next(below: 1_000)))
        if random.next(below: 5) > 0 {
            let group = AttributeValue.string(Array("g\(random.next(below: 4))".utf8))
            item = item.settingAttribute(Self.group.name, to: group)
        }
        return Requests.put("music", item)
    }

    /// What each index of a region holds, and what the items say, summed over its leaders.
    private func sums(_ cluster: Cluster, _ region: UInt8) -> [String: IndexDigest] {
        var sums: [String: IndexDigest] = [:]
        for machine in cluster.machines where machine.region == RegionID(region) {
            guard let digests = try? machine.process?.loop.node.reporter.indexDigests() else {
                continue
            }
            for digest in digests {
                guard var sum = sums[digest.index] else {
                    sums[digest.index] = digest
                    continue
                }
                sum.expectedCount += digest.expectedCount
                sum.expectedSum &+= digest.expectedSum
                sum.foundCount += digest.foundCount
                sum.foundSum &+= digest.foundSum
                sum.led += digest.led
                sum.drained += digest.drained
                sums[digest.index] = sum
            }
        }
        return sums
    }

    /// Whether every index of a region holds what the items say, and nothing is in flight.
    private func isInStep(_ cluster: Cluster, _ region: UInt8) -> Bool {
        let sums = self.sums(cluster, region)
        return !sums.isEmpty
            && sums.values.allSatisfy { sum in
                sum.isDrained && sum.led == cluster.plan.partitionsPerTable
                    && sum.expectedCount == sum.foundCount && sum.expectedSum == sum.foundSum
            }
    }

    @Test("large items reach many indexes a megabyte at a time", arguments: [1, 3])
    func window(nodes: Int) {
        var plan = Cluster.Plan(seed: 1)
        plan.nodesPerRegion = nodes
        plan.replicationFactor = nodes
        plan.partitionsPerTable = 1
        plan.near = .milliseconds(20)
        let cluster = Cluster(plan)
        var request = CreateTableRequest(table: "music", schema: Requests.plain)
        request.billingMode = .payPerRequest
        request.globals = (0..<12).map { Self.index("index-\($0)") }
        cluster.insist(.table(.create(request)), of: 0)
        #expect(cluster.run(within: .seconds(9)) { cluster.isActive("music", in: 0) } != nil)
        let item = Requests.item("large", value: 1, padding: 390_000)
            .settingAttribute(Self.group.name, to: .string([0x67]))
        let leader = cluster.leader(of: "music", partition: 0) ?? 0
        cluster.send(Requests.put("music", item), toNode: leader) { _ in }
        func reached() -> Int {
            let now = cluster.now
            let lags = cluster.machines[leader].process?.loop.node.reporter.indexLag(
                lastSeconds: 10,
                now: now
            )
            return lags?.count { $0.histogram.count > 0 } ?? 0
        }
        #expect(cluster.run(within: .seconds(2)) { reached() > 0 } != nil)
        // Four rounds of three; sent at once, the last would be two ways behind the first at most.
        let rest = cluster.run(within: .seconds(2)) { reached() == 12 }
        #expect(rest ?? 0 > .milliseconds(nodes == 1 ? 0 : 100))
        #expect(cluster.violations == [])
    }

    @Test("indexes are what the items say, whatever fails meanwhile") func chaos() {
        for seed in Seeds.first(6) {
            Seeds.tell("index chaos", seed)
            var plan = Cluster.Plan(seed: seed)
            plan.partitionsPerTable = 3
            let cluster = Cluster(plan)
            cluster.run(for: .seconds(2))
            cluster.insist(self.create("music"), of: 0)
            #expect(
                cluster.run(within: .seconds(3)) { cluster.isActive("music", in: 0) } != nil,
                "SEED=\(seed)"
            )
            let nemesis = Nemesis(cluster, 0..<3)
            nemesis.start()
            var random = SplitMix64(seed: seed)
            for round in 0..<300 {
                cluster.send(self.put(&random), toNode: Int(random.next(below: 3))) { _ in }
                cluster.run(for: .milliseconds(40))
                guard round == 100 || round == 200 else { continue }
                var update = UpdateTableRequest(table: "music")
                update.indexUpdates =
                    round == 100 ? [.create(Self.index("second"))] : [.delete("second")]
                cluster.send(.table(.update(update)), toNode: Int(random.next(below: 3))) { _ in }
            }
            nemesis.stop()
            let took = cluster.run(within: .seconds(20)) { self.isInStep(cluster, 0) }
            #expect(took != nil, "SEED=\(seed): \(self.sums(cluster, 0).values)")
            #expect(cluster.violations == [], "SEED=\(seed)")
        }
    }

    /// A table with items in one group, whose states last for a while when they pass.
    private func table(_ plan: Cluster.Plan, items: Int) -> Cluster {
        let cluster = Cluster(plan)
        cluster.run(for: .seconds(2))
        cluster.insist(self.create("music"), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        var done = 0
        for number in 0..<items {
            let item = Requests.item("item-\(number)", value: number)
                .settingAttribute(Self.group.name, to: .string(Array("g".utf8)))
            cluster.send(Requests.put("music", item), toNode: 0) { if $0.isSuccess { done += 1 } }
        }
        #expect(cluster.run(within: .seconds(5)) { done == items } != nil)
        return cluster
    }

    private func change(_ update: IndexUpdate, _ cluster: Cluster) {
        var request = UpdateTableRequest(table: "music")
        request.indexUpdates = [update]
        cluster.insist(.table(.update(request)), of: 0)
    }

    @Test("an index that is deleted while it is made keeps no query waiting")
    func deletedBeforeMade() throws {
        var plan = Cluster.Plan(seed: 2)
        plan.near = .milliseconds(10)
        plan.partitionsPerTable = 2
        plan.tune = {
            $0.controlPlaneDelay = .seconds(1)
            $0.indexBackfillRecords = 1
        }
        let cluster = self.table(plan, items: 200)
        self.change(.create(Self.index("second")), cluster)
        self.change(.delete("second"), cluster)
        // Until the node that is asked has heard of it too.
        cluster.run(for: .milliseconds(100))
        var query = QueryRequest(table: "music", keyCondition: Array("g = :g".utf8))
        query.index = "second"
        query.bindings = ExpressionBindings(
            values: [
                ValueBinding(placeholder: Array(":g".utf8), value: .string(Array("g".utf8)))
            ]
        )
        let start = cluster.now
        let outcome = cluster.send(.query(query), toNode: 1)
        #expect(outcome.page != nil && cluster.now.since(start) < .milliseconds(500), "\(outcome)")
        #expect(cluster.violations == [])
    }

    @Test("the indexes of a new replica are whole when it is called active") func newReplica() {
        var plan = Cluster.Plan(seed: 4)
        plan.regions = 2
        plan.partitionsPerTable = 1
        // Regions are near, and a batch takes its time within one.
        plan.near = .milliseconds(20)
        plan.far = .milliseconds(1)
        let cluster = self.table(plan, items: 0)
        for number in 0..<120 {
            let item = Requests.item("item-\(number)", value: number, padding: 60_000)
                .settingAttribute(Self.group.name, to: .string(Array("g".utf8)))
            cluster.insist(Requests.put("music", item), of: 0)
        }
        cluster.insist(Requests.addReplica("music", 1), of: 0)
        let took = cluster.run(within: .seconds(30)) {
            cluster.machines.contains {
                $0.region == RegionID(1) && cluster.isActive("music", at: $0.index)
            }
        }
        #expect(took != nil && self.sums(cluster, 1)["first"]?.foundCount == 120)
        #expect(cluster.violations == [])
    }

    @Test("an index deleted after a delayed replica creation is removed on every node")
    func slowReplica() {
        var plan = Cluster.Plan(seed: 5)
        plan.regions = 2
        plan.partitionsPerTable = 2
        plan.tune = { $0.controlPlaneDelay = .seconds(3) }
        let cluster = self.table(plan, items: 5)
        cluster.insist(Requests.addReplica("music", 1), of: 0)
        let took = cluster.run(within: .seconds(20)) {
            let replicas = cluster.send(.table(.describe("music")), toNode: 0).table?.replicas ?? []
            return replicas.count == 2 && replicas.allSatisfy { $0.status == .active }
        }
        #expect(took != nil)
        let found = cluster.send(Requests.get("music", Requests.key("item-1")), toNode: 4)
        #expect(found.item?.value == 1, "\(found)")
        self.change(.delete("first"), cluster)
        cluster.run(for: .seconds(15))
        for machine in cluster.machines {
            #expect(machine.process?.loop.node.reporter.indexRecords(of: "music")?.isEmpty == true)
            #expect(cluster.isActive("music", at: machine.index))
        }
        #expect(cluster.violations == [])
    }

    @Test("deleted indexes leave no state behind") func forgotten() {
        var plan = Cluster.Plan(seed: 3)
        plan.partitionsPerTable = 2
        plan.tune = { $0.controlPlaneDelay = .milliseconds(200) }
        let cluster = self.table(plan, items: 20)
        let statuses = {
            cluster.machines.flatMap { machine in
                (machine.process?.loop.node.reporter.indexRecords(of: "music") ?? []).map(\.status)
            }
        }
        for round in 1...3 {
            self.change(.create(Self.index("second")), cluster)
            let made = cluster.run(within: .seconds(5)) {
                statuses() == Array(repeating: .active, count: 6)
            }
            let item = Requests.item("item-\(round)", value: 0)
                .settingAttribute(Self.group.name, to: .string(Array("h".utf8)))
            cluster.insist(Requests.put("music", item), of: 0)
            cluster.run(for: .milliseconds(100))
            self.change(.delete("second"), cluster)
            let gone = cluster.run(within: .seconds(5)) { statuses().count == 3 }
            #expect(made != nil && gone != nil, "round \(round)")
        }
        for machine in cluster.machines {
            #expect(machine.process?.loop.node.reporter.checkInvariants() == [])
        }
        #expect(cluster.violations == [])
    }

    @Test("index lag includes the time that a replicated write waits for the index")
    func remoteLag() throws {
        var plan = Cluster.Plan(seed: 3)
        plan.regions = 2
        plan.partitionsPerTable = 4
        let cluster = Cluster(plan)
        cluster.insist(self.create("music"), of: 0)
        cluster.run(for: .seconds(1))
        cluster.spread("music", to: 1..<2)
        let there = plan.nodesPerRegion..<2 * plan.nodesPerRegion
        var isHeld = true
        cluster.filter = { message, from, _ in
            guard case .work(_, _, .index) = message else { return true }
            return !isHeld || !there.contains(from)
        }
        for number in 0..<100 {
            let item = Requests.item("item-\(number)", value: 1)
                .settingAttribute(Self.group.name, to: .string(Array("g\(number)".utf8)))
            cluster.insist(Requests.put("music", item), of: 0)
            cluster.run(for: .milliseconds(10))
        }
        cluster.run(for: .seconds(3))
        isHeld = false
        #expect(cluster.run(within: .seconds(30)) { self.isInStep(cluster, 1) } != nil)
        var lags = Histogram()
        for node in there {
            let process = try #require(cluster.machines[node].process)
            for lag in process.loop.node.reporter.indexLag(lastSeconds: 60, now: cluster.now) {
                lags.merge(lag.histogram)
            }
        }
        #expect(lags.quantile(perMille: 500) > .seconds(3))
    }

    @Test("an isolated leader stops reporting an index backlog") func cutOff() throws {
        let cluster = Cluster(Cluster.Plan(seed: 3))
        cluster.insist(self.create("music"), of: 0)
        cluster.run(for: .seconds(2))
        let former = try #require(cluster.leader(of: "music", partition: 0))
        func led() -> Int? {
            cluster.machines[former].process?.loop.node.reporter.indexLag(
                lastSeconds: 10,
                now: cluster.now
            )
            .first?.partitionsLed
        }
        #expect(led() ?? 0 > 0)
        cluster.isolate(former)
        cluster.run(for: .seconds(3))
        #expect(led() == 0)
    }

    @Test("each region of a global table keeps its own index") func regions() {
        var plan = Cluster.Plan(seed: 3)
        plan.regions = 2
        plan.partitionsPerTable = 2
        let cluster = Cluster(plan)
        cluster.run(for: .seconds(2))
        cluster.insist(self.create("music"), of: 0)
        cluster.run(for: .seconds(1))
        var random = SplitMix64(seed: 3)
        for _ in 0..<30 { _ = cluster.send(self.put(&random), toNode: 0) }
        cluster.spread("music", to: 1..<2)
        for round in 0..<60 {
            _ = cluster.send(self.put(&random), toNode: round % 2 == 0 ? 0 : plan.nodesPerRegion)
        }
        let took = cluster.run(within: .seconds(10)) {
            cluster.hasConverged(on: "music", in: 0..<2) && self.isInStep(cluster, 0)
                && self.isInStep(cluster, 1)
        }
        #expect(took != nil)
        #expect(cluster.violations == [])
    }
}
