import Catalog
import DynamoAPI
import GlobalReplication
import Primitives

/// How often transactions came to what, by table, since the node started.
struct TransactionCounts {
    struct Table {
        let id: TableID
        /// Writing transactions with an action on the table of which a client heard that they
        /// happened.
        var committed: UInt64 = 0
        /// Transactions, reading ones too, of which a client heard that they did not.
        var cancelled: UInt64 = 0
        /// Their actions, and single writes, that met an item which another transaction held.
        var conflicts: UInt64 = 0
        /// Transactions that nobody seemed to coordinate any more, and whose first item is there.
        var recovered: UInt64 = 0
    }

    private(set) var tables: [Table] = []
    /// Those that were recovered last: each of their partitions asks.
    private var recovered: Set<TransactionID> = []
    private static let recoveredMax = 16_384

    mutating func count(_ table: TableID, _ change: (inout Table) -> Void) {
        let known = self.tables.firstIndex { $0.id == table }
        if known == nil { self.tables.append(Table(id: table)) }
        change(&self.tables[known ?? self.tables.count - 1])
    }

    mutating func forget(_ table: TableID) { self.tables.removeAll { $0.id == table } }

    /// Partitions asked what had been decided about these.
    mutating func recovered(_ ids: [TransactionID], _ table: TableID) {
        if self.recovered.count > Self.recoveredMax { self.recovered = [] }
        for id in ids where self.recovered.insert(id).inserted {
            self.count(table) { $0.recovered += 1 }
        }
    }

    /// Counts what a client is told of a transaction; `tables` are those of its parts.
    mutating func count(_ answer: Answer, of tables: [String], isWrite: Bool, _ catalog: Catalog) {
        var reasons: [CancellationReason]?
        switch answer {
        case .success: guard isWrite else { return }
        case .failure(let error) where error.kind == .transactionCancelled: reasons = error.reasons
        default: return
        }
        var seen: [String] = []
        for (position, name) in tables.enumerated() {
            guard let table = catalog.table(named: name)?.id else { continue }
            let isFirst = !seen.contains(name)
            if isFirst { seen.append(name) }
            let isConflict = reasons.map {
                $0.indices ~= position && $0[position].code == .transactionConflict
            }
            self.count(table) {
                if isFirst, reasons == nil { $0.committed += 1 }
                if isFirst, reasons != nil { $0.cancelled += 1 }
                if isConflict == true { $0.conflicts += 1 }
            }
        }
    }
}
