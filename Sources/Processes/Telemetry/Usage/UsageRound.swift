public import ControlAPI

/// What the nodes have counted since the round before.
public struct UsageRound {
    public struct Ranking: Hashable {
        public var subject: UsageSubject
        public var rule: HotKeys.Rule
        /// The rule of Contributor Insights that was in force while they were counted.
        var insightRule: String?

        public init(subject: UsageSubject, rule: HotKeys.Rule, insightRule: String? = nil) {
            (self.subject, self.rule, self.insightRule) = (subject, rule, insightRule)
        }
    }

    /// On the wall clock, in nanoseconds.
    public var at: UInt64
    /// Since the round before.
    public var span: UInt64
    /// Only of those that had something.
    public private(set) var counts: [UsageSubject: UsageCounts] = [:]
    /// By region.
    public private(set) var userErrors: [String: UInt64] = [:]
    /// Told every ten seconds, and whenever somebody asks.
    public private(set) var keys: [Ranking: HotKeys] = [:]
    /// How far the indexes are that are being added, in millionths.
    public private(set) var backfills: [UsageSubject: UInt64] = [:]
    /// Nodes that run and did not answer, and tell later; or whose binary does not count.
    public var silent: [String] = []
    /// Nodes that have counted something which they will never tell.
    public var lost: [String] = []
    /// Regions of which some node has answered.
    public var heard: Set<String> = []
    /// Regions that have silent nodes, or have lost something.
    public var incomplete: Set<String> = []
    /// Regions whose tables or indexes may have changed.
    public var changed: Set<String> = []

    init(at: UInt64, span: UInt64) {
        self.at = at
        self.span = span
    }

    /// Adds what a node has counted between two questions.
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
