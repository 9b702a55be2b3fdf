import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives

/// What a transaction wants of which partition.
struct TransactionPlan {
    struct Part {
        var partition: PartitionID
        var table: TableID
        /// Among the actions of the request.
        var positions: [Int]
    }

    /// The first is the home of the transaction.
    private(set) var parts: [Part] = []
    /// Whichever regions have one of the tables have all that other regions have at all.
    private(set) var isShared = true
    /// By position.
    private(set) var keys: [ItemKey] = []
    private var tables: [TableID] = []
    private var faults: [(position: Int, fault: KeyFault)] = []

    /// Nil when the region has no such table, as far as this copy of the catalog goes.
    init?(_ actions: [ActionPlan], _ catalog: Catalog) throws(ServiceError) {
        for action in actions {
            guard let table = catalog.servingTable(named: action.write.table) else { return nil }
            guard action.write.terms.table.map({ $0 == table.id }) ?? true else {
                throw .requestedResourceNotFound
            }
            do throws(KeyFault) {
                self.add(try action.key(table.schema), of: table.id)
            } catch {
                self.add(error)
            }
        }
        try self.place(in: catalog)
    }

    /// Nil when the region has no such table, as far as this copy of the catalog goes.
    init?(_ gets: [TransactGet], _ catalog: Catalog) throws(ServiceError) {
        for get in gets {
            guard let table = catalog.servingTable(named: get.table) else { return nil }
            do throws(KeyError) {
                self.add(try ItemKey(table.schema, keyAttributes: get.key), of: table.id)
            } catch {
                self.add(KeyFault(error: .key(error)))
            }
        }
        try self.place(in: catalog)
    }

    private mutating func add(_ key: ItemKey, of table: TableID) {
        self.keys.append(key)
        self.tables.append(table)
    }

    private mutating func add(_ fault: KeyFault) {
        self.faults.append((self.keys.count + self.faults.count, fault))
    }

    /// Finds the partition of every key.
    ///
    /// - Throws: when an item is there twice, or a key is none; such a fault hides what all other
    ///   actions would have to say.
    private mutating func place(in catalog: Catalog) throws(ServiceError) {
        if let all = self.faults.first(where: \.fault.refusesAll) { throw all.fault.error }
        let order = self.keys.indices.sorted {
            self.tables[$0] == self.tables[$1]
                ? self.keys[$0] < self.keys[$1] : self.tables[$0] < self.tables[$1]
        }
        for (left, right) in zip(order, order.dropFirst())
        where self.keys[left] == self.keys[right] && self.tables[left] == self.tables[right] {
            throw .validation("Transaction request cannot include multiple operations on one item")
        }
        if let first = self.faults.first {
            var reasons = [CancellationReason](
                repeating: .none,
                count: self.keys.count + self.faults.count
            )
            reasons[first.position] = .init(.validationError, first.fault.error.message)
            throw .transactionCancelled(reasons)
        }
        for (position, key) in self.keys.enumerated() {
            let table = self.tables[position]
            guard let partition = catalog.map.partition(of: table, holding: key.bytes) else {
                throw .requestedResourceNotFound
            }
            if let place = self.parts.firstIndex(where: { $0.partition == partition.id }) {
                self.parts[place].positions.append(position)
            } else {
                self.parts.append(
                    Part(partition: partition.id, table: table, positions: [position])
                )
            }
        }
        self.isShared = Self.isShared(self.tables, catalog)
        // As partitions keep and answer them.
        for place in self.parts.indices {
            self.parts[place].positions.sort { self.keys[$0] < self.keys[$1] }
        }
    }

    private static func isShared(_ tables: [TableID], _ catalog: Catalog) -> Bool {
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
