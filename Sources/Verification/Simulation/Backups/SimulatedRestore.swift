import Catalog
import DataModel
import DynamoAPI
import JSON
import NodeCore
import PartitionStore
import Primitives

/// A job that loads backed-up items into a new table, and verifies the table at the end.
///
/// The job sometimes dies and restarts. Once the table is active, a client changes an item, and
/// then a delayed load request arrives.
final class SimulatedRestore {
    private(set) var report: RestoreReport
    /// The error text if a request of the load was rejected.
    private(set) var rejection: String?
    private(set) var isOver = false
    private let name: String
    private let region: Int
    private let requestBuilder: WorkloadRequestBuilder
    private unowned let requests: BackgroundClient
    /// Whether the job never dies and uses the batch size of a real one.
    private let isFaultFree: Bool
    /// The expected items, in key order.
    private var items: [Item] = []
    private var table = TableNameAndID(name: "", id: "")

    init(
        _ name: String,
        in region: Int,
        _ requestBuilder: WorkloadRequestBuilder,
        isFaultFree: Bool,
        _ requests: BackgroundClient
    ) {
        self.report = RestoreReport(began: requests.world.now)
        self.name = name
        self.region = region
        self.requestBuilder = requestBuilder
        self.isFaultFree = isFaultFree
        self.requests = requests
    }

    // MARK: Loading

    /// Starts the load, or finishes at once for nil, which means that the restore time is
    /// unavailable.
    func startLoad(with items: [Item]?) {
        guard let items else {
            self.isOver = true
            return
        }
        self.items = items
        self.report.items = items.count
        let plan = self.requestBuilder.plan
        var request = CreateTableRequest(onDemand: self.name, schema: plan.schema)
        request.locals = plan.indexes.filter(\.kind.isLocal).map(\.definition)
        request.globals = self.globals.map { IndexRecord(definition: $0.definition) }
        let load = RestoreOrImportJob(job: self.name, restore: nil)
        self.sendWithRetries(.table(.archive(.beginLoad(request, load)))) { response in
            guard case .tableChanged(let table) = response else { return }
            self.table = TableNameAndID(name: self.name, id: table.id.text)
            self.sendItems(from: 0, placing: nil)
        }
    }

    /// One global index of each name that the source table ever had.
    private var globals: [SimulatedTableConfig.Index] {
        IndexKind.allCases.compactMap { kind in
            kind.isLocal ? nil : self.requestBuilder.plan.indexes.first { $0.kind == kind }
        }
    }

    private func sendItems(from first: Int, placing: UInt64?) {
        guard first < self.items.count else { return self.finishLoad(placing) }
        let most =
            self.isFaultFree
            ? 1_000 : 1 + self.requests.random.nextInt(below: 4 + self.items.count / 2)
        let request = LoadItemsRequest(self.table, Array(self.items[first...].prefix(most)))
        self.sendWithRetries(.load(request)) { response in
            guard case .preencoded(let body) = response, let reply = try? JSONValue(parsing: body),
                let taken = reply["Taken"]?.int, let present = reply["Placing"]?.uint64
            else { return }
            let dies = !self.isFaultFree && self.requests.random.randomBool(1, outOf: 20)
            guard placing ?? present == present, !dies else {
                return self.sendItems(from: 0, placing: nil)
            }
            self.sendItems(from: first + taken, placing: present)
        }
    }

    private func finishLoad(_ placing: UInt64?) {
        let order = ArchiveOperation.endLoad(self.table, placing: placing)
        self.requests.sendWithRetries(.table(.archive(order)), in: self.region) { result in
            // Its partitions were lost with their disks.
            guard case .success = result else { return self.sendItems(from: 0, placing: nil) }
            self.sendWithRetries(.table(.describe(self.name))) { response in
                guard case .table(let table) = response, table.status != .creating else {
                    return self.requests.schedule(after: .milliseconds(50)) {
                        self.finishLoad(placing)
                    }
                }
                self.report.ended = self.requests.world.now
                self.testLateRestoreBatch()
            }
        }
    }

    private func testLateRestoreBatch() {
        // By raw wall clocks a client's write may lose to what was loaded.
        guard !self.items.isEmpty, !self.isFaultFree, self.requests.world.plan.usesHybridClocks
        else {
            self.isOver = true
            return
        }
        let index = self.requests.random.nextInt(below: self.items.count)
        let late = LoadItemsRequest(self.table, [self.items[index]])
        self.items[index] = self.items[index].settingAttribute(
            SimulatedTableConfig.AttributeNames.counter,
            to: -1
        )
        self.sendWithRetries(.write(ItemWrite(table: self.name, action: .put(self.items[index])))) {
            _ in
            self.requests.send(.load(late), in: self.region) { _ in self.isOver = true }
        }
    }

    private func sendWithRetries(
        _ operation: DynamoAPI.Operation,
        _ done: @escaping (OperationResponse) -> Void
    ) {
        self.requests.sendWithRetries(operation, in: self.region) { result in
            switch result {
            case .success(let response): done(response)
            case .failure(let error):
                self.rejection =
                    "a restore was rejected: \(self.name): \(error.kind): \(error.message)"
            }
        }
    }

    // MARK: The end

    /// The first violation after the final heal, or nil if there is none.
    var violation: String? {
        guard self.isOver else { return "a restore did not finish: \(self.name)" }
        guard self.report.ended != nil else { return nil }
        let world = self.requests.world
        guard world.isTableAvailable(self.name, in: self.region) else {
            return "a restored table is unavailable: \(self.name)"
        }
        var plan = self.requestBuilder.plan
        plan.indexes = plan.indexes.filter(\.kind.isLocal) + self.globals
        var requestBuilder = self.requestBuilder
        requestBuilder.table = self.name
        let faults = world.machines(in: self.region).lazy.compactMap {
            self.checkRestoredItems(on: $0)
                ?? world.checkLocalIndexes(plan: plan, builder: requestBuilder, on: $0)
        }
        return
            (faults.first
            ?? world.checkGlobalIndexes(plan: plan, builder: requestBuilder, region: self.region))
            .map {
                "a restored table differs from the data loaded and written: \(self.name): \($0)"
            }
    }

    private func checkRestoredItems(on machine: SimulatedMachine) -> String? {
        let world = self.requests.world
        for replica in machine.process?.loop.node.reporter.servingReplicas(of: self.name) ?? [] {
            var held: [Item] = []
            world.forEachStoredVersion(on: machine, in: replica.id) {
                if let item = $0.record.item { held.append(item) }
            }
            let wanted = self.items.filter {
                (try? ItemKey(self.requestBuilder.plan.schema, from: $0)).map {
                    replica.range.contains($0.bytes)
                } == true
            }
            guard held != wanted else { continue }
            return "\(world.nodeName(machine.index)) has \(held.count) items of \(wanted.count), "
                + "\(held.count { !wanted.contains($0) }) of them wrong"
        }
        return nil
    }
}
