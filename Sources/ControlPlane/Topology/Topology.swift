public import DNSFailover
public import Placement
public import Primitives

/// The failure that an acknowledged write survives: a process crash or a power loss.
public enum Durability: String, CaseIterable, Sendable {
    /// Survives `kill -9`: writes are acknowledged from the page cache, and synced later.
    case process
    /// Survives a power cut: one sync for all writes of a loop turn, before they are acknowledged.
    case disk
}

/// The kind of timestamp that last-writer-wins compares between regions.
public enum ConflictTimestampKind: String, CaseIterable, Sendable {
    /// Hybrid logical clocks: a write that follows another one causally always wins over it.
    case hybrid
    /// Raw wall clocks, so that skew can be shown to lose newer writes.
    case wall
}

/// The region that deletes an expired item of a global table.
public enum ExpiringRegion: String, CaseIterable, Sendable {
    case lastWriter = "last-writer"
    /// Any replica, which is all that DynamoDB documents.
    case any
}

/// The replica that serves an eventually consistent read.
public enum EventualReadPolicy: String, CaseIterable, Sendable {
    /// Any replica, however far behind it is, which is all that DynamoDB guarantees.
    case any
    /// The leader's, as for strongly consistent reads: a client sees its own writes.
    case leader
}

/// How a node's wall clock differs from the machine's.
public struct ClockSettings: Hashable, Sendable {
    /// Added to the machine's clock.
    public var offsetNanoseconds: Int64
    /// Microseconds gained in each second.
    public var driftPPM: Int32

    public init(offsetNanoseconds: Int64 = 0, driftPPM: Int32 = 0) {
        self.offsetNanoseconds = offsetNanoseconds
        self.driftPPM = driftPPM
    }

    public static let exact = ClockSettings()
}

/// A validated cluster description: regions, nodes, network, clocks and ports.
///
/// Region ranks and node ids are positions in the file, until ``withMembership(_:)`` replaces them
/// with those of the cluster's membership.
public struct Topology: Equatable, Sendable {
    /// One region: nodes that replicate among themselves, reached at one endpoint.
    public struct Region: Equatable, Sendable {
        public var id: RegionID
        public var name: String
        public var zones: [String]
        public var nodes: [NodeID]
        /// The gateway's port for this region alone.
        public var port: UInt16
        /// The default clock settings of the region's nodes.
        var clock: ClockSettings
        /// The zones for nodes that are added without an explicit zone.
        var possibleZones: [String]
        /// Nil when it has no DAX cluster.
        public var dax: DaxSettings?

        /// Whether the region was removed, and only reserves its rank.
        public var isGone: Bool { self.port == 0 }
    }

    /// One replica node process.
    public struct Node: Equatable, Sendable {
        public var id: NodeID
        /// `us-east-1-a`; the second node of a zone is `us-east-1-a2`.
        public var name: String
        public var region: RegionID
        public var zone: String
        /// The port for DynamoDB requests.
        public var clientPort: UInt16
        /// Where other nodes connect.
        public var peerPort: UInt16
        public var clock: ClockSettings
        /// A name or an IPv4 address; nil where the cluster runs on one machine.
        public var host: String?
        /// The port of the node's agent, if it has a host.
        public var agentPort: UInt16

        /// Whether the node was removed, and only reserves its id.
        public var isGone: Bool { self.peerPort == 0 }
    }

    public internal(set) var name: String
    /// The file that it was read from.
    public internal(set) var path: String
    /// The regions, indexed by rank.
    public internal(set) var regions: [Region]
    /// The nodes, indexed by id.
    public internal(set) var nodes: [Node]
    /// The most replicas that a partition has in one region.
    public internal(set) var replicationFactor: Int
    /// The file's partition count; nil if ``partitionsPerNewTable`` follows the nodes.
    var fixedPartitionCount: Int?
    /// The durability of a cluster that keeps its data.
    public internal(set) var durability: Durability
    /// The durability of a temporary or simulated cluster, which has another default.
    public internal(set) var temporaryDurability: Durability
    public internal(set) var timestamps: ConflictTimestampKind
    /// The region for requests whose signature names none.
    public internal(set) var defaultRegion: RegionID
    public internal(set) var gatewayPort: UInt16
    public internal(set) var controlPort: UInt16
    /// The ports of the global endpoint's proxy and name server, even if it is off.
    public internal(set) var globalPort: UInt16
    public internal(set) var dnsPort: UInt16
    var basePorts: BasePorts
    /// One-way delay between two zones of a region.
    public internal(set) var zoneLatency: Nanoseconds
    /// Directed, by ranks: row `from`, column `to`.
    var regionLinks: [[LinkSettings]]
    public internal(set) var tables = ClusterTableSettings()
    /// How long changes wait before they are sent to other regions.
    public internal(set) var replication = ReplicationDelay.awsTail
    /// Nil when it has no global endpoint.
    public internal(set) var routing: RoutingSettings?
    public internal(set) var security = SecuritySettings()
    /// Whether the default region also serves the AWS regions that the cluster lacks.
    public internal(set) var servesAnyRegion = false

    // MARK: Lookup

    public func node(_ id: NodeID) -> Node { self.nodes[Int(id.index)] }
    public func region(_ id: RegionID) -> Region { self.regions[Int(id.rank)] }

    /// The regions that have not been removed.
    public var presentRegions: [Region] { self.regions.filter { !$0.isGone } }
    public var presentRanks: [Int] { self.presentRegions.map { Int($0.id.rank) } }
    public var presentNodes: [Node] { self.nodes.filter { !$0.isGone } }

