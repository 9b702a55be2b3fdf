import Catalog
import DynamoAPI
import GlobalReplication
public import Primitives
public import RaftGroups

/// What one node knows of transactions, for operators.
public struct TransactionReport: Sendable {
    public struct Table: Sendable {
        public var name: String
        public var committed: UInt64
        public var cancelled: UInt64
        public var conflicts: UInt64
        public var recovered: UInt64
    }

    /// Items that transactions hold in a partition led here, though nobody seems to coordinate them
    /// any more: their home partition has not said yet what becomes of them.
    public struct Held: Equatable, Sendable {
        /// Groups as people call them.
        public var partition: String
        public var waitsFor: String
        public var items: Int
        /// How long the longest has waited, if the clock has not begun anew since.
        public var age: Nanoseconds?
    }

    public var tables: [Table]
    public var held: [Held]
    /// Other regions' transactions; no node sees all of one.
    public var arrivals: TransactionArrivals
    /// Of transactions that are younger all items came in one by one, and none was forgotten here.
    public var completeSince: UInt64

    init(
        _ counts: TransactionCounts,
        _ arrivals: TransactionArrivals,
        _ held: [Held],
        _ catalog: Catalog
    ) {
        self.tables = counts.tables.compactMap { counts in
            catalog.table(counts.id).map {
                Table(
                    name: $0.name,
                    committed: counts.committed,
                    cancelled: counts.cancelled,
                    conflicts: counts.conflicts,
                    recovered: counts.recovered
                )
            }
        }
        self.held = held
        self.arrivals = arrivals
        // When a table's replica here last changed: what was there before came as one copy.
        let joined = catalog.tables.compactMap { table in
            table.isGlobal ? table.global?.stamp(of: .replica(catalog.region)).time : nil
        }
        self.completeSince = max(arrivals.forgottenUntil, joined.max() ?? 0)
    }
}
