import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing
import Throttling

@Suite("Capacity that runs out") struct CapacityTests {
    private static let group = KeyAttribute(name: Array("g".utf8), type: .string)
    private static let arn = "arn:aws:dynamodb:region-0:000000000000:table/music"

    /// At a hundredth 10 provisioned units are a burst of 30 requests, and one in ten seconds.
    private func cluster(
        _ scale: String? = "0.01",
        regions: Int = 1,
        _ change: (inout CreateTableRequest) -> Void = { _ in }
    ) -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = regions
        plan.tune = { $0.capacity = scale.flatMap { CapacityScaleFactor($0) } }
        let cluster = Cluster(plan)
        var request = CreateTableRequest(table: "music", schema: Requests.plain)
        change(&request)
        cluster.insist(.table(.create(request)), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        cluster.spread("music", to: 1..<regions)
        cluster.run(for: .seconds(1))
        return cluster
    }

    private func provisioned(_ units: UInt64) -> (inout CreateTableRequest) -> Void {
        {
            $0.billingMode = .provisioned
            $0.throughput = ProvisionedThroughput(readUnits: units, writeUnits: units)
        }
    }

    private func index(writeUnits: UInt64 = 0) -> IndexRecord {
        let keys = IndexKeys(partition: [Self.group], sort: [])
        return IndexRecord(
            definition: IndexDefinition(name: "by-group", keys: keys, projection: .all),
            throughput: ProvisionedThroughput(readUnits: writeUnits, writeUnits: writeUnits)
        )
    }

    private func item(_ number: Int, group: String? = nil, padding: Int = 0) -> Item {
        let item = Requests.item("n\(number)", value: number, padding: padding)
        return group.map { item.settingAttribute(Self.group.name, to: .string(Array($0.utf8))) }
            ?? item
    }

    private func put(_ number: Int, group: String? = nil) -> DynamoAPI.Operation {
        Requests.put("music", self.item(number, group: group))
    }

    /// Asks the nodes of the first region in turn, one request at a time.
    private func outcomes(
        _ cluster: Cluster,
        _ count: Int,
        pause: Nanoseconds = .milliseconds(2),
        _ request: (Int) -> DynamoAPI.Operation
    ) -> (admitted: Int, reasons: Set<String>) {
        var (admitted, reasons) = (0, Set<String>())
        for number in 0..<count {
            let outcome = cluster.send(request(number), toNode: number % 3)
            if outcome.isSuccess { admitted += 1 }
            if let error = outcome.error {
                reasons.insert(error.throttling?.reason ?? error.message)
            }
            cluster.run(for: pause)
        }
        return (admitted, reasons)
    }

    /// Half units by table or index and use, since the last call.
    private func usage(_ cluster: Cluster, region: Int = 0) -> [String: UInt64] {
        var sums: [String: UInt64] = [:]
        for machine in cluster.machines where Int(machine.region.rank) == region {
            for cell in cluster.takeUsageCounters(of: machine.index) {
                let name = cell.index ?? cell.table
                sums[name + " read", default: 0] += cell.reads.sum
                sums[name + " write", default: 0] += cell.writes.sum
                sums[name + " replicated", default: 0] += cell.replicated.sum
            }
        }
        return sums.filter { $0.value > 0 }
    }

    // MARK: Buckets

    @Test("no request is throttled while capacity enforcement is off") func off() {
        let cluster = self.cluster(nil, self.provisioned(1))
        #expect(self.outcomes(cluster, 400, pause: 0) { self.put($0) }.admitted == 400)
    }

    @Test("all nodes spend one burst, and then one rate") func shared() {
        let cluster = self.cluster("real", self.provisioned(1))
        let burst = self.outcomes(cluster, 400) { self.put($0) }
        #expect((300...304).contains(burst.admitted))
        #expect(burst.reasons == ["TableWriteProvisionedThroughputExceeded"])
        let later = self.outcomes(cluster, 400, pause: .milliseconds(50)) { self.put($0) }
        #expect((18...22).contains(later.admitted))
        #expect(cluster.send(Requests.get("music", Requests.key("n0")), toNode: 0).item != nil)
    }

    @Test("consumed capacity stays consumed when its owner crashes and restarts") func failover()
        throws
    {
        let cluster = self.cluster("0.01", self.provisioned(10))
        #expect((30...32).contains(self.outcomes(cluster, 60) { self.put($0) }.admitted))
        for _ in 0..<3 {
            let owner = try #require(cluster.catalogLeader(knownTo: 0))
            cluster.crashNode(owner)
            cluster.run(for: .seconds(2))
            cluster.startNode(owner)
            cluster.run(for: .seconds(4))
        }
        #expect(self.outcomes(cluster, 60) { self.put($0) }.admitted <= 3)
    }

    @Test("reads of one key are limited over all its replicas") func hotKey() {
        let cluster = self.cluster()
        let get = Requests.get("music", Requests.key("hot"), isConsistent: false)
        _ = self.outcomes(cluster, 300) { _ in get }
        let began = cluster.now
        let hot = self.outcomes(cluster, 1_500) { _ in get }
        // Thirty units a second, and a read takes half of one.
        let expected = Int(cluster.now.since(began) * 60 / .seconds(1))
        #expect(abs(hot.admitted - expected) <= 4, "\(hot.admitted) of \(expected)")
        #expect(hot.reasons == ["TableReadKeyRangeThroughputExceeded"])
    }

