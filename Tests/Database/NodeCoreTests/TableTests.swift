import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Tables and items on a quiet cluster") struct TableTests {
    /// Five nodes, so that some hold no replica of a partition.
    private func plan(_ seed: UInt64) -> Cluster.Plan {
        var plan = Cluster.Plan(seed: seed)
        plan.nodesPerRegion = 5
        return plan
    }

    @Test("a cluster that starts leads within one and a half seconds") func starts() {
        for seed in Seeds.first(5) {
            let cluster = Cluster(self.plan(seed))
            let took = cluster.run(within: .milliseconds(1_500)) {
                cluster.machines.allSatisfy { $0.process?.loop.node.isReady == true }
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a table serves everywhere 200 ms after it was asked for, at whatever node")
    func createsTables() {
        for seed in Seeds.first(5) {
            let cluster = Cluster(self.plan(seed))
            cluster.run(for: .seconds(2))
            var outcome: Outcome?
            cluster.send(Requests.create("music"), toNode: Int(seed % 5)) { outcome = $0 }
            let took = cluster.run(within: .milliseconds(200)) {
                cluster.isActive("music", in: 0)
            }
            #expect(took != nil, "SEED=\(seed)")
            #expect(outcome?.table?.status == .creating)
            let again = cluster.send(Requests.create("music"), toNode: Int((seed + 1) % 5))
            #expect(again.error?.kind == .resourceInUse)
            let table = cluster.send(.table(.describe("music")), toNode: Int((seed + 2) % 5))
            #expect(table.table?.status == .active)
            #expect(cluster.violations == [])
        }
    }

    @Test("every table update lasts at least the control plane delay") func passingStates() throws {
        var plan = self.plan(1)
        plan.tune = { $0.controlPlaneDelay = .seconds(1) }
        let cluster = Cluster.withTable("music", plan)
        for tableClass in [TableClass.standardInfrequentAccess, .standard] {
            var update = UpdateTableRequest(table: "music")
            update.tableClass = tableClass
            cluster.insist(.table(.update(update)), of: 0)
            let took = cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) }
            #expect(took ?? 0 >= .seconds(1))
        }
        #expect(cluster.violations == [])
    }

    @Test("an index can be deleted while it is made, once the table is active again")
    func unfinishedIndex() {
        var plan = self.plan(1)
        plan.tune = { $0.controlPlaneDelay = .seconds(1) }
        let cluster = Cluster.withTable("music", plan)
        var update = UpdateTableRequest(table: "music")
        update.indexUpdates = [.create(CatalogSamples.index(1))]
        cluster.insist(.table(.update(update)), of: 0)
        update.indexUpdates = [.delete("index-1")]
        #expect(cluster.send(.table(.update(update)), toNode: 0).error?.kind == .resourceInUse)
        let table = { cluster.send(.table(.describe("music")), toNode: 0).table }
        for _ in 0..<50 where table()?.status != .active { cluster.run(for: .milliseconds(100)) }
        #expect(table()?.globals.map(\.status) == [.creating])
        #expect(cluster.send(.table(.update(update)), toNode: 0).isSuccess)
        cluster.run(for: .seconds(5))
        #expect(table()?.status == .active && table()?.globals.isEmpty == true)
        #expect(cluster.violations == [])
    }

    @Test("many tables at once all become active") func createsManyTables() {
        let cluster = Cluster(self.plan(1))
        cluster.run(for: .seconds(2))
        for number in 0..<20 {
            cluster.send(Requests.create("t\(number)"), toNode: number % 5) { _ in }
        }
        let took = cluster.run(within: .seconds(5)) {
            (0..<20).allSatisfy { cluster.isActive("t\($0)", in: 0) }
        }
        #expect(took != nil)
        let page = cluster.send(.table(.list(ListTablesRequest(limit: 100))), toNode: 4)
        let names = (0..<20).map { "t\($0)" }.sorted()
        #expect(page.response == .tableNames(names, last: nil))
        #expect(cluster.violations == [])
    }

    @Test("many changes of one table at once are made one after another") func manyChanges() {
        let cluster = Cluster.withTable("music", self.plan(1))
        let version = { cluster.machines[0].process?.loop.node.catalogVersion ?? 0 }
        let before = version()
        var changed = 0
        for number in 0..<300 {
            var update = UpdateTableRequest(table: "music")
            update.isDeletionProtected = number % 2 == 0
            cluster.send(.table(.update(update)), toNode: number % 5) {
                changed += $0.isSuccess ? 1 : 0
            }
        }
        #expect(cluster.run(within: .seconds(3)) { changed == 300 } != nil, "\(changed)")
        // A change that another overtook would have been in the log once more.
        #expect(version() - before < 330)
        #expect(cluster.violations == [])
    }

    @Test("every node answers for every item, whoever leads it") func itemsFromAnywhere() {
        for seed in Seeds.first(5) {
            let cluster = Cluster.withTable("music", self.plan(seed))
            for number in 0..<10 {
                let name = "item-\(number)"
                let at = { (offset: Int) in (number + offset) % 5 }
                let put = cluster.send(
                    Requests.put("music", Requests.item(name, value: 1)),
                    toNode: at(0)
                )
                #expect(put.isSuccess)
                let get = Requests.get("music", Requests.key(name))
                #expect(cluster.send(get, toNode: at(1)).item?.value == 1)
                let add = cluster.send(Requests.add("music", Requests.key(name)), toNode: at(2))
                #expect(add.attributes?.value == 2)
                #expect(cluster.send(get, toNode: at(3)).item?.value == 2)
                guard number % 2 == 0 else { continue }
                let deleted = cluster.send(
                    Requests.delete("music", Requests.key(name)),
                    toNode: at(4)
                )
                #expect(deleted.isSuccess)
                #expect(cluster.send(get, toNode: at(0)).item == nil)
            }
            cluster.run(for: .milliseconds(300))
            // Replicas in step answer weak reads alike.
            for machine in 0..<5 {
                let get = Requests.get("music", Requests.key("item-1"), isConsistent: false)
                #expect(cluster.send(get, toNode: machine).item?.value == 2, "SEED=\(seed)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("item requests on an unknown table fail as not found on every node")
    func unknownTables() {
        let cluster = Cluster(self.plan(3))
        cluster.run(for: .seconds(2))
        for machine in 0..<5 {
            let outcome = cluster.send(Requests.get("nothing", Requests.key("a")), toNode: machine)
            #expect(outcome.error == .requestedResourceNotFound)
        }
        #expect(
            cluster.send(.table(.describe("nothing")), toNode: 2).error == .tableNotFound("nothing")
        )
        #expect(cluster.violations == [])
    }

    @Test("a deleted table is gone at every node, and its name is free") func deletesTables() {
        for seed in Seeds.first(4) {
            let cluster = Cluster.withTable("music", self.plan(seed))
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 3)
            #expect(cluster.send(.table(.delete("music")), toNode: 4).table?.status == .deleting)
            for machine in 0..<5 {
                let outcome = cluster.send(
                    Requests.get("music", Requests.key("a")),
                    toNode: machine
                )
                #expect(outcome.error == .requestedResourceNotFound, "SEED=\(seed)")
            }
            cluster.insist(Requests.create("music"), of: 1)
            #expect(
                cluster.run(within: .seconds(1)) { cluster.isActive("music", in: 0) } != nil
            )
            for machine in 0..<5 {
                let outcome = cluster.send(
                    Requests.get("music", Requests.key("a")),
                    toNode: machine
                )
                #expect(outcome.isSuccess && outcome.item == nil)
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("every write that waits is answered when its table is deleted under it")
    func deletionResponsesWaiters() {
        for seed in Seeds.first(5) {
            let cluster = Cluster.withTable("music", self.plan(seed))
            var answered = 0
            for number in 0..<60 {
                cluster.schedule(after: .microseconds(UInt64(number) * 50)) {
                    let item = Requests.item("item-\(number)", value: number)
                    let batch = BatchWriteItemRequest(
                        tables: [BatchWriteTableWrites(table: "music", writes: [.put(item)])]
                    )
                    let operation =
                        number % 2 == 0 ? Requests.put("music", item) : .batchWriteItem(batch)
                    cluster.send(operation, toNode: number % 5) { _ in answered += 1 }
                }
            }
            cluster.schedule(after: .microseconds(900)) {
                cluster.send(.table(.delete("music")), toNode: 0) { _ in }
            }
            cluster.run(for: .seconds(12))
            #expect(answered == 60, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }
}

@Suite("Operations that span partitions") struct SpanTests {
    static let count = 60

    private func filled(_ seed: UInt64) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.nodesPerRegion = 5
        plan.partitionsPerTable = 8
        let cluster = Cluster.withTable("films", plan, schema: Requests.sorted)
        for start in stride(from: 0, to: Self.count, by: 20) {
            let writes = (start..<start + 20).map { number in
                BatchWrite.put(Requests.item("p\(number % 12)", number, value: number))
            }
            let request = BatchWriteItemRequest(
                tables: [BatchWriteTableWrites(table: "films", writes: writes)]
            )
            guard
                case .batchWriteItem(let response)? =
                    cluster.send(.batchWriteItem(request), toNode: start % 5).response
            else {
                Issue.record("SEED=\(seed): a batch failed")
                continue
            }
            #expect(response.unprocessed.isEmpty)
        }
        return cluster
    }

    /// All pages of a scan, one after the other.
    private func scan(
        _ cluster: Cluster,
        limit: Int?,
        segment: ScanSegment? = nil
    ) -> [Int] {
        var found: [Int] = []
        var request = ScanRequest(table: "films")
        request.limit = limit
        request.segment = segment
        request.consistentRead = true
        for page in 0..<200 {
            guard let response = cluster.send(.scan(request), toNode: page % 5).page else {
                Issue.record("\(cluster.plan.name): a page failed")
                return found
            }
            found += (response.items ?? []).compactMap(\.value)
            request.exclusiveStartKey = response.lastEvaluatedKey
            if let limit { #expect(response.scannedCount <= limit) }
            guard response.lastEvaluatedKey != nil else { return found }
        }
        Issue.record("the scan does not end")
        return found
    }

    @Test("a scan finds each item once, whatever its pages and segments") func scans() {
        for seed in Seeds.first(3) {
            let cluster = self.filled(seed)
            for limit in [nil, 1, 7, 100] {
                let found = self.scan(cluster, limit: limit)
                #expect(found.sorted() == Array(0..<Self.count), "SEED=\(seed), \(limit ?? 0)")
            }
            for total in [1, 3, 8] {
                let found = (0..<total).flatMap { index in
                    self.scan(cluster, limit: 4, segment: ScanSegment(index: index, total: total))
                }
                #expect(found.sorted() == Array(0..<Self.count), "SEED=\(seed), \(total) parts")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("a table keeps the partitions that it was made with, whatever new ones get")
    func partitionsStay() {
        for (seed, count) in [(1, 1), (2, 13)] as [(UInt64, Int)] {
            let cluster = self.filled(seed)
            for machine in 0..<5 { cluster.crashNode(machine) }
            cluster.adjust = { $0.partitionsPerTable = count }
            for machine in 0..<5 { cluster.startNode(machine) }
            cluster.insist(Requests.create("new"), of: 0)
            #expect(self.scan(cluster, limit: nil).sorted() == Array(0..<Self.count))
            #expect(cluster.status(of: "films", at: 1)?.partitions.count == 8)
            #expect(cluster.status(of: "new", at: 1)?.partitions.count == count)
            #expect(cluster.violations == [])
        }
    }

    @Test("a table has as many partitions in every region") func partitionsTravel() {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        plan.nodesPerRegion = 1
        plan.replicationFactor = 1
        let cluster = Cluster.withTable("films", plan)
        cluster.crashNode(1)
        cluster.adjust = { $0.partitionsPerTable = 7 }
        cluster.startNode(1)
        for number in 0..<20 {
            cluster.insist(Requests.put("films", Requests.item("\(number)", value: 1)), of: 0)
        }
        cluster.spread("films", to: 1..<2)
        #expect(cluster.status(of: "films", at: 1)?.partitions.count == plan.partitionsPerTable)
        let agree = cluster.run(within: .seconds(5)) {
            cluster.hasConverged(on: "films", in: 0..<2)
        }
        #expect(agree != nil)
        #expect(cluster.violations == [])
    }

    @Test("a query gives one partition key's items in order, in pages") func queries() {
        let cluster = self.filled(1)
        for name in 0..<12 {
            let expected = (0..<Self.count).filter { $0 % 12 == name }
            let whole = cluster.send(Requests.query("films", "p\(name)"), toNode: name % 5).page
            #expect((whole?.items ?? []).compactMap(\.value) == expected)
            #expect(whole?.lastEvaluatedKey == nil)
            let part = cluster.send(Requests.query("films", "p\(name)", limit: 2), toNode: name % 5)
                .page
            #expect((part?.items ?? []).compactMap(\.value) == Array(expected.prefix(2)))
            #expect(part?.lastEvaluatedKey != nil)
        }
        #expect(cluster.violations == [])
    }

    @Test("a batch reads what is there, and leaves out what is not") func batchReads() {
        for seed in Seeds.first(3) {
            let cluster = self.filled(seed)
            let keys = (0..<Self.count + 5).map { Requests.key("p\($0 % 12)", $0) }
            var share = BatchGetTableKeys(table: "films", keys: keys)
            share.consistentRead = true
            let request = BatchGetItemRequest(tables: [share])
            guard
                case .batchGetItem(let response)? =
                    cluster.send(.batchGetItem(request), toNode: Int(seed % 5)).response
            else {
                Issue.record("SEED=\(seed): the batch failed")
                continue
            }
            #expect(response.unprocessed.isEmpty)
            #expect(response.results[0].items.compactMap(\.value) == Array(0..<Self.count))
            #expect(cluster.violations == [])
        }
    }

    @Test("a batch whose items are long as JSON leaves the rest unprocessed") func batchText() {
        var plan = Cluster.Plan(seed: 1)
        plan.nodesPerRegion = 1
        plan.replicationFactor = 1
        let cluster = Cluster.withTable("films", plan)
        let keys = (0..<16).map { Requests.key("p\($0)") }
        // Each byte takes six in JSON.
        let text = AttributeValue.string([UInt8](repeating: 1, count: 400_000))
        for key in keys {
            cluster.insist(Requests.put("films", key.settingAttribute([0x77], to: text)), of: 0)
        }
        let request = BatchGetItemRequest(tables: [BatchGetTableKeys(table: "films", keys: keys)])
        guard
            case .batchGetItem(let response)? = cluster.send(.batchGetItem(request), toNode: 0)
                .response
        else {
            Issue.record("the batch failed")
            return
        }
        #expect(response.results[0].items.count == 2)
        #expect(response.unprocessed.flatMap(\.keys) == Array(keys.suffix(14)))
    }

    @Test("a transaction whose items are long as JSON is refused") func transactionText() throws {
        let cluster = Cluster.withTable("music", Cluster.Plan(seed: 1))
        let number = AttributeValue.number(try DecimalNumber(text: "1e125"))
        let list = AttributeValue.list(Array(repeating: number, count: 130_000))
        for name in ["a", "b", "c"] {
            cluster.insist(
                Requests.put("music", Requests.key(name).settingAttribute([0x77], to: list)),
                of: 0
            )
        }
        let response = cluster.send(TransactionTests.get(["a", "b", "c"]), toNode: 0)
        #expect(response.error?.message == "Payload in response is too large.")
    }

    @Test("a table of more than a page is scanned in pages of a megabyte") func bigPages() {
        var plan = Cluster.Plan(seed: 2)
        plan.partitionsPerTable = 2
        let cluster = Cluster.withTable("films", plan, schema: Requests.sorted)
        for number in 0..<30 {
            let item = Requests.item("p\(number)", number, value: number, padding: 100_000)
            cluster.insist(Requests.put("films", item), of: 0)
        }
        let found = self.scan(cluster, limit: nil)
        #expect(found.sorted() == Array(0..<30))
        #expect(cluster.violations == [])
    }
}
