import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives

/// A transaction's actions, grouped by partition.
struct TransactionPlan {
    struct Participant {
        var partition: PartitionID
        var table: TableID
        /// The positions of the part's actions in the request.
        var positions: [Int]
    }

    /// The parts; the first is the transaction's home partition.
    private(set) var parts: [Participant] = []
    /// Whether all global tables in the transaction have the same regions.
    private(set) var hasSameRegions = true
    /// The key of each action, by position in the request.
    private(set) var keys: [ItemKey] = []
    private var tables: [TableID] = []
    private var keyErrors: [(position: Int, fault: TransactionKeyError)] = []

    /// Plans a write transaction, or returns nil if a table is missing from the local catalog.
    init?(_ actions: [TransactionActionPlan], _ catalog: Catalog) throws(ServiceError) {
        for action in actions {
            guard let table = catalog.servingTable(named: action.write.table) else { return nil }
            guard action.write.options.table.map({ $0 == table.id }) ?? true else {
                throw .requestedResourceNotFound
            }
            do throws(TransactionKeyError) {
                self.addKey(try action.validatedKey(for: table.schema), of: table.id)
            } catch {
                self.addKeyError(error)
            }
        }
        try self.assignPartitions(in: catalog)
    }

    /// Plans a read transaction, or returns nil if a table is missing from the local catalog.
    init?(_ gets: [TransactGet], _ catalog: Catalog) throws(ServiceError) {
        for get in gets {
            guard let table = catalog.servingTable(named: get.table) else { return nil }
            do throws(KeyError) {
                self.addKey(try ItemKey(table.schema, keyAttributes: get.key), of: table.id)
            } catch {
                self.addKeyError(TransactionKeyError(error: .invalidKey(error)))
            }
        }
        try self.assignPartitions(in: catalog)
    }

    private mutating func addKey(_ key: ItemKey, of table: TableID) {
        self.keys.append(key)
        self.tables.append(table)
    }

    private mutating func addKeyError(_ fault: TransactionKeyError) {
        self.keyErrors.append((self.keys.count + self.keyErrors.count, fault))
    }

    /// Finds the partition of every key.
    ///
    /// - Throws: An error for a duplicate or invalid key, which hides the results of all other
    ///   actions.
    private mutating func assignPartitions(in catalog: Catalog) throws(ServiceError) {
        if let all = self.keyErrors.first(where: \.fault.rejectsRequest) { throw all.fault.error }
        let order = self.keys.indices.sorted {
            self.tables[$0] == self.tables[$1]
                ? self.keys[$0] < self.keys[$1] : self.tables[$0] < self.tables[$1]
        }
        for (left, right) in zip(order, order.dropFirst())
        where self.keys[left] == self.keys[right] && self.tables[left] == self.tables[right] {
            throw .validation("Transaction request cannot include multiple operations on one item")
        }
        if let first = self.keyErrors.first {
            var reasons = [CancellationReason](
                repeating: .none,
                count: self.keys.count + self.keyErrors.count
            )
            reasons[first.position] = .init(.validationError, first.fault.error.message)
            throw .transactionCancelled(reasons)
        }
        for (position, key) in self.keys.enumerated() {
            let table = self.tables[position]
            guard let partition = catalog.map.partition(of: table, holding: key.bytes) else {
                throw .requestedResourceNotFound
            }
            if let index = self.parts.firstIndex(where: { $0.partition == partition.id }) {
                self.parts[index].positions.append(position)
            } else {
                self.parts.append(
                    Participant(partition: partition.id, table: table, positions: [position])
                )
            }
        }
        self.hasSameRegions = Self.hasSameRegions(self.tables, catalog)
        // Partitions store intents and return results in key order.
        for index in self.parts.indices {
            self.parts[index].positions.sort { self.keys[$0] < self.keys[$1] }
        }
    }

    private static func hasSameRegions(_ tables: [TableID], _ catalog: Catalog) -> Bool {
        var regions: [RegionID]?
        for id in Set(tables) {
            let own = catalog.table(id)?.global?.replicas.map(\.region) ?? []
            guard own.count > 1 else { continue }
            guard own == regions ?? own else { return false }
            regions = own
        }
        return true
    }
}