    public func node(named name: String) -> Node? {
        self.nodes.first { $0.name == name && !$0.isGone }
    }

    public func region(named name: String) -> Region? {
        self.regions.first { $0.name == name && !$0.isGone }
    }

    /// The nodes that a word on a command line means: a node, a region, a zone (`us-east-1a` or
    /// `us-east-1/a`), or `all`.
    ///
    /// - Returns: nil when the word means nothing here.
    public func nodes(matching word: String) -> [NodeID]? {
        if word == "all" { return self.presentNodes.map(\.id) }
        if let region = self.region(named: word) { return region.nodes }
        if let node = self.node(named: word) { return [node.id] }
        let found = self.presentNodes.filter { node in
            let region = self.region(node.region).name
            return word == region + node.zone || word == region + "/" + node.zone
        }
        return found.isEmpty ? nil : found.map(\.id)
    }

    /// Every word that ``nodes(matching:)`` knows, for messages and completion.
    public var selectorNames: [String] {
        let zones = self.regions.flatMap { region in region.zones.map { region.name + $0 } }
        return self.presentRegions.map(\.name) + self.presentNodes.map(\.name) + zones + ["all"]
    }

    // MARK: Network

    /// Returns the settings of the directed link between two nodes, without faults.
    public func linkSettings(from source: NodeID, to target: NodeID) -> LinkSettings {
        let (source, target) = (self.node(source), self.node(target))
        guard source.region == target.region else {
            return self.linkSettings(from: source.region, to: target.region)
        }
        return source.zone == target.zone ? .instant : LinkSettings(latency: self.zoneLatency)
    }

    /// Returns the settings of the directed link between two regions; instant within one.
    public func linkSettings(from source: RegionID, to target: RegionID) -> LinkSettings {
        self.regionLinks[Int(source.rank)][Int(target.rank)]
    }

    /// The round trip that the file asks for between two regions, without jitter.
    public func roundTripTime(from source: RegionID, to target: RegionID) -> Nanoseconds {
        self.linkSettings(from: source, to: target).latency
            + self.linkSettings(from: target, to: source).latency
    }

    // MARK: Placement

    /// The hash ring of a region with all its nodes.
    public func hashRing(of region: RegionID) -> HashRing {
        HashRing(self.ringMembers(of: region))
    }

    func ringMembers(of region: RegionID) -> [RingMember] {
        self.region(region).nodes.map { id in
            let node = self.node(id)
            return RingMember(node: id, name: node.name, zone: node.zone)
        }
    }

    /// The nodes of a region, each with its part of the ring in millionths.
    public func hashRingShares(in region: Region) -> [(node: Node, share: UInt32)] {
        self.hashRing(of: region.id).ownershipShares().map { (self.node($0), $1) }
    }
}

/// A topology's table settings.
public struct ClusterTableSettings: Equatable, Sendable {
    /// Whether table changes respond when complete, and reads observe their region's writes.
    public internal(set) var isImmediate = false
    /// How long tables and indexes stay in transitional states.
    public internal(set) var controlPlaneDelay: Nanoseconds = 0
    /// The factor by which long timeouts are accelerated.
    public internal(set) var time = TimeScale.real
    /// The long timeouts that the file sets explicitly, which are not scaled.
    var timeoutOverrides: [TimeScaledTimeout: Nanoseconds] = [:]
    /// The size limit of an item collection in tables with local indexes.
    public internal(set) var collectionBytesMax: UInt64 = 10 << 30
    public internal(set) var eventualReads: EventualReadPolicy = .any
    public internal(set) var expiringRegion = ExpiringRegion.lastWriter
    /// The storage limit for all streams of a node, in bytes.
    public internal(set) var streamBytesMax: UInt64 = 256 << 20
    /// The port of the local Kinesis to which tables stream changes.
    public internal(set) var kinesisPort: UInt16?
    /// The local SQS that receives the records of discarded batches.
    public internal(set) var sqsPort: UInt16?
    /// The local SNS that receives the records of discarded batches.
    public internal(set) var snsPort: UInt16?
    /// The most simultaneous invocations of a function, by its name or address as written.
    public internal(set) var reservedConcurrency: [String: Int] = [:]
    /// The storage limit for one table's point-in-time recovery data in a region, in bytes.
    public internal(set) var backupLimit: UInt64 = 4 << 30
    /// The port of a local S3; without one, buckets are folders.
    public internal(set) var s3Port: UInt16?
    /// The minimum period of an incremental export.
    public internal(set) var exportPeriod: Nanoseconds = .seconds(900)
    public internal(set) var splits = PartitionSplitLimits()
    /// The fraction of DynamoDB's limits at which requests are throttled; nil disables throttling.
    public internal(set) var capacity: CapacityScaleFactor? = .real

    /// The interval between a partition's TTL sweeps, by default at most a minute.
    public var expiryPeriod: Nanoseconds {
        self.timeoutOverrides[.expiry] ?? min(self.time.scaledDuration(of: .expiry), .seconds(60))
    }

    /// The age at which a stream's shard rolls over.
    public var shardAge: Nanoseconds {
        self.timeoutOverrides[.shardAge] ?? self.time.scaledDuration(of: .shardAge)
    }

    /// How long a shard is retained after it rolls over.
    public var streamRetention: Nanoseconds {
        self.timeoutOverrides[.streamRetention] ?? self.time.scaledDuration(of: .streamRetention)
    }
}

extension Topology {
    /// Returns this topology with another time scale; nil keeps the current one.
    public func withTimeScale(_ time: TimeScale?) -> Topology {
        var topology = self
        topology.tables.time = time ?? self.tables.time
        return topology
    }
}
