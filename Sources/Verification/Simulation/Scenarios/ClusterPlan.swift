public import Placement
public import Primitives

/// What a simulated cluster is made of, before anything breaks.
public struct ClusterPlan: Equatable, Sendable {
    /// When an acknowledged write survives; the two kinds of the topology files that matter here.
    public enum Durability: String, Sendable, CaseIterable {
        /// The death of the process.
        case process
        /// The loss of power: every turn waits for its sync.
        case disk
    }

    /// How frames cross between two processes.
    public enum Streams: String, Sendable, CaseIterable {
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
    /// Numbered behind the nodes of all regions.
    public var spares: [Spare] = []
    public var replicationFactor = 3
    public var partitionsPerTable = 4
    public var isHybrid = true
    public var durability: Durability = .process
    public var streams: Streams = .values
    /// Directed, by ranks: row from, column to; the diagonal is between zones of a region.
    public var links: [[LinkSettings]]
    /// Wall clocks at the start, by node.
    public var clocks: [ClockSetting]
    /// What a reading of a wall clock is rounded down to.
    public var clockGrain: Nanoseconds = 1
    /// The most that one turn of a node's loop takes; events that come meanwhile share the next.
    public var turnMax: Nanoseconds = 0
    /// What one sync takes, with ``Durability/disk``; each draws up to twice of it.
    public var syncTime: Nanoseconds = 0
    /// How long changes wait before they are sent to other regions.
    public var replicationDelay = ReplicationDelay.none
    /// Whether the nodes run in immediate mode.
    public var isImmediate = false
    /// How much faster the rules of hours and days run.
    public var time = TimeScale.real
    /// How long the machine had been running when the cluster was made.
    public var uptime: Nanoseconds = 0

    /// How a wall clock differs from true time.
    public struct ClockSetting: Equatable, Sendable {
        public var offset: Int64
        /// Millionths gained.
        public var drift: Int32

        public init(offset: Int64 = 0, drift: Int32 = 0) {
            self.offset = offset
            self.drift = drift
        }
    }

    /// What a wall clock is under faults: the latest that sets it decides, and those that step it,
    /// or all clocks of its region, add to that.
    public func clock(of node: Int, under faults: [Fault]) -> ClockSetting {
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

    mutating func liftBandwidths() {
        for from in self.links.indices {
            for to in self.links.indices { self.links[from][to].bandwidth = nil }
        }
    }

    /// By number.
    public var nodeNames: [String] { self.layout.members.map(\.name) }

    static let zones: [Character] = ["a", "b", "c"]

    /// `us-east-1-a`; the second node of a zone is `us-east-1-a2`, as topology files name them.
    public var layout: ClusterLayout {
        var members: [ClusterLayout.Member] = []
        for (rank, region) in self.regions.enumerated() {
            for place in 0..<region.nodes {
                let zone = Self.zones[place % Self.zones.count]
                let round = place / Self.zones.count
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
        for (place, spare) in self.spares.enumerated() {
            members.append(
                .init(
                    id: NodeID(UInt16(members.count)),
                    name: "\(self.regions[spare.region].name)-\(spare.zone)-new\(place + 1)",
                    region: RegionID(UInt8(spare.region)),
                    zone: spare.zone,
                    isFounder: false,
                    ringName: spare.ringName
                )
            )
        }
        return ClusterLayout(regions: self.regions.map(\.name), members: members)
    }

    /// The names that made-up regions are given, in order.
    public static let regionNames = [
        "us-east-1", "eu-west-1", "ap-northeast-1", "sa-east-1", "ap-southeast-2", "us-west-2",
        "eu-central-1", "ap-south-1", "ca-central-1", "eu-north-1", "ap-southeast-1", "us-east-2",
        "eu-west-2", "ap-northeast-2", "us-west-1", "eu-west-3", "ap-northeast-3", "eu-south-1",
        "me-south-1", "af-south-1", "ap-east-1", "me-central-1", "eu-south-2", "eu-central-2",
    ]
}
