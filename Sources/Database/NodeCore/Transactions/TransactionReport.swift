import Catalog
import DynamoAPI
import GlobalReplication
public import Primitives
public import RaftGroups

/// One node's transaction statistics, for operators.
public struct TransactionReport: Sendable {
    public struct Table: Sendable {
        public var id: TableID
        public var name: String
        public var committed: UInt64
        public var cancelled: UInt64
        public var conflicts: UInt64
        public var recovered: UInt64
    }

    /// Abandoned write intents in a locally led partition that await their home partition's
    /// decision.
    public struct StuckIntents: Equatable, Sendable {
        /// The display name of the partition that holds the intents.
        public var partition: String
        public var waitsFor: String
        public var items: Int
        /// The age of the oldest intent, or nil if the monotonic clock has restarted since.
        public var age: Nanoseconds?
    }

    public var tables: [Table]
    public var stuckIntents: [StuckIntents]
    /// Other regions' transactions; no node sees all of one.
    public var arrivals: RemoteTransactionTracker
    /// The time after which `arrivals` is complete, with nothing backfilled or evicted.
    public var completeSince: UInt64

    init(
        _ counts: TransactionCounts,
        _ arrivals: RemoteTransactionTracker,
        _ stuckIntents: [StuckIntents],
        _ catalog: Catalog
    ) {
        self.tables = Self.listTables(of: counts, in: catalog)
        self.stuckIntents = stuckIntents
        self.arrivals = arrivals
        // Items written before the replica's last change may have arrived in a backfill.
        let joined = catalog.tables.compactMap { table in
            table.isGlobal
                ? table.global?.lastChangeTimestamp(of: .replica(catalog.region)).time : nil
        }
        self.completeSince = max(arrivals.evictedUntil, joined.max() ?? 0)
    }

    static func listTables(of counts: TransactionCounts, in catalog: Catalog) -> [Table] {
        counts.tables.compactMap { counts in
            catalog.table(counts.id).map {
                Table(
                    id: $0.id,
                    name: $0.name,
                    committed: counts.committed,
                    cancelled: counts.cancelled,
                    conflicts: counts.conflicts,
                    recovered: counts.recovered
                )
            }
        }
    }
}
