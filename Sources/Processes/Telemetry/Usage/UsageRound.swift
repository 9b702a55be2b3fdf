public import ControlAPI

/// The usage that the nodes have counted since the previous collection.
public struct UsageRound {
    public struct Ranking: Hashable {
        public var subject: UsageSubject
        public var rule: HotKeys.Rule
        /// The Contributor Insights rule that was active while the keys were counted.
        var insightRule: String?

        public init(subject: UsageSubject, rule: HotKeys.Rule, insightRule: String? = nil) {
            (self.subject, self.rule, self.insightRule) = (subject, rule, insightRule)
        }
    }

    /// The wall-clock time of the collection, in nanoseconds.
    public var at: UInt64
    /// The time since the previous collection.
    public var span: UInt64
    /// The counts of the tables and indexes that had any activity.
    public private(set) var counts: [UsageSubject: UsageCounts] = [:]
    /// The number of user errors, by region.
    public private(set) var userErrors: [String: UInt64] = [:]
    /// The hot keys, which are collected every ten seconds and on demand.
    public private(set) var keys: [Ranking: HotKeys] = [:]
    /// The backfill progress of new indexes, in millionths.
    public private(set) var backfills: [UsageSubject: UInt64] = [:]
    /// Running nodes that did not respond and will report later, or whose binary has no counters.
    public var silent: [String] = []
    /// Nodes that lost counts before reporting them.
    public var lost: [String] = []
    /// Regions in which at least one node responded.
    public var respondingRegions: Set<String> = []
    /// Regions that have unresponsive nodes or lost counts.
    public var incomplete: Set<String> = []
    /// Regions whose tables or indexes may have changed.
    public var changed: Set<String> = []

    init(at: UInt64, span: UInt64) {
        self.at = at
        self.span = span
    }

    /// Adds the counts of one node between two polls.
    public mutating func add(page: NodeAPI.Usage.Page, of region: String) {
        if page.userErrors > 0 { self.userErrors[region, default: 0] &+= page.userErrors }
        for cell in page.cells {
            let subject = UsageSubject(region: region, table: cell.table, index: cell.index)
            self.counts[subject, default: UsageCounts()].add(cell: cell)
        }
        for row in page.requests {
            self.add(requests: row, of: UsageSubject(region: region, table: row.table))
        }
        for list in page.rankings {
            guard let rule = HotKeys.Rule(rawValue: list.rule) else { continue }
            let subject = UsageSubject(region: region, table: list.table, index: list.index)
            let ranking = Ranking(subject: subject, rule: rule, insightRule: list.insightRule)
            self.keys[ranking, default: HotKeys()].merge(HotKeys(list, rule))
        }
    }

    public mutating func add(requests row: NodeAPI.Usage.Requests, of table: UsageSubject) {
        self.counts[table, default: UsageCounts()].add(requests: row)
    }

    public mutating func add(backfills: [NodeAPI.Usage.Backfill], of region: String) {
        for share in backfills {
            let subject = UsageSubject(region: region, table: share.table, index: share.index)
            self.backfills[subject, default: 0] &+= share.millionths
        }
    }
}
