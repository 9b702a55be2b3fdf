public import Placement
public import Primitives

/// The topology and settings of a simulated cluster, without faults.
public struct ClusterPlan: Equatable, Sendable {
    /// The failures that an acknowledged write survives.
    public enum Durability: String, Sendable, CaseIterable {
        /// The death of the process.
        case process
        /// The loss of power: every turn waits for its sync.
        case disk
    }

    /// How frames cross between two processes.
    public enum Transport: String, Sendable, CaseIterable {
        /// Passed by value: fast.
        case values
        /// Encoded, cut into reads of any size, and put together again.
        case bytes
    }

    public struct Region: Equatable, Sendable {
        public var name: String
        public var nodes: Int

        public init(name: String, nodes: Int) {
            self.name = name
            self.nodes = nodes
        }
    }

    public var name: String
    public var regions: [Region]
    /// The nodes that may be added later, numbered after those of all regions.
    public var spares: [SpareNode] = []
    public var replicationFactor = 3
    public var partitionsPerTable = 4
    /// Whether the nodes choose each table's ID so that it uses every node of its region.
    public var spreadsNewTables = false
    /// The points of each node on its region's ring.
    public var ringPoints: Int = PlacementLimits.tokensPerNode
    public var usesHybridClocks = true
    public var durability: Durability = .process
    public var transport: Transport = .values
    /// The links by source and destination rank, with a region's links between zones on the
    /// diagonal.
    public var links: [[LinkSettings]]
    /// Wall clocks at the start, by node.
    public var clocks: [ClockSetting]
    /// The resolution of wall clocks.
    public var clockResolution: Nanoseconds = 1
    /// The most that one turn of a node's loop takes; events that come meanwhile share the next.
    public var turnMax: Nanoseconds = 0
    /// The mean duration of a sync with ``Durability/disk``, which varies by up to half.
    public var syncTime: Nanoseconds = 0
    /// How long changes wait before they are sent to other regions.
    public var replicationDelay = ReplicationDelay.none
    /// Whether the nodes align their periodic ticks and let triggers sleep, as real nodes do.
    public var minimizesWakeUps = false
    /// Whether the nodes run in immediate mode.
    public var isImmediate = false
    /// The factor by which long timeouts are accelerated.
    public var time = TimeScale.real
    /// How long the machine had been running when the cluster was made.
    public var uptime: Nanoseconds = 0

    /// How a wall clock differs from true time.
    public struct ClockSetting: Equatable, Sendable {
        public var offset: Int64
        /// The drift in parts per million.
        public var drift: Int32

        public init(offset: Int64 = 0, drift: Int32 = 0) {
            self.offset = offset
            self.drift = drift
        }
    }

    /// Returns a node's clock under faults: the latest setting, plus all node and region offsets.
    public func clockSetting(of node: Int, under faults: [Fault]) -> ClockSetting {
        var setting = self.clocks[node]
        var steps: Int64 = 0
        for fault in faults {
            switch fault {
            case .clock(node, let own): setting = own
            case .clockStep(node, let difference): steps += difference
            case .regionClock(self.regionOfNode[node], let difference): steps += difference
            default: break
            }
        }
        setting.offset += steps
        return setting
    }

    /// Regions of equal size and equal links.
    public init(
        name: String,
        regions: [String],
        nodesPerRegion: Int,
        near: LinkSettings = LinkSettings(latency: .microseconds(250)),
        far: LinkSettings = LinkSettings(latency: .milliseconds(40))
    ) {
        self.name = name
        self.regions = regions.map { Region(name: $0, nodes: nodesPerRegion) }
        self.links = regions.indices.map { from in
            regions.indices.map { to in from == to ? near : far }
        }
        self.clocks = (0..<regions.count * nodesPerRegion).map { _ in ClockSetting() }
    }

    public var nodeCount: Int { self.regions.reduce(0) { $0 + $1.nodes } + self.spares.count }

    /// The region of every node, by node.
    public var regionOfNode: [Int] {
        self.regions.enumerated().flatMap { rank, region in
            [Int](repeating: rank, count: region.nodes)
        } + self.spares.map(\.region)
    }

    func nodes(in region: Int) -> [Int] {
        self.regionOfNode.enumerated().filter { $0.element == region }.map(\.offset)
    }

    mutating func removeBandwidthLimits() {
        for from in self.links.indices {
            for to in self.links.indices { self.links[from][to].bandwidth = nil }
        }
    }

    /// The node names, by node number.
    public var nodeNames: [String] { self.layout.members.map(\.name) }

    static let zones: [Character] = ["a", "b", "c"]

    /// The layout, with names as in topology files: `us-east-1-a`, then `us-east-1-a2` in that
    /// zone.
    public var layout: ClusterLayout {
        var members: [ClusterLayout.Member] = []
        for (rank, region) in self.regions.enumerated() {
            for position in 0..<region.nodes {
                let zone = Self.zones[position % Self.zones.count]
                let round = position / Self.zones.count
                members.append(
                    .init(
                        id: NodeID(UInt16(members.count)),
                        name: "\(region.name)-\(zone)" + (round > 0 ? "\(round + 1)" : ""),
                        region: RegionID(UInt8(rank)),
                        zone: String(zone)
                    )
                )
            }
        }
        for (position, spare) in self.spares.enumerated() {
            members.append(
                .init(
                    id: NodeID(UInt16(members.count)),
                    name: spare.name
                        ?? "\(self.regions[spare.region].name)-\(spare.zone)-new\(position + 1)",
                    region: RegionID(UInt8(spare.region)),
                    zone: spare.zone,
                    isInitialMember: false,
                    ringName: spare.ringName
                )
            )
        }
        var layout = ClusterLayout(regions: self.regions.map(\.name), members: members)
        layout.tokensPerNode = self.ringPoints
        return layout
    }

    /// The names that made-up regions are given, in order.
    public static let regionNames = [
        "us-east-1", "eu-west-1", "ap-northeast-1", "sa-east-1", "ap-southeast-2", "us-west-2",
        "eu-central-1", "ap-south-1", "ca-central-1", "eu-north-1", "ap-southeast-1", "us-east-2",
        "eu-west-2", "ap-northeast-2", "us-west-1", "eu-west-3", "ap-northeast-3", "eu-south-1",
        "me-south-1", "af-south-1", "ap-east-1", "me-central-1", "eu-south-2", "eu-central-2",
    ]
}
