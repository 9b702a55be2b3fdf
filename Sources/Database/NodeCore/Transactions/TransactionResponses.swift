import DataModel
import DynamoAPI
import PartitionStore

extension TransactWriteItemsResponse {
    /// Builds the response to a committed transaction or to its idempotent retry.
    init(_ request: TransactWriteItemsRequest, _ results: [TransactionActionResult], repeated: TokenRecord?) {
        self.init()
        var tables: [String] = []
        for action in request.actions where !tables.contains(action.table) {
            tables.append(action.table)
        }
        for table in tables {
            let own = request.actions.indices.filter { request.actions[$0].table == table }
            if let repeated {
                self.add(
                    Capacity.consumed(
                        request.returnConsumedCapacity,
                        table: table,
                        halfUnits: own.reduce(0) { $0 + repeated.readHalfUnits(of: $1) }
                    ),
                    .read
                )
                continue
            }
            let costs = own.map { results[$0].cost }
            // The table is charged twice the cost of a plain write, and indexes once.
            self.add(
                Capacity.consumedByWrite(
                    request.returnConsumedCapacity,
                    table: table,
                    halfUnits: 4 * costs.reduce(0) { $0 + $1.units },
                    IndexUnits.summed(costs.flatMap(\.indexes))
                ),
                .write
            )
            guard request.returnsCollectionSizes else { continue }
            var sizes: [ItemCollectionSize] = []
            for position in own {
                guard let key = results[position].collectionKey,
                    let bytes = results[position].cost.collection
                else { continue }
                sizes.setSize(bytes, of: key)
            }
            if !sizes.isEmpty { self.collections.append(.init(table: table, sizes: sizes)) }
        }
        if request.reportsVersions { self.versions = results.map { $0.note ?? ItemVersionInfo() } }
    }

    private mutating func add(_ consumed: ConsumedCapacity?, _ kind: ConsumedCapacity.Kind) {
        guard var consumed else { return }
        consumed.kind = kind
        self.consumed.append(consumed)
    }
}

extension TokenRecord {
    /// Returns the cost of one action in an idempotent retry.
    func readHalfUnits(of position: Int) -> Int {
        let units = self.readUnits ?? []
        return 2 * (units.indices ~= position ? units[position] : 2)
    }
}
