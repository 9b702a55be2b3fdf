import CommandKit
public import JSON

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
    public mutating func add(page: JSONValue, of region: String) {
        if page.count("userErrors") > 0 {
            self.userErrors[region, default: 0] &+= page.count("userErrors")
        }
        for cell in page.list("cells") {
            guard let subject = UsageSubject(cell, in: region) else { continue }
            self.counts[subject, default: UsageCounts()].add(cell: cell)
        }
        for row in page.list("requests") {
            guard let subject = UsageSubject(row, in: region) else { continue }
            self.add(requests: row, of: subject)
        }
        for list in page.list("rankings") {
            guard let subject = UsageSubject(list, in: region),
                let rule = list["rule"]?.string.flatMap(HotKeys.Rule.init)
            else { continue }
            let name = list["insightRule"]?.string
            let ranking = Ranking(subject: subject, rule: rule, insightRule: name)
            self.keys[ranking, default: HotKeys()].merge(HotKeys(list, rule))
        }
    }

    public mutating func add(requests row: JSONValue, of table: UsageSubject) {
        self.counts[table, default: UsageCounts()].add(requests: row)
    }

    public mutating func add(backfills: [JSONValue], of region: String) {
        for share in backfills {
            guard let subject = UsageSubject(share, in: region) else { continue }
            self.backfills[subject, default: 0] &+= share.count("millionths")
        }
    }
}
