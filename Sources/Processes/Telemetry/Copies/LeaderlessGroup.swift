import CommandKit
public import ControlAPI

/// A partition, or a region's catalog, that nobody who answers leads.
public struct LeaderlessGroup: Equatable, Sendable {
    public var region: String
    /// Zero for the catalog.
    public var id: UInt64
    public var name: String
    /// The nodes that are to have copies of it.
    public var members: [String]
    /// For how long at least, if anybody knows.
    public var silentMilliseconds: UInt64?
    /// Its copies follow a leader, who does not answer here.
    public var isFollowed = false
    /// No leader can ever come: too many of its copies went with their disks.
    public var isLost = false
    /// Of those whose copies counted last.
    public var lostDisks: [String] = []

    public init(region: String, id: UInt64, name: String, members: [String]) {
        self.region = region
        self.id = id
        self.name = name
        self.members = members
    }

    /// Longer than an election takes.
    private static let electionMilliseconds: UInt64 = 1_000

    /// Nobody need be told of an election, nor of a leader that only this process does not hear.
    var isToBeTold: Bool {
        if self.isLost { return true }
        return !self.isFollowed && (self.silentMilliseconds ?? .max) >= Self.electionMilliseconds
    }
}

extension [LeaderlessGroup] {
    /// The regions that have had no leader of their catalog for longer than an election takes.
    public var regionsWithoutCatalog: Set<String> {
        Set(self.filter { $0.id == 0 && $0.isToBeTold }.map(\.region))
    }
}

/// Groups of one region that lack a leader for the same reason, as people are told of them.
public struct LeaderlessGroups: Equatable, Sendable {
    public var region: String
    public var names: [String]
    public var silentMilliseconds: UInt64?
    public var isLost: Bool
    public var lostDisks: [String]

    private static let namedMax = 8

    /// Those that are to be told, each with others of its kind.
    public static func told(of groups: [LeaderlessGroup]) -> [LeaderlessGroups] {
        var told: [LeaderlessGroups] = []
        for group in groups where group.isToBeTold {
            let place = told.firstIndex { $0.region == group.region && $0.isLost == group.isLost }
            guard let place else {
                told.append(LeaderlessGroups(group))
                continue
            }
            told[place].names.append(group.name)
            told[place].lostDisks = Set(told[place].lostDisks + group.lostDisks).sorted()
            if let silence = group.silentMilliseconds {
                told[place].silentMilliseconds = min(
                    silence,
                    told[place].silentMilliseconds ?? .max
                )
            }
        }
        return told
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
        let start = "\(self.region): \(NameList.text(self.names, max: Self.namedMax)) "
        guard self.isLost else {
            let time = self.silentMilliseconds.map {
                " for at least \(Figures.duration($0 * 1_000_000))"
            }
            return start + (isOne ? "has" : "have")
                + (time.map { " had no leader\($0)" } ?? " no reachable leader")
        }
        let disks =
            (self.lostDisks.count == 1 ? "disk of " : "disks of ")
            + NameList.text(self.lostDisks, max: Self.namedMax)
            + (self.lostDisks.count == 1 ? " was" : " were")
        // Only the catalog knew which tables there were.
        let lost =
            self.names == ["the catalog"]
            ? "\(self.region): the catalog and all tables with it are"
            : start + (isOne ? "is" : "are")
        // Some may have been lost before, and not been refilled yet: they are not always known.
        return lost
            + " permanently lost in this region: no majority of in-sync replicas is left since "
            + "the \(disks) lost"
    }

    /// Set when nothing else is lost in the region: `music/by-year`.
    private var indexesAlone: [String] {
        let homes = Set(self.names.map { String($0.prefix { $0 != " " }) })
        // No table has a stroke in its name.
        return homes.allSatisfy { $0.contains("/") } ? homes.sorted() : []
    }

    /// What can be done about a loss; `renewal` are the commands that begin the region anew.
    public func wayOut(_ renewal: String) -> String {
        guard let first = self.indexesAlone.first else {
            return "reset the region, then add its global table replicas again from another "
                + "region: \(renewal)"
        }
        let parts = first.split(separator: "/")
        let target = "--region \(self.region) --table-name \(parts[0])"
        let others = self.indexesAlone.dropFirst()
        return "the base tables still have all the data: delete each lost index and create it "
            + "again. Show its definition: aws dynamodb describe-table \(target); delete it: "
            + "aws dynamodb update-table \(target) --global-secondary-index-updates "
            + "'Delete={IndexName=\(parts[1])}'"
            + (others.isEmpty
                ? "" : "; repeat for \(NameList.text(Array(others), max: Self.namedMax))")
    }

    public func status(renewal: String) -> LeaderlessStatus {
        LeaderlessStatus {
            ($0.region, $0.count) = (self.region, self.names.count)
            ($0.partitions, $0.forMs) = (Array(self.names.prefix(1_000)), self.silentMilliseconds)
            ($0.lost, $0.lostDisks) = (self.isLost, self.lostDisks)
            ($0.text, $0.hint) = (self.text, self.isLost ? self.wayOut(renewal) : nil)
        }
    }
}
