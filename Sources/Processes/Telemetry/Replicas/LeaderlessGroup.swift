import CommandKit
public import ControlAPI

/// A partition, or a region's catalog, that has no responding leader.
public struct LeaderlessGroup: Equatable, Sendable {
    public var region: String
    /// Zero for the catalog.
    public var id: UInt64
    public var name: String
    /// The nodes that should hold its replicas.
    public var members: [String]
    /// A lower bound on the time without a leader, if known.
    public var silentMilliseconds: UInt64?
    /// Whether its replicas follow a leader that does not respond to the supervisor.
    public var isFollowed = false
    /// Whether too many replicas were lost with their disks for any election to succeed.
    public var isLost = false
    /// The last known voters whose disks were lost.
    public var lostDisks: [String] = []

    public init(region: String, id: UInt64, name: String, members: [String]) {
        self.region = region
        self.id = id
        self.name = name
        self.members = members
    }

    /// Longer than an election takes.
    private static let electionMilliseconds: UInt64 = 1_000

    /// Whether to report the group; false during an election, or if only the supervisor cannot
    /// reach its leader.
    var isReportable: Bool {
        if self.isLost { return true }
        return !self.isFollowed && (self.silentMilliseconds ?? .max) >= Self.electionMilliseconds
    }
}

extension [LeaderlessGroup] {
    /// The regions that have had no leader of their catalog for longer than an election takes.
    public var regionsWithoutCatalog: Set<String> {
        Set(self.filter { $0.id == 0 && $0.isReportable }.map(\.region))
    }
}

/// The groups of one region that lack a leader for the same reason, summarized for display.
public struct LeaderlessGroupSummary: Equatable, Sendable {
    public var region: String
    public var names: [String]
    public var silentMilliseconds: UInt64?
    public var isLost: Bool
    public var lostDisks: [String]

    private static let namedMax = 8

    /// Combines the reportable groups by region and cause.
    public static func summarize(_ groups: [LeaderlessGroup]) -> [LeaderlessGroupSummary] {
        var summaries: [LeaderlessGroupSummary] = []
        for group in groups where group.isReportable {
            let index = summaries.firstIndex {
                $0.region == group.region && $0.isLost == group.isLost
            }
            guard let index else {
                summaries.append(LeaderlessGroupSummary(group))
                continue
            }
            summaries[index].names.append(group.name)
            summaries[index].lostDisks = Set(summaries[index].lostDisks + group.lostDisks).sorted()
            if let silence = group.silentMilliseconds {
                summaries[index].silentMilliseconds = min(
                    silence,
                    summaries[index].silentMilliseconds ?? .max
                )
            }
        }
        return summaries
    }

    private init(_ group: LeaderlessGroup) {
        self.region = group.region
        self.names = [group.name]
        self.silentMilliseconds = group.silentMilliseconds
        self.isLost = group.isLost
        self.lostDisks = group.lostDisks
    }

    /// `us-east-1: music 2 and music 4 have had no leader for at least 12.0 s`.
    public var text: String {
        let isOne = self.names.count == 1
        let start = "\(self.region): \(NameListFormatter.format(self.names, max: Self.namedMax)) "
        guard self.isLost else {
            let time = self.silentMilliseconds.map {
                " for at least \(DisplayFormat.duration($0 * 1_000_000))"
            }
            return start + (isOne ? "has" : "have")
                + (time.map { " had no leader\($0)" } ?? " no reachable leader")
        }
        let disks =
            (self.lostDisks.count == 1 ? "disk of " : "disks of ")
            + NameListFormatter.format(self.lostDisks, max: Self.namedMax)
            + (self.lostDisks.count == 1 ? " was" : " were")
        // Only the catalog knew which tables there were.
        let lost =
            self.names == ["the catalog"]
            ? "\(self.region): the catalog and all tables with it are"
            : start + (isOne ? "is" : "are")
        // The list may omit disks that were lost earlier and had not been rebuilt.
        return lost
            + " permanently lost in this region: no majority of in-sync replicas is left since "
            + "the \(disks) lost"
    }

    /// The lost indexes, such as `music/by-year`; empty if anything else in the region is lost too.
    private var lostIndexes: [String] {
        let homes = Set(self.names.map { String($0.prefix { $0 != " " }) })
        // Table names cannot contain a slash.
        return homes.allSatisfy { $0.contains("/") } ? homes.sorted() : []
    }

    /// Explains how to recover from the loss, given the commands that reset the region.
    public func recoveryHint(_ resetCommands: String) -> String {
        guard let first = self.lostIndexes.first else {
            return "reset the region, then add its global table replicas again from another "
                + "region: \(resetCommands)"
        }
        let parts = first.split(separator: "/")
        let target = "--region \(self.region) --table-name \(parts[0])"
        let others = self.lostIndexes.dropFirst()
        return "the base tables still have all the data: delete each lost index and create it "
            + "again. Show its definition: aws dynamodb describe-table \(target); delete it: "
            + "aws dynamodb update-table \(target) --global-secondary-index-updates "
            + "'Delete={IndexName=\(parts[1])}'"
            + (others.isEmpty
                ? ""
                : "; repeat for \(NameListFormatter.format(Array(others), max: Self.namedMax))")
    }

    public func status(resetCommands: String) -> LeaderlessPartitions {
        LeaderlessPartitions {
            ($0.region, $0.count) = (self.region, self.names.count)
            ($0.partitions, $0.forMs) = (Array(self.names.prefix(1_000)), self.silentMilliseconds)
            ($0.lost, $0.lostDisks) = (self.isLost, self.lostDisks)
            ($0.text, $0.hint) = (self.text, self.isLost ? self.recoveryHint(resetCommands) : nil)
        }
    }
}
