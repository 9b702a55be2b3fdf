public import ControlAPI

/// The usage that the nodes have counted since the previous collection.
public struct UsagePollResult {
    public struct HotKeyRankingID: Hashable {
        public var subject: TableOrIndexID
        public var rule: HotKeys.RankingKind
        /// The Contributor Insights rule that was active while the keys were counted.
        var insightRule: String?

        public init(subject: TableOrIndexID, rule: HotKeys.RankingKind, insightRule: String? = nil)
        {
            (self.subject, self.rule, self.insightRule) = (subject, rule, insightRule)
        }
    }

    /// The wall-clock time of the collection, in nanoseconds.
    public var at: UInt64
    /// The time since the previous collection.
    public var span: UInt64
    /// The counts of the tables and indexes that had any activity.
    public private(set) var counts: [TableOrIndexID: UsageCounts] = [:]
    /// The number of user errors, by region.
    public private(set) var userErrors: [String: UInt64] = [:]
    /// The hot keys, which are collected every ten seconds and on demand.
    public private(set) var keys: [HotKeyRankingID: HotKeys] = [:]
    /// The backfill progress of new indexes, in millionths.
    public private(set) var backfills: [TableOrIndexID: UInt64] = [:]
    /// Running nodes that did not respond and will report later, or whose binary has no counters.
    public var unresponsiveNodes: [String] = []
    /// Nodes that lost counts before reporting them.
    public var nodesWithLostCounts: [String] = []
    /// Regions in which at least one node responded.
    public var respondingRegions: Set<String> = []
    /// Regions that have unresponsive nodes or lost counts.
    public var incompleteRegions: Set<String> = []
    /// Regions whose tables or indexes may have changed.
    public var changedRegions: Set<String> = []

    init(at: UInt64, span: UInt64) {
        self.at = at
        self.span = span
    }

    /// Adds the counts of one node between two polls.
    public mutating func add(page: NodeAPI.UsageMetrics.Page, of region: String) {
        if page.userErrors > 0 { self.userErrors[region, default: 0] &+= page.userErrors }
        for cell in page.cells {
            let subject = TableOrIndexID(region: region, table: cell.table, index: cell.index)
            self.counts[subject, default: UsageCounts()].add(partitionUsage: cell)
        }
        for row in page.requests {
            self.add(requests: row, of: TableOrIndexID(region: region, table: row.table))
        }
        for list in page.rankings {
            guard let rule = HotKeys.RankingKind(rawValue: list.rule) else { continue }
            let subject = TableOrIndexID(region: region, table: list.table, index: list.index)
            let ranking = HotKeyRankingID(
                subject: subject,
                rule: rule,
                insightRule: list.insightRule
            )
            self.keys[ranking, default: HotKeys()].merge(HotKeys(list, rule))
        }
    }

    public mutating func add(
        requests row: NodeAPI.UsageMetrics.OperationMetrics,
        of table: TableOrIndexID
    ) {
        self.counts[table, default: UsageCounts()].add(requests: row)
    }

    public mutating func add(backfills: [NodeAPI.UsageMetrics.BackfillProgress], of region: String)
    {
        for share in backfills {
            let subject = TableOrIndexID(region: region, table: share.table, index: share.index)
            self.backfills[subject, default: 0] &+= share.millionths
        }
    }
}
