import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import Placement
import Primitives

/// What a node has counted between two questions.
public struct UsagePage: Sendable {
    public let cells: [UsageCell]
    public internal(set) var rankings: [KeyRanking] = []
    /// Something was dropped before it, as nobody asked.
    public let hasGap: Bool

    public var isEmpty: Bool { self.cells.isEmpty && self.rankings.isEmpty && !self.hasGap }
}

/// The hottest keys of a table or a global index, as people write them.
public struct KeyRanking: Sendable {
    /// By the names of Contributor Insights; accesses weigh in half units, refusals one each.
    public enum Rule: String, Sendable {
        case accessedKeys = "PKC"
        case accessedItems = "SKC"
        case throttledKeys = "PKT"
        case throttledItems = "SKT"
    }

    public struct Key: Sendable {
        public let text: String
        /// Its partition's among those of the table, from one.
        public let place: Int?
        public let counter: FrequentKeys.Counter
    }

    /// So many keys are told; to write one out costs a tenth of a request.
    static let length = 16
    static let lengthWithInsights = 100

    public let table: String
    public let index: String?
    public let rule: Rule
    /// The name that Contributor Insights had for it while these were counted, if they were on.
    public let insightRule: String?
    public let keys: [Key]
    public let ranking: FrequentKeys.Ranking

    init?(_ ranking: FrequentKeys.Ranking, _ rule: Rule, among names: [String], _ catalog: Catalog)
    {
        guard let (table, index) = catalog.owner(of: ranking.table) else { return nil }
        let notation = KeyNotation(table.schema, index: index?.definition)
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
                text: isOfItems ? notation.text(of: key.bytes) : notation.partitionText(of: key),
                place: partition.flatMap { catalog.ordinal(of: $0.id) },
                counter: counter
            )
        }
    }
}

extension Catalog {
    /// The table of this id, also one that only its stream is left of, or the index and its table.
    func owner(of id: TableID) -> (table: TableRecord, index: IndexRecord?)? {
        if let (table, index) = self.index(id) { return (table, index) }
        return self.streamedTable(id).map { ($0, nil) }
    }

    /// As `atoll partitions` numbers it.
    func ordinal(of partition: PartitionID) -> Int? {
        self.map.place(of: partition).map { $0 + 1 }
    }
}