    @Test("more capacity lets requests in again") func raised() {
        let cluster = self.cluster("0.01", self.provisioned(10))
        _ = self.outcomes(cluster, 40) { self.put($0) }
        var request = UpdateTableRequest(table: "music")
        request.throughput = ProvisionedThroughput(readUnits: 10, writeUnits: 2_000)
        cluster.insist(.table(.update(request)), of: 0)
        cluster.run(for: .seconds(3))
        #expect(
            self.outcomes(cluster, 50, pause: .milliseconds(100)) { self.put($0) }.admitted == 50
        )
    }

    @Test("an index without capacity holds up the writes of its table") func backPressure() {
        let cluster = self.cluster {
            self.provisioned(1_000)(&$0)
            $0.globals = [self.index(writeUnits: 5)]
        }
        let writes = self.outcomes(cluster, 30, pause: .milliseconds(50)) {
            self.put($0, group: "g\($0)")
        }
        #expect((15...17).contains(writes.admitted))
        let error = cluster.send(self.put(99), toNode: 1).error
        #expect(error?.throttling?.reason == "IndexWriteProvisionedThroughputExceeded")
        #expect(error?.throttling?.resource == Self.arn + "/index/by-group")
    }

    @Test("a hot index key throttles writes to the table") func hotIndex() {
        let cluster = self.cluster { $0.globals = [self.index()] }
        let writes = self.outcomes(cluster, 100, pause: .milliseconds(40)) {
            self.put($0, group: "one")
        }
        #expect(writes.reasons == ["IndexWriteKeyRangeThroughputExceeded"])
        #expect((45...56).contains(writes.admitted))
    }

    // MARK: Several items

    @Test("a batch is written as far as there is capacity, and fails only as a whole")
    func batches() {
        let cluster = self.cluster("0.01", self.provisioned(10))
        var (written, partial, refused) = (Set<String>(), 0, 0)
        for round in 0..<6 {
            let items = (0..<25).map { self.item(round * 25 + $0) }
            let outcome = cluster.send(
                Requests.write("music", items.map { .put($0) }),
                toNode: round % 3
            )
            cluster.run(for: .milliseconds(5))
            guard case .batchWriteItem(let response)? = outcome.response else {
                #expect(outcome.error?.kind == .provisionedThroughputExceeded)
                refused += 1
                continue
            }
            let left = response.unprocessed.flatMap(\.writes)
            #expect(left.count < 25)
            if !left.isEmpty { partial += 1 }
            written.formUnion(items.filter { !left.contains(.put($0)) }.compactMap(\.name))
        }
        #expect(partial > 0 && refused > 0)
        let found = cluster.send(.scan(ScanRequest(table: "music")), toNode: 0).page?.items ?? []
        #expect(Set(found.compactMap(\.name)) == written)
    }

    @Test("keys that there is no capacity for are unprocessed") func batchReads() throws {
        let cluster = self.cluster("0.01", self.provisioned(1))
        let keys = BatchGetTableKeys(table: "music", keys: (0..<100).map { Requests.key("n\($0)") })
        let request = DynamoAPI.Operation.batchGetItem(BatchGetItemRequest(tables: [keys]))
        guard case .batchGetItem(let response)? = cluster.send(request, toNode: 0).response else {
            Issue.record("the first keys are read")
            return
        }
        #expect(response.unprocessed.first?.keys.count == 94)
        // Time has brought a little, which is enough for one more.
        _ = cluster.send(request, toNode: 0)
        cluster.run(for: .milliseconds(5))
        #expect(cluster.send(request, toNode: 0).error?.throttling?.resource == Self.arn)
    }

    @Test("a transaction names the actions that were throttled, and leaves no marks")
    func cancelled() throws {
        let cluster = self.cluster()
        let names = try TransactionTests.names(cluster, 2)
        let large = Requests.item(names[1], value: 0, padding: 50_000)
        #expect(cluster.send(Requests.put("music", large), toNode: 0).isSuccess)
        cluster.run(for: .milliseconds(500))
        let actions = names.map { TransactionTests.put($0, 1) }
        let both = cluster.send(.transactWriteItems(.init(actions: actions)), toNode: 0).error
        #expect(both?.reasons.map(\.code) == [CancellationReason.Code.none, .throttlingError])
        let one = cluster.send(.transactWriteItems(.init(actions: [actions[1]])), toNode: 0).error
        #expect(one?.throttling?.reason == "TableWriteKeyRangeThroughputExceeded")
        #expect(cluster.send(Requests.get("music", Requests.key(names[0])), toNode: 0).item == nil)
        #expect(cluster.send(.write(actions[0]), toNode: 0).isSuccess)
    }

    @Test("a transaction that happened is not throttled when it is repeated") func repeated() throws
    {
        let cluster = self.cluster("0.01", self.provisioned(10))
        let actions = try TransactionTests.names(cluster, 2).map { TransactionTests.add($0, 1) }
        let request = TransactWriteItemsRequest(actions: actions, token: Array("once".utf8))
        #expect(cluster.send(.transactWriteItems(request), toNode: 0).isSuccess)
        #expect(!self.outcomes(cluster, 40) { self.put($0) }.reasons.isEmpty)
        #expect(cluster.send(.transactWriteItems(request), toNode: 1).isSuccess)
    }

    @Test("a transaction does not throttle itself, and is charged once") func large() {
        let cluster = self.cluster { $0.globals = [self.index()] }
        let actions = (0..<100).map {
            ItemWrite(table: "music", action: .put(self.item($0, group: "g\($0)")))
        }
        let request = TransactWriteItemsRequest(actions: actions, token: Array("once".utf8))
        #expect(cluster.send(.transactWriteItems(request), toNode: 0).isSuccess)
        #expect(self.usage(cluster) == ["music write": 400, "by-group write": 200])
        cluster.run(for: .seconds(20))
        #expect(cluster.send(.transactWriteItems(request), toNode: 1).isSuccess)
        #expect(self.usage(cluster) == ["music read": 400])
    }

    // MARK: Units

    @Test("each request is charged the service's units, whichever node is asked", arguments: 0..<3)
    func units(node: Int) {
        let cluster = self.cluster(nil) { $0.globals = [self.index()] }
        let (one, two) = (Requests.key("n1"), Requests.key("n2"))
        let large = self.item(1, group: "a", padding: 5_000)
        let gets = [one, two].map { TransactGet(table: "music", key: $0) }
        let moved = ItemWrite(
            table: "music",
            action: .put(self.item(1, group: "b", padding: 5_000))
        )
        let keys = BatchGetTableKeys(table: "music", keys: [one, two])
        let cases: [(DynamoAPI.Operation, [String: UInt64])] = [
            (.scan(ScanRequest(table: "music")), ["music read": 1]),
            (Requests.put("music", large), ["music write": 10, "by-group write": 10]),
            (Requests.put("music", large), ["music write": 10]),
            (.write(TransactionTests.put("n1", 0, ifAbsent: true)), ["music write": 10]),
            (Requests.get("music", one), ["music read": 4]),
            (Requests.get("music", two, isConsistent: false), ["music read": 1]),
            (Requests.query("music", "n1"), ["music read": 4]),
            (.batchGetItem(.init(tables: [keys])), ["music read": 3]),
            (.transactGetItems(.init(gets: gets)), ["music read": 12]),
            (
                .transactWriteItems(.init(actions: [moved])),
                ["music write": 20, "by-group write": 20]
            ),
            (Requests.write("music", (2..<12).map { .put(self.item($0)) }), ["music write": 20]),
            (.scan(ScanRequest(table: "music")), ["music read": 2]),
            (Requests.delete("music", one), ["music write": 10, "by-group write": 10]),
            (Requests.delete("music", one), ["music write": 2]),
        ]
        for (place, (request, expected)) in cases.enumerated() {
            _ = cluster.send(request, toNode: node)
            cluster.run(for: .milliseconds(100))
            #expect(self.usage(cluster) == expected, "case \(place)")
        }
    }

    // MARK: Regions

    @Test("lag has a gap while a throttled batch defers overwritten writes") func lagGap() {
        let cluster = self.cluster(regions: 2) {
            $0.onDemand = OnDemandThroughput(writeUnitsMax: 1_000)
        }
        let pause = cluster.injectFault(.pauseReplication(from: 0, to: 1))
        _ = self.outcomes(cluster, 100, pause: .milliseconds(110)) { self.put($0 % 50) }
        cluster.healFault(pause)
        let hasGap = { cluster.machines.contains { $0.process?.loop.node.latestLagGap != nil } }
        cluster.run(for: .seconds(2))
        #expect(hasGap())
        cluster.run(for: .seconds(10))
        #expect(!hasGap())
    }

    @Test("changes of another region take capacity here, and wait for it") func replicated() {
        let cluster = self.cluster(regions: 2) {
            $0.onDemand = OnDemandThroughput(writeUnitsMax: 1_000)
        }
        let pause = cluster.injectFault(.pauseReplication(from: 0, to: 1))
        #expect(
            self.outcomes(cluster, 100, pause: .milliseconds(110)) { self.put($0) }.admitted == 100
        )
        cluster.healFault(pause)
        // Ten a second, of which a client that asks for a fifth gets all that it wants.
        let began = cluster.now
        var written: UInt64 = 0
        while cluster.held(of: "music", at: 3) < 100 + written, written < 40 {
            cluster.run(for: .milliseconds(500))
            #expect(cluster.send(self.put(100 + Int(written)), toNode: 3).isSuccess)
            written += 1
        }
        let took = cluster.now.since(began)
        #expect((.seconds(10)...Nanoseconds.seconds(14)).contains(took), "\(took) ns")
        #expect(
            self.usage(cluster, region: 1) == ["music replicated": 200, "music write": 2 * written]
        )
        #expect(cluster.violations == [])
    }
}
