public import JSON

extension Moment {
    /// A cluster of DAX in one region.
    public struct Cache: Equatable, Sendable {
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
        /// The region's place in the film.
        public var region: Int
        public var nodes: [Node] = []
        /// Within the last ten seconds; nil while a node that may serve does not tell.
        public var hits: UInt64?
        public var misses: UInt64?
        /// How many of the most recently used items were held against their tables, and how many
        /// of those are stale; nil when none could be.
        public var compared: UInt64?
        public var stale: UInt64?
        /// For how long the last of them is still served; nil: until it is evicted.
        public var left: UInt64?
        /// The first of them, as the page shows them.
        public var examples: [JSONValue] = []

        public init(_ name: String, region: Int) {
            self.name = name
            self.region = region
        }

        var json: JSONValue {
            func figure(_ value: UInt64?) -> JSONValue { value.map { .integer($0) } ?? .null }
            return [
                "name": .string(self.name), "region": .integer(self.region),
                "nodes": .array(self.nodes.map { .string($0.name) }),
                "states": .array(self.nodes.map { .string($0.state) }),
                "hits": figure(self.hits), "misses": figure(self.misses),
                "compared": figure(self.compared), "stale": figure(self.stale),
                "left": figure(self.left), "examples": .array(self.examples),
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
            self.left = json["left"]?.uint64
            self.examples = json["examples"]?.array ?? []
        }
    }
}
