import CommandKit
public import JSON

/// A cluster of DAX as `GET /v1/dax` tells it, and what its nodes have counted together.
public struct CacheReport: Sendable {
    /// What nodes count for each table, since their start.
    public static let counters = [
        "itemHits", "itemMisses", "pageHits", "pageMisses", "passed", "writes", "savedHalfUnits",
    ]

    public static let wayToOne =
        "Add \"dax: {nodes: 3}\" to the topology, or start the example: atoll up cached"

    public let json: JSONValue

    public init(_ json: JSONValue) { self.json = json }

    public var name: String { self.json["name"]?.string ?? "" }
    public var region: String { self.json["region"]?.string ?? "" }
    /// Names are those of a region.
    public var id: String { "\(self.region)/\(self.name)" }
    public var primary: String? { self.json["primary"]?.string }
    public var nodes: [Node] { self.json.list("nodes").map { Node($0) } }

    public struct Node {
        public let name: String
        public let port: UInt16
        public let pid: Int?
        /// Nil when it does not answer.
        public let status: JSONValue?
        /// Its role, or why it has none.
        public let state: String

        public init(_ json: JSONValue) {
            self.name = json["name"]?.string ?? ""
            self.port = UInt16(clamping: json.count("port"))
            self.pid = json["pid"]?.int
            self.status = json["status"] == .null ? nil : json["status"]
            self.state = self.status?["role"]?.string ?? json["state"]?.string ?? "unknown"
        }

        public var tables: [JSONValue] { self.status?.list("tables") ?? [] }

        /// With those of which it knows that there is none.
        public var items: UInt64? { self.status.map { $0.count("items") &+ $0.count("negative") } }

        public func sum(_ counters: String...) -> UInt64 {
            self.tables.reduce(0) { sum, table in counters.reduce(sum) { $0 &+ table.count($1) } }
        }
    }

    /// Whose entries stand for the cluster's: the primary's, or those of any that answers.
    public var speaker: Node? {
        let heard = self.nodes.filter { $0.status != nil }
        return heard.first { $0.name == self.primary } ?? heard.first
    }

    /// The counters of the nodes that answer, by table and in all; null when none does.
    public var totals: JSONValue {
        let heard = self.nodes.filter { $0.status != nil }
        guard !heard.isEmpty else { return .null }
        let rows = heard.flatMap(\.tables)
        let tables = Dictionary(grouping: rows) { $0["name"]?.string ?? "" }
            .sorted { $0.key < $1.key }
            .map { JSONValue.object([.init("name", .string($0.key))]).adding(Self.sums($0.value)) }
        let ages = heard.compactMap { $0.status?["ages"]?.list("hits") }
        let served = (0..<(ages.map(\.count).min() ?? 0)).map { place in
            JSONValue.integer(ages.reduce(UInt64(0)) { $0 &+ ($1[place].uint64 ?? 0) })
        }
        let own = self.speaker?.status?["ages"]
        return Self.sums(rows).adding([
            "isWhole": .bool(heard.count == self.nodes.count), "tables": .array(tables),
            "ages": [
                "boundsNs": own?["boundsNs"] ?? [], "served": .array(served),
                "held": own?["entries"] ?? [],
            ],
        ])
    }

    private static func sums(_ rows: [JSONValue]) -> JSONValue {
        func sum(_ name: String) -> UInt64 { rows.reduce(0) { $0 &+ $1.count(name) } }
        let json: JSONValue = [
            "hits": .integer(sum("itemHits") &+ sum("pageHits")),
            "misses": .integer(sum("itemMisses") &+ sum("pageMisses")),
            "savedReadUnits": .units(half: sum("savedHalfUnits")),
        ]
        return json.adding(.object(Self.counters.map { .init($0, .integer(sum($0))) }))
    }
}
