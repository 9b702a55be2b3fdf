public import History

/// The regions, nodes and tables to which a ``TrafficWindow`` refers.
public struct ClusterSetting: Sendable {
    /// A region that holds a table, and to which the table's other replicas owe their writes.
    public struct Replica: Equatable, Sendable {
        public var region: RegionRank
        public var since: HistoryTime
        /// An older replica of the same global table; nil for the oldest, and for a regional table.
        public var origin: RegionRank?

        public init(region: RegionRank, since: HistoryTime, origin: RegionRank?) {
            self.region = region
            self.since = since
            self.origin = origin
        }
    }

    public struct Table: Equatable, Sendable {
        public var name: String
        /// The hash by which a ``ReplicaTrace`` identifies the table.
        public var hash: UInt64
        /// The replicas that are neither joining nor leaving, the oldest first; never empty.
        public var replicas: [Replica]
        /// Whether the table uses multi-Region strong consistency.
        public var isStrong = false

        public init(name: String, hash: UInt64, replicas: [Replica]) {
            precondition(!replicas.isEmpty, "a table has a replica")
            self.name = name
            self.hash = hash
            self.replicas = replicas
        }
    }

    /// The names of the regions by rank, all different.
    public var regions: [String]
    /// The names of the nodes by index.
    public var nodes: [String]
    /// The tables that exist now; a write to a deleted table is neither unreplicated nor lost.
    public var tables: [Table]
    /// The regions that have left the cluster.
    public var formerRegions: [String] = []
    /// The reason why the window may lack versions, which makes the metrics of data unknown.
    public var traceGap: String?

    public init(regions: [String], nodes: [String], tables: [Table]) {
        precondition(Set(regions).count == regions.count, "regions have different names")
        self.regions = regions
        self.nodes = nodes
        self.tables = tables
    }
}

/// The facts about an outage that its ``TrafficWindow`` lacks.
public struct OutageSetting: Sendable {
    public var cluster: ClusterSetting
    /// The faults and crashes in the order of their starts; never empty.
    public var causes: [Outage]
    /// The requests of `atoll load` as its clients counted them, in the order of their starts.
    public var generated: [ClientAttempt] = []
    /// Whether the generated clients reach their regions through a global endpoint.
    public var usesGlobalEndpoint = false
    /// The last heal of the previous outage, to which earlier traffic belongs.
    public var calmSince: HistoryTime = 0
    /// The age of the oldest change that nodes had yet to replicate at the start.
    public var backlogAge: HistoryTime = 0

    public init(_ cluster: ClusterSetting, causes: [Outage]) {
        precondition(!causes.isEmpty, "an outage has a cause")
        self.cluster = cluster
        self.causes = causes
    }

    var start: HistoryTime { self.causes[0].from }

    /// The end of the last cause; nil while one is active.
    var healedAt: HistoryTime? {
        self.causes.contains { $0.until == nil } ? nil : self.causes.compactMap(\.until).max()
    }
}
