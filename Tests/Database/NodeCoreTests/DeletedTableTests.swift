import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Raft
import Simulation
import Testing

/// Requests that meet the end of their table, and nodes that have not heard of it.
@Suite("A table that is gone by then") struct DeletedTableTests {
    private func cluster(partitions: Int) -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = partitions
        return Cluster.withTable("music", plan)
    }

    private func make(_ table: String, _ cluster: Cluster, isStreamed: Bool = false, at node: Int) {
        var request = CreateTableRequest(table: table, schema: Requests.plain)
        if isStreamed { request.stream = .newImage }
        cluster.insist(.table(.create(request)), of: node)
        let took = cluster.run(within: .seconds(5)) { cluster.isActive(table, at: node) }
        #expect(took != nil)
    }

    /// A table of one partition, and its leader, which is not that of the catalog.
    private func tableLedElsewhere(
        _ cluster: Cluster,
        isStreamed: Bool = false
    ) throws -> (table: String, leader: Int, catalog: Int) {
        let catalog = try #require(cluster.catalogLeader(knownTo: 0))
        for number in 0..<20 {
            let table = "table-\(number)"
            self.make(table, cluster, isStreamed: isStreamed, at: catalog)
            let leader = try #require(cluster.leader(of: table, partition: 0))
            if leader != catalog { return (table, leader, catalog) }
        }
        throw TestFailure()
    }

    // MARK: Requests in flight

    /// Every kind of request on items that needs the leader.
    private func requests(_ table: String) -> [DynamoAPI.Operation] {
        let (key, item) = (Requests.key("a"), Requests.item("a", value: 1))
        var scan = ScanRequest(table: table)
        scan.consistentRead = true
        var keys = BatchGetTableKeys(table: table, keys: [key])
        keys.consistentRead = true
        return [
            Requests.put(table, item), Requests.get(table, key), Requests.query(table, "a"),
            .scan(scan), .batchGetItem(BatchGetItemRequest(tables: [keys])),
            Requests.write(table, [.put(item)]),
            TransactionTests.write([ItemWrite(table: table, action: .put(item))]),
            .transactGetItems(TransactGetItemsRequest(gets: [TransactGet(table: table, key: key)])),
        ]
    }

    @Test("requests that wait for a leader fail as not found when the table is deleted")
    func waiting() throws {
        let cluster = self.cluster(partitions: 1)
        let (table, leader, catalog) = try self.tableLedElsewhere(cluster)
        cluster.crashNode(leader)
        // No other node replaces it.
        cluster.filter = { message, _, _ in
            if case .raft(let id, _, _, .requestVote) = message { id == .catalog } else { true }
        }
        cluster.run(for: .milliseconds(20))
        let requests = self.requests(table)
        var outcomes: [Int: Outcome] = [:]
        for (place, request) in requests.enumerated() {
            cluster.send(request, toNode: catalog) { outcomes[place] = $0 }
        }
        cluster.run(for: .milliseconds(20))
        #expect(outcomes.isEmpty)
        cluster.insist(.table(.delete(table)), of: catalog)
        _ = cluster.run(within: .seconds(10)) { outcomes.count == requests.count }
        for place in requests.indices {
            #expect(outcomes[place]?.error == .requestedResourceNotFound, "request \(place)")
        }
    }

    @Test("a scan that loses its table half way does not say that this was all") func scan() throws
    {
        let cluster = self.cluster(partitions: 4)
        for name in try TransactionTests.names(cluster, 4) {
            cluster.insist(Requests.put("music", Requests.item(name, value: 1)), of: 0)
        }
        let catalog = try #require(cluster.catalogLeader(knownTo: 0))
        let leaders = (0..<3).compactMap { cluster.leader(of: "music", partition: $0) }
        let slow = try #require(leaders.first { $0 != catalog })
        cluster.setLatency(from: slow, to: catalog, .milliseconds(100))
        var request = ScanRequest(table: "music")
        request.consistentRead = true
        var outcome: Outcome?
        cluster.send(.scan(request), toNode: catalog) { outcome = $0 }
        cluster.run(for: .milliseconds(10))
        cluster.send(.table(.delete("music")), toNode: catalog) { #expect($0.isSuccess) }
        cluster.run(for: .milliseconds(10))
        #expect(outcome == nil)
        _ = cluster.run(within: .seconds(10)) { outcome != nil }
        #expect(outcome?.error == .requestedResourceNotFound)
    }

    @Test("waiting writes fail as not found while the table is being deleted") func leaving() throws
    {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.tune = { $0.controlPlaneDelay = .seconds(4) }
        let cluster = Cluster.withTable("music", plan)
        let (table, leader, catalog) = try self.tableLedElsewhere(cluster)
        let asked = 3 - leader - catalog
        cluster.setLatency(from: asked, to: leader, .milliseconds(100))
        var errors: [ServiceError?] = []
        for request in self.requests(table) where !request.isRead {
            cluster.send(request, toNode: asked) { errors.append($0.error) }
        }
        cluster.insist(.table(.delete(table)), of: catalog)
        _ = cluster.run(within: .seconds(10)) { cluster.waitingCount == 0 }
        #expect(errors == Array(repeating: .requestedResourceNotFound, count: 3))
    }

    // MARK: Transactions whose home goes

    /// A transaction at home in `music` that also writes to `films`, with a node that leads neither
    /// of its partitions.
    private func transaction(
        _ cluster: Cluster
    ) throws -> (request: DynamoAPI.Operation, coordinator: Int, value: () -> Int?) {
        self.make("films", cluster, at: 0)
        let name = try TransactionTests.names(cluster, 1)[0]
        let leaders = ["music", "films"].compactMap { cluster.leader(of: $0, partition: 0) }
        let puts = ["music", "films"].map {
            ItemWrite(table: $0, action: .put(Requests.item(name, value: 1)))
        }
        let get = Requests.get("films", Requests.key(name))
        return (
            TransactionTests.write(puts), try #require((0..<3).first { !leaders.contains($0) }),
            { cluster.insist(get, of: leaders[1]).item?.value }
        )
    }

    @Test("a committed transaction completes although its home table is deleted")
    func decisionKept() throws {
        let cluster = self.cluster(partitions: 4)
        let (request, coordinator, value) = try self.transaction(cluster)
        cluster.filter = { message, _, _ in
            if case .work(_, _, .transaction(.commit(_, _, nil, _))) = message {
                false
            } else {
                true
            }
        }
        var outcome: Outcome?
        cluster.send(request, toNode: coordinator) { outcome = $0 }
        cluster.run(for: .milliseconds(100))
        cluster.insist(
            .table(.delete("music")),
            of: try #require(cluster.catalogLeader(knownTo: 0))
        )
        // Marks are looked into after two seconds.
        cluster.run(for: .seconds(4))
        #expect(outcome == nil)
        cluster.filter = nil
        _ = cluster.run(within: .seconds(10)) { outcome != nil }
        #expect(value() == 1)
        #expect(outcome?.isSuccess == true)
        #expect(cluster.violations == [])
    }

    @Test("a transaction fails if another of its tables is deleted before that part commits")
    func partLost()
        throws
    {
        let cluster = self.cluster(partitions: 4)
        let (request, coordinator, _) = try self.transaction(cluster)
        cluster.filter = { message, _, _ in
            if case .work(_, _, .transaction(.commit(_, _, nil, _))) = message {
                false
            } else {
                true
            }
        }
        var outcome: Outcome?
        cluster.send(request, toNode: coordinator) { outcome = $0 }
        cluster.run(for: .milliseconds(100))
        let catalog = try #require(cluster.catalogLeader(knownTo: 0))
        cluster.insist(.table(.delete("films")), of: catalog)
        cluster.run(for: .seconds(1))
        cluster.filter = nil
        _ = cluster.run(within: .seconds(10)) { outcome != nil }
        #expect(outcome?.error == .internalServer)
        #expect(cluster.violations == [])
    }

    @Test("a possibly committed transaction gets an internal error when its table is deleted")
    func respondLost() throws {
        let cluster = self.cluster(partitions: 4)
        let (request, coordinator, value) = try self.transaction(cluster)
        cluster.filter = { message, _, _ in
            if case .workDone(_, .transaction(.committed)) = message { false } else { true }
        }
        var outcome: Outcome?
        cluster.send(request, toNode: coordinator) { outcome = $0 }
        // The other partition asks the home, and writes its part.
        cluster.run(for: .seconds(4))
        #expect(value() == 1 && outcome == nil)
        cluster.insist(
            .table(.delete("music")),
            of: try #require(cluster.catalogLeader(knownTo: 0))
        )
        _ = cluster.run(within: .seconds(10)) { outcome != nil }
        #expect(outcome?.error == .internalServer)
        #expect(cluster.violations == [])
    }

    // MARK: Nodes that are cut off from the catalog's leader alone

    @Test(
        "an outdated leader does not serve a recreated table of the same name",
        arguments: [false, true]
    )
    func namesake(isStreamed: Bool) throws {
        let cluster = self.cluster(partitions: 1)
        let (table, leader, catalog) = try self.tableLedElsewhere(cluster, isStreamed: isStreamed)
        cluster.insist(Requests.put(table, Requests.item("a", value: 1)), of: catalog)
        cluster.cut([leader], from: [catalog])
        cluster.run(for: .seconds(1))
        cluster.insist(.table(.delete(table)), of: catalog)
        self.make(table, cluster, at: catalog)
        cluster.insist(Requests.put(table, Requests.item("b", value: 2)), of: catalog)
        for round in 0..<2 {
            let read = cluster.send(Requests.get(table, Requests.key("a")), toNode: leader)
            #expect(read.item == nil, "round \(round)")
            let item = Requests.item("c", value: round)
            if cluster.send(Requests.put(table, item), toNode: leader).isSuccess {
                let found = cluster.insist(Requests.get(table, Requests.key("c")), of: catalog)
                #expect(found.item == item, "round \(round)")
            }
            guard round == 0 else { break }
            // Nor when it has forgotten what it was told.
            cluster.crashNode(leader)
            cluster.startNode(leader)
            cluster.run(for: .seconds(7))
        }
        cluster.healAll()
        #expect(cluster.run(within: .seconds(10)) { cluster.isFullyReplicated(0) } != nil)
        cluster.run(for: .seconds(1))
        #expect(cluster.insist(Requests.get(table, Requests.key("b")), of: leader).item?.value == 2)
        #expect(cluster.violations == [])
    }

    @Test("a node with an outdated catalog does not reject a new index as unknown") func newIndex()
        throws
    {
        let cluster = Cluster(Cluster.Plan(seed: 1))
        var create = CreateTableRequest(table: "music", schema: Requests.plain)
        create.billingMode = .payPerRequest
        cluster.insist(.table(.create(create)), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
        let catalog = try #require(cluster.catalogLeader(knownTo: 0))
        let late = (catalog + 1) % 3
        var update = UpdateTableRequest(table: "music")
        update.indexUpdates = [.create(CatalogSamples.index(1))]
        cluster.insist(.table(.update(update)), of: catalog)
        cluster.run(for: .milliseconds(5))
        cluster.setLatency(from: catalog, to: late, .milliseconds(300))
        let took = cluster.run(within: .seconds(5)) {
            cluster.send(.table(.describe("music")), toNode: catalog).table?.globals[0].status
                == .active
        }
        #expect(took != nil)
        var scan = ScanRequest(table: "music")
        scan.index = "index-1"
        var query = QueryRequest(table: "music", keyCondition: Array("g = :g".utf8))
        query.index = scan.index
        query.bindings.values = [.init(placeholder: Array(":g".utf8), value: "a")]
        for request in [DynamoAPI.Operation.scan(scan), .query(query)] {
            cluster.send(request, toNode: late) { #expect($0.error == nil) }
        }
        #expect(cluster.run(within: .seconds(10)) { cluster.waitingCount == 0 } != nil)
        scan.index = "other"
        #expect(cluster.send(.scan(scan), toNode: late).error?.kind == .validation)
    }
}
