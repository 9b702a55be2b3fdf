/// A fault as data: what it does, and the parts of the cluster that it acts on.
///
/// All targets are resolved, so a region, its only zone and its only node give equal values.
public struct RecordedFault: Codable, Equatable, Sendable {
    /// The error of a request whose client found the region's DNS record empty.
    public static let failedLookupError = "UnknownHost"

    /// The kinds of `atoll fault`, and the other periods that are recorded or measured like them.
    public enum Kind: String, CaseIterable, Codable, Sendable {
        case kill, restart, freeze, partition, slow, clock, disk, endpoint, request
        case regionDown = "region-down"
        case pauseReplication = "pause-replication"
        case denyReplication = "deny-replication"
        case pauseIndex = "pause-index"
        case pauseStream = "pause-stream"
        case emptyDNS = "empty-dns"
        /// An operator switched a region's routing control off, and nothing failed.
        case evacuation
        /// More customers came for a time, and nothing failed.
        case surge
        /// The period that a scenario without faults measures.
        case control
        /// A simulated event without a real counterpart, or a title that names no known kind.
        case other

        /// Whether the fault kills or freezes the processes that it names.
        public var stopsProcesses: Bool {
            switch self {
            case .kill, .restart, .freeze: true
            case .partition, .slow, .clock, .disk, .endpoint, .request, .regionDown,
                .pauseReplication, .denyReplication, .pauseIndex, .pauseStream, .emptyDNS,
                .evacuation, .surge, .control, .other:
                false
            }
        }

        fileprivate var defaultShape: Shape? {
            switch self {
            case .kill, .restart, .regionDown: .dead
            case .freeze: .silent
            case .partition: .cut
            case .slow: .slow
            case .clock, .disk, .endpoint, .request, .pauseReplication, .denyReplication,
                .pauseIndex, .pauseStream, .emptyDNS, .evacuation, .surge, .control, .other:
                nil
            }
        }
    }

    /// How the target fails; only disks are `full` or `failing`.
    public enum Shape: String, CaseIterable, Codable, Sendable {
        case dead, silent, cut, refuse, errors, slow, full, failing
    }

    /// The directed links from each of some nodes to each of some others.
    public struct Links: Codable, Equatable, Sendable {
        public var sources: [String]
        public var destinations: [String]

        public init(sources: [String], destinations: [String]) {
            self.sources = sources
            self.destinations = destinations
        }

        public var reversed: Links { Links(sources: self.destinations, destinations: self.sources) }
    }

    /// A region with all of its nodes.
    public struct Region: Codable, Equatable, Sendable {
        public var name: String
        public var nodes: [String]

        public init(name: String, nodes: [String]) {
            self.name = name
            self.nodes = nodes
        }
    }

    public var kind: Kind
    public var shape: Shape?
    /// The regions that the fault touches in any way, in rank order.
    public var regions: [String]
    /// The regions that the fault acts on as a whole, or on all of their nodes.
    ///
    /// A fault on all links from one region to another acts on both.
    public var wholeRegions: [String]
    /// The region of a `region-down` in any shape, or those whose nodes are all killed or frozen.
    public var downRegions: [String]
    /// The nodes whose processes, clocks or disks the fault acts on.
    public var nodes: [String]
    /// The links that are cut or slowed, or on which replication stops.
    public var links: [Links]
    /// The copies of services, such as `api@us-east-1`.
    public var copies: [String] = []
    /// The DAX nodes.
    public var cacheNodes: [String] = []
    /// Whether the disks of ``nodes`` are erased.
    public var wipes = false
    /// The nodes that ``regions`` had, which shows when several faults add up to a region.
    public var membership: [Region]

    /// Derives the regions of a fault from its targets.
    ///
    /// `wholeRegions` are targets themselves, and `hostRegions` contain the fault's copies or DAX
    /// nodes. `cluster` lists all regions in rank order.
    public init(
        _ kind: Kind,
        shape: Shape? = nil,
        nodes: [String] = [],
        links: [Links] = [],
        wholeRegions: [String] = [],
        hostRegions: [String] = [],
        in cluster: [Region]
    ) {
        let targets = Set(nodes)
        let touched = targets.union(links.flatMap { $0.sources + $0.destinations })
        let membership = cluster.filter {
            (wholeRegions + hostRegions).contains($0.name) || !touched.isDisjoint(with: $0.nodes)
        }
        let populated = membership.filter { !$0.nodes.isEmpty }
        let whole = Self.regions(joinedBy: links, among: populated).union(wholeRegions)
            .union(populated.filter { targets.isSuperset(of: $0.nodes) }.map { $0.name })
        self.kind = kind
        self.shape = shape ?? kind.defaultShape
        self.regions = membership.map { $0.name }
        self.wholeRegions = self.regions.filter(whole.contains)
        self.downRegions = kind == .regionDown || kind.stopsProcesses ? self.wholeRegions : []
        self.nodes = nodes
        self.links = links
        self.membership = membership
    }

    /// Returns both regions of every pair whose links in one direction are all among `links`.
    private static func regions(joinedBy links: [Links], among regions: [Region]) -> Set<String> {
        var destinations: [String: Set<String>] = [:]
        for group in links {
            for node in group.sources {
                destinations[node, default: []].formUnion(group.destinations)
            }
        }
        var found: Set<String> = []
        for source in regions {
            for other in regions
            where source.nodes.allSatisfy({ destinations[$0]?.isSuperset(of: other.nodes) == true })
            {
                found.formUnion([source.name, other.name])
            }
        }
        return found
    }
}
