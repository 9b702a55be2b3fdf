import DataModel
import DynamoAPI
import NodeCore
import PartitionStore
import Primitives

/// Deletes and recreates tables in the first region while clients use them.
///
/// - A transaction whose first table is deleted leaves all of its receipts or none.
/// - No node returns an item of a deleted table once a new table of that name is active.
final class TableLifecycleWorkload {
    static let receipts = "lifecycle-receipts"
    private static let tables = ["lifecycle-a", "lifecycle-b"]
    private static let receiptsPerTransaction = 3
    private static let keys: UInt64 = 8

    private let requests: BackgroundClient
    private var transactions: UInt64 = 0
    private var isStopped = false
    private let fail: (String) -> Void

    init(_ clients: SimulatedClients, seed: UInt64, fail: @escaping (String) -> Void) {
        self.requests = BackgroundClient(clients, seed: seed ^ 0x7AB1_E11F)
        self.fail = fail
    }

    func start() { Self.tables.forEach(self.runStep) }

    func stop() { self.isStopped = true }

    static func makePut(_ table: String, key: String, value: UInt64) -> ItemWrite {
        var item = AttributeMap()
        item[SimulatedTableConfig.AttributeNames.partition] = .string(Array(key.utf8))
        item[SimulatedTableConfig.AttributeNames.write] = .string(Array("\(value)".utf8))
        return ItemWrite(table: table, action: .put(Item(item)))
    }

    private static func value(of item: Item?) -> UInt64? {
        item?.writeID.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
    }

    private func runStep(on table: String) {
        guard !self.isStopped else { return }
        self.requests.schedule(after: self.requests.random.next(below: .milliseconds(80))) {
            [unowned self] in self.runStep(on: table)
        }
        switch self.requests.random.next(below: 24) {
        case 0: self.requests.send(.table(.delete(table)), in: 0) { _ in }
        case 1...6: self.requests.send(.table(.create(.init(onDemand: table))), in: 0) { _ in }
        default: break
        }
        let active = self.requests.world.machines(in: 0).compactMap {
            $0.process?.loop.node.reporter.regionalTableState(table)
        }.filter { $0.status == .active }
        guard let newest = active.map(\.id).max() else { return }
        self.transactions += 1
        let key = "k\(self.transactions % Self.keys)"
        self.write(key, to: table, id: newest)
        self.read(key, from: table, id: newest)
    }

    /// Writes the table's ID to an item, in a transaction that no later table of the name accepts.
    private func write(_ key: String, to table: String, id: TableID) {
        var put = Self.makePut(table, key: key, value: id.number)
        put.options.table = id
        let receipts = (0..<Self.receiptsPerTransaction).map {
            Self.makePut(Self.receipts, key: "\(self.transactions).\($0)", value: self.transactions)
        }
        let request = TransactWriteItemsRequest(actions: [put] + receipts, token: nil)
        self.requests.send(.transactWriteItems(request), in: 0) { _ in }
    }

    private func read(_ key: String, from table: String, id: TableID) {
        var attributes = AttributeMap()
        attributes[SimulatedTableConfig.AttributeNames.partition] = .string(Array(key.utf8))
        let request = GetItemRequest(table: table, key: Item(attributes))
        self.requests.send(.getItem(request), in: 0) { [unowned self] result in
            guard case .success(.getItem(let response)) = result,
                let found = Self.value(of: response.item), found < id.number
            else { return }
            self.fail("a read of \(table) returned an item of a deleted table of that name")
        }
    }

    /// Returns the number of the first transaction that is partly applied.
    fileprivate func findPartialTransaction() -> UInt64? {
        let world = self.requests.world
        var keys: [UInt64: Set<[UInt8]>] = [:]
        for machine in world.machines(in: 0) {
            for (key, record) in world.storedVersions(on: machine, of: Self.receipts) {
                if let number = Self.value(of: record.item) {
                    keys[number, default: []].insert(key)
                }
            }
        }
        return keys.filter { $0.value.count != Self.receiptsPerTransaction }.keys.min()
    }
}

extension SimulationRun {
    /// Creates the workload's permanent table, and checks item counts before any fault begins.
    func setUpLifecycleWorkload() {
        guard self.scenario.hasTableLifecycle else { return }
        self.lifecycle = TableLifecycleWorkload(self.clients, seed: self.scenario.seeds.run) {
            [unowned self] in self.recordFailure(.tables, $0)
        }
        let table = "lifecycle-counted"
        for name in [TableLifecycleWorkload.receipts, table] {
            self.sendUntilSuccess(.table(.create(.init(onDemand: name))), in: 0)
        }
        for count in UInt64(1)...4 where !self.hasFailed {
            let key = "\(self.scenario.seed).\(count)"
            let put = TableLifecycleWorkload.makePut(table, key: key, value: count)
            self.sendUntilSuccess(.write(put), in: 0)
            // Followers apply the write after its acknowledgement.
            self.advanceTime(by: .milliseconds(300))
            if count == 1 { self.checkConversionFails(of: table) }
            guard !self.hasFailed else { return }
            if case .success(.table(let shown), _)? = self.sendOnce(.table(.describe(table))),
                shown.itemCount != count
            {
                self.recordFailure(
                    .tables,
                    "DescribeTable counts \(shown.itemCount) of \(count) items"
                )
            }
        }
    }

    /// Requires recovery to complete every partly applied transaction after the final heal.
    func verifyLifecycleReceipts() {
        guard let lifecycle else { return }
        _ = self.wait(self.scenario.livenessTimeout, every: .seconds(1)) {
            lifecycle.findPartialTransaction() == nil
        }
        guard let number = lifecycle.findPartialTransaction() else { return }
        let table = TableLifecycleWorkload.receipts
        self.recordFailure(.tables, "transaction \(number) is partly applied in \(table)")
    }

    private func checkConversionFails(of table: String) {
        guard self.world.plan.regions.count >= MRSCTablePlan.regionCount else { return }
        var request = UpdateTableRequest(table: table)
        request.consistency = .strong
        request.replicas = self.world.plan.regions[1...2].map { .create(region: $0.name) }
        guard case .success? = self.sendOnce(.table(.update(request))) else { return }
        self.recordFailure(.tables, "UpdateTable converted a table with items to MRSC")
    }

    private func sendOnce(_ operation: DynamoAPI.Operation) -> OperationOutcome? {
        var outcome: OperationOutcome?
        self.clients.sendAdminRequest(operation, at: self.world.machines(in: 0)[0]) { outcome = $0 }
        self.waitOrFail(within: .seconds(30), message: "a table operation got no response") {
            outcome != nil
        }
        return outcome
    }
}
