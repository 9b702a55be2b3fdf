import DataModel
import DynamoAPI
import PartitionStore

extension TransactWriteItemsResponse {
    /// The answer to a transaction that happened, or to one that repeats another.
    init(_ request: TransactWriteItemsRequest, _ answers: [ActionAnswer], repeated: TokenRecord?) {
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
            let costs = own.map { answers[$0].cost }
            // Twice what a single write takes; of indexes once.
            self.add(
                Capacity.written(
                    request.returnConsumedCapacity,
                    table: table,
                    halfUnits: 4 * costs.reduce(0) { $0 + $1.units },
                    IndexUnits.summed(costs.flatMap(\.indexes))
                ),
                .write
            )
            guard request.returnsCollectionSizes else { continue }
            var sizes: [ItemCollectionSize] = []
            for place in own {
                guard let key = answers[place].collectionKey,
                    let bytes = answers[place].cost.collection
                else { continue }
                sizes.note(bytes, of: key)
            }
            if !sizes.isEmpty { self.collections.append(.init(table: table, sizes: sizes)) }
        }
        if request.tellsVersions { self.notes = answers.map { $0.note ?? VersionNote() } }
    }

    private mutating func add(_ consumed: ConsumedCapacity?, _ kind: ConsumedCapacity.Kind) {
        guard var consumed else { return }
        consumed.kind = kind
        self.consumed.append(consumed)
    }
}

extension TokenRecord {
    /// What a repetition is billed for one of its actions.
    func readHalfUnits(of position: Int) -> Int {
        let units = self.readUnits ?? []
        return 2 * (units.indices ~= position ? units[position] : 2)
    }
}
