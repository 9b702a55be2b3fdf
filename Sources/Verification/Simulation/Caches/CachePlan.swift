import DaxCore
import JSON
public import Primitives

/// Caches in front of some regions, through which the clients of those regions ask.
public struct CachePlan: Equatable, Sendable {
    /// The nodes in front of one region.
    public struct Cluster: Equatable, Sendable {
        public var region: Int
        public var nodes = 3
        /// Zero: for as long as there is room.
        public var itemLifetime: Nanoseconds = .seconds(300)
        /// Zero: pages are not cached.
        public var pageLifetime: Nanoseconds = .seconds(300)
        public var bytesMax = 64 << 20

        public init(region: Int) { self.region = region }
    }

    /// At most one for each region.
    public var clusters: [Cluster]
    /// Of a hundred requests so many go around the cache.
    public var aroundPercent: UInt64 = 0
    /// The most that a cache's node takes to reach another, or its region's gateway.
    public var wayMax: Nanoseconds = .microseconds(500)

    public init(clusters: [Cluster]) { self.clusters = clusters }

    /// The longest that any entry is served; nil for no such end.
    var lifetime: Nanoseconds? {
        guard self.clusters.allSatisfy({ $0.itemLifetime > 0 }) else { return nil }
        return self.clusters.map { max($0.itemLifetime, $0.pageLifetime) }.max()
    }

    /// The same in a cluster with one region less.
    func without(region: Int) -> CachePlan {
        var smaller = self
        smaller.clusters.removeAll { $0.region == region }
        for place in smaller.clusters.indices where smaller.clusters[place].region > region {
            smaller.clusters[place].region -= 1
        }
        return smaller
    }
}

/// What breaks at one node of a cache.
public enum CacheTrouble: Equatable, Sendable {
    /// It starts again, empty, when the fault ends.
    case crash
    case freeze
    /// Its stream to the node at a place breaks with what is on it, until the fault ends.
    case cut(to: Int)
    /// What is on that stream waits.
    case stall(to: Int)
    /// All that it sends comes so much later.
    case slow(Nanoseconds)

    /// In words, for the node at a place.
    func summary(_ region: String, _ place: Int) -> String {
        let name = CacheCluster.name(region, place)
        switch self {
        case .crash: return "crash \(name)"
        case .freeze: return "freeze \(name)"
        case .cut(let to): return "cut \(name) > \(CacheCluster.name(region, to))"
        case .stall(let to): return "stall \(name) > \(CacheCluster.name(region, to))"
        case .slow(let time): return "slow \(name) \(time / 1_000_000) ms"
        }
    }
}

// MARK: Scenario files

extension CachePlan {
    /// A time to which a clock's can be added.
    fileprivate static let timeMax: Nanoseconds = 1 << 60

    var json: JSONValue {
        let clusters = self.clusters.map { cluster -> JSONValue in
            [
                "region": .integer(cluster.region), "nodes": .integer(cluster.nodes),
                "itemLifetime": .integer(cluster.itemLifetime),
                "pageLifetime": .integer(cluster.pageLifetime),
                "bytesMax": .integer(cluster.bytesMax),
            ]
        }
        return [
            "clusters": .array(clusters), "aroundPercent": .integer(self.aroundPercent),
            "way": .integer(self.wayMax),
        ]
    }

    init(json: JSONValue, regions: Int) throws(ScenarioError) {
        self.init(clusters: [])
        for json in json["clusters"]?.array ?? [] {
            var cluster = Cluster(region: try json.index("region", below: regions))
            cluster.nodes = json["nodes"]?.int ?? cluster.nodes
            let (item, page) = (json["itemLifetime"]?.uint64, json["pageLifetime"]?.uint64)
            cluster.itemLifetime = min(item ?? cluster.itemLifetime, Self.timeMax)
            cluster.pageLifetime = min(page ?? cluster.pageLifetime, Self.timeMax)
            cluster.bytesMax = max(0, json["bytesMax"]?.int ?? cluster.bytesMax)
            guard (1...CacheLimits.nodesMax).contains(cluster.nodes),
                !self.clusters.contains(where: { $0.region == cluster.region })
            else {
                throw ScenarioError(
                    "a region can have one cache, with 1 to \(CacheLimits.nodesMax) nodes"
                )
            }
            self.clusters.append(cluster)
        }
        self.aroundPercent = min(100, json["aroundPercent"]?.uint64 ?? 0)
        self.wayMax = min(json["way"]?.uint64 ?? self.wayMax, Self.timeMax)
    }
}

extension CacheTrouble {
    var json: JSONValue {
        switch self {
        case .crash: ["shape": "crash"]
        case .freeze: ["shape": "freeze"]
        case .cut(let to): ["shape": "cut", "to": .integer(to)]
        case .stall(let to): ["shape": "stall", "to": .integer(to)]
        case .slow(let time): ["shape": "slow", "time": .integer(time)]
        }
    }

    init(json: JSONValue) throws(ScenarioError) {
        switch json["shape"]?.string {
        case "crash": self = .crash
        case "freeze": self = .freeze
        case "cut": self = .cut(to: try json.index("to", below: CacheLimits.nodesMax))
        case "stall": self = .stall(to: try json.index("to", below: CacheLimits.nodesMax))
        case "slow": self = .slow(min(try json.number("time"), CachePlan.timeMax))
        default: throw ScenarioError("\"shape\" must be one of crash, freeze, cut, stall, slow")
        }
    }
}
