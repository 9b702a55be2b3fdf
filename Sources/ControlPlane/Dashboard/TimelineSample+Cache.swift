public import JSON

extension TimelineSample {
    /// A DAX cluster in one region.
    public struct DaxCacheState: Equatable, Sendable {
        public struct Node: Equatable, Sendable {
            public var name: String
            /// `primary`, `replica`, or why it is neither, as `atoll status` calls it.
            public var state: String

            public init(_ name: String, state: String) {
                self.name = name
                self.state = state
            }

            public var serves: Bool { self.state == "primary" || self.state == "replica" }
        }

        public var name: String
        /// The region's index in the timeline.
        public var region: Int
        public var nodes: [Node] = []
        /// The counts of the last ten seconds; nil if a node that may be serving does not report.
        public var hits: UInt64?
        public var misses: UInt64?
        /// The number of recently used items compared with their tables, and of those found stale;
        /// nil if none could be compared.
        public var compared: UInt64?
        public var stale: UInt64?
        /// The time until the last stale item expires; nil if it is served until evicted.
        public var staleTimeRemaining: UInt64?
        /// The first stale items, for the dashboard.
        public var examples: [JSONValue] = []

        public init(_ name: String, region: Int) {
            self.name = name
            self.region = region
        }

        var json: JSONValue {
            func encodeMetric(_ value: UInt64?) -> JSONValue { value.map { .integer($0) } ?? .null }
            return [
                "name": .string(self.name), "region": .integer(self.region),
                "nodes": .array(self.nodes.map { .string($0.name) }),
                "states": .array(self.nodes.map { .string($0.state) }),
                "hits": encodeMetric(self.hits), "misses": encodeMetric(self.misses),
                "compared": encodeMetric(self.compared), "stale": encodeMetric(self.stale),
                "left": encodeMetric(self.staleTimeRemaining), "examples": .array(self.examples),
            ]
        }

        init?(_ json: JSONValue, regions: Int) {
            guard let name = json["name"]?.string, let region = json["region"]?.int,
                (0..<regions).contains(region)
            else { return nil }
            self.init(name, region: region)
            self.nodes = zip(json["nodes"]?.array ?? [], json["states"]?.array ?? []).map {
                Node($0.string ?? "", state: $1.string ?? "unknown")
            }
            (self.hits, self.misses) = (json["hits"]?.uint64, json["misses"]?.uint64)
            (self.compared, self.stale) = (json["compared"]?.uint64, json["stale"]?.uint64)
            self.staleTimeRemaining = json["left"]?.uint64
            self.examples = json["examples"]?.array ?? []
        }
    }
}
