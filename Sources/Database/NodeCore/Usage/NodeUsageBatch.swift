import Catalog
import DataModel
import DynamoAPI
public import GlobalReplication
import Placement
import Primitives

/// A node's usage between two collections.
public struct NodeUsageBatch: Sendable {
    public let cells: [UsageCounters]
    public internal(set) var rankings: [HotKeyRanking] = []
    /// The lags of global indexes, each named `TABLE/INDEX`.
    public internal(set) var indexLags: [(name: String, lags: Histogram)] = []
    /// Whether earlier usage was dropped because it was not collected.
    public let hasGap: Bool

    public var isEmpty: Bool {
        self.cells.isEmpty && self.rankings.isEmpty && self.indexLags.isEmpty && !self.hasGap
    }
}

/// The hottest keys of a table or global index, formatted for display.
public struct HotKeyRanking: Sendable {
    /// A Contributor Insights rule; accesses are weighed in half units, and throttles count one
    /// each.
    public enum ContributorInsightsRule: String, Sendable {
        case accessedKeys = "PKC"
        case accessedItems = "SKC"
        case throttledKeys = "PKT"
        case throttledItems = "SKT"
    }

    public struct Key: Sendable {
        public let text: String
        /// The one-based position of the key's partition in its table.
        public let ordinal: Int?
        public let counter: HeavyHitterSketch.Counter
    }

    /// The number of keys reported; formatting one costs a tenth of a request.
    static let length = 16
    static let lengthWithInsights = 100

    public let table: String
    public let index: String?
    public let rule: ContributorInsightsRule
    /// The Contributor Insights rule that was active while the keys were counted, if any.
    public let insightRule: String?
    public let keys: [Key]
    public let ranking: HeavyHitterSketch.Ranking

    init?(
        _ ranking: HeavyHitterSketch.Ranking,
        _ rule: ContributorInsightsRule,
        among names: [String],
        _ catalog: Catalog
    ) {
        guard let (table, index) = catalog.findTableAndIndex(for: ranking.table) else { return nil }
        let notation = KeyTextCodec(table.schema, index: index?.definition)
        let isOfItems = rule == .accessedItems || rule == .throttledItems
        self.table = table.name
        self.index = index?.name
        self.rule = rule
        self.insightRule = names.first { $0.split(separator: "-")[1] == rule.rawValue }
        self.ranking = ranking
        self.keys = ranking.counters.map { counter in
            let key = counter.key
            let partition = catalog.map.partition(of: ranking.table, holding: key.bytes)
            return Key(
                text: isOfItems
                    ? notation.formatKey(key.bytes) : notation.formatPartitionKey(of: key),
                ordinal: partition.flatMap { catalog.partitionNumber(of: $0.id) },
                counter: counter
            )
        }
    }
}

extension Catalog {
    /// Returns the table, possibly sealed, with this ID, or the index and its table.
    func findTableAndIndex(for id: TableID) -> (table: TableRecord, index: IndexRecord?)? {
        if let (table, index) = self.findGlobalIndex(id) { return (table, index) }
        return self.liveOrDeletedTable(id).map { ($0, nil) }
    }

    /// Returns a partition's number as `atoll partitions` shows it.
    func partitionNumber(of partition: PartitionID) -> Int? {
        self.map.servingPartitionIndex(of: partition).map { $0 + 1 }
    }
}
