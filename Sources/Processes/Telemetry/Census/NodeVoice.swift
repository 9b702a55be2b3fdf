public import ClusterReports
import CommandKit
public import JSON

/// What one node said of the changes that it holds.
public struct NodeVoice: Sendable {
    public struct Partition: Sendable {
        public var id: UInt64
        public var span: KeySpan
        /// Its heirs serve in its place; it may still have changes to send.
        var isRetired = false
        /// Its region knows that all others have all of it.
        var hasPassedOn = false
    }

    /// A table as the node's region knows it.
    public struct Table: Sendable {
        /// In the order of their keys; each region cuts a table in its own way.
        public var serving: [Partition] = []
        var retired: [Partition] = []
        /// The regions that it is linked with, its own included; none for a table of its own.
        ///
        /// Those are joining that are still being given the items.
        public var regions: [String: Bool] = [:]
        /// Of a strong table the regions that share its logs, the witness included.
        public var voters: [String] = []
        /// It was a replica of a strong table, and was denied for too long.
        public var isLost = false

        /// Those that serve any of these keys.
        public func serving(_ span: KeySpan) -> ArraySlice<Partition> {
            var (low, high) = (0, self.serving.count)
            while low < high {
                let middle = (low + high) / 2
                if self.serving[middle].span.to <= span.from {
                    low = middle + 1
                } else {
                    high = middle
                }
            }
            return self.serving[low...].prefix { $0.span.from < span.to }
        }
    }

    public struct Replica: Sendable {
        /// The region's own changes.
        public var changes: UInt64
        /// It has handed its keys over: there will be no more.
        public var isClosed: Bool
        /// Up to the upper bound only of some keys: after a merge one parent had come further.
        var held: [Origin: ClosedRange<UInt64>]
        public var lead: Lead?
    }

    /// A partition of another region, whose changes came in.
    struct Origin: Hashable, Sendable {
        var region: String
        var partition: UInt64
    }

    public struct Lead: Sendable {
        /// The node's position in the topology.
        public var node: Int
        var term: UInt64
        public var ways: [String: Way]
        /// Conflicts that the partition has decided, and how many of them it still knows.
        public var conflicts: UInt64
        var conflictsKept: UInt64
    }

    public struct Way: Sendable {
        var acknowledged: UInt64
        public var changes: UInt64
        public var bytes: UInt64
        /// On the reference clock, in nanoseconds.
        public var oldest: UInt64?
    }

    /// What came in from another region.
    public struct Arrivals: Sendable {
        public var count: UInt64
        /// Microseconds, of the last second.
        public var longest: UInt64?
    }

    public var heardAt: UInt64
    /// `ready` and `disk`, as in the node's status.
    public let health: JSONValue
    /// Partitions that the node leads.
    public let leading: UInt64?
    public let arrivals: [String: Arrivals]
    var catalogVersion: UInt64
    public var tables: [String: Table] = [:]
    /// As ``StrongTable`` takes them.
    public let strongTables: [JSONValue]
    /// The triggers that the region has, as ``TriggerCensus`` takes them; and those read here.
    public var triggers: [JSONValue]
    let triggerReaders: [JSONValue]
    /// The latest splits and merges of the region.
    var successions: [JSONValue]
    public var replicas: [UInt64: Replica] = [:]

    init(_ json: JSONValue, of node: Int, heardAt: UInt64) {
        self.heardAt = heardAt
        self.health = ["ready": json["ready"] ?? .null, "disk": json["disk"] ?? .null]
        self.leading = json["leading"]?.uint64
        self.arrivals = Self.arrivals(json)
        self.catalogVersion = json["catalogVersion"]?.uint64 ?? 0
        self.strongTables = json.list("strongTables")
        self.triggers = json["triggers"]?.list("triggers") ?? []
        self.triggerReaders = json["triggers"]?.list("readers") ?? []
        self.successions = json.list("successions")
        for entry in json.list("tables") {
            guard let name = entry["name"]?.string else { continue }
            var table = Table()
            table.serving = zip(
                entry.list("partitions").compactMap(\.uint64),
                KeySpan.whole.cut(at: entry.texts("cuts"))
            ).map { Partition(id: $0, span: $1) }
            table.retired = entry.list("retired").map {
                Partition(
                    id: $0["id"]?.uint64 ?? 0,
                    span: KeySpan(json: $0),
                    isRetired: true,
                    hasPassedOn: $0["owes"] == false
                )
            }
            for region in entry.list("regions") {
                guard let name = region["region"]?.string else { continue }
                table.regions[name] = region["joining"]?.bool ?? false
            }
            table.voters = entry.texts("voters")
            table.isLost = entry["lost"] == true
            self.tables[name] = table
        }
        for entry in json.list("replicas") {
            guard let partition = entry["partition"]?.uint64,
                let changes = entry["changes"]?.uint64
            else { continue }
            self.replicas[partition] = Replica(
                changes: changes,
                isClosed: entry["closed"]?.bool ?? false,
                held: Self.held(entry["inbound"]),
                lead: entry["lead"].flatMap { Self.lead($0, of: node) }
            )
        }
    }

    private static func arrivals(_ json: JSONValue) -> [String: Arrivals] {
        var arrivals: [String: Arrivals] = [:]
        for entry in json.list("arrivals") {
            guard let source = entry["source"]?.string, let count = entry["count"]?.uint64 else {
                continue
            }
            arrivals[source] = Arrivals(count: count, longest: entry["longestUs"]?.uint64)
        }
        return arrivals
    }

    private static func held(_ json: JSONValue?) -> [Origin: ClosedRange<UInt64>] {
        var held: [Origin: ClosedRange<UInt64>] = [:]
        for entry in json?.array ?? [] {
            guard let region = entry["source"]?.string,
                let partition = entry["partition"]?.uint64, let upTo = entry["upTo"]?.uint64
            else { continue }
            held[Origin(region: region, partition: partition)] =
                upTo...max(upTo, entry["partlyUpTo"]?.uint64 ?? 0)
        }
        return held
    }

    private static func lead(_ json: JSONValue, of node: Int) -> Lead? {
        guard let term = json["term"]?.uint64 else { return nil }
        var ways: [String: Way] = [:]
        for way in json.list("ways") {
            guard let destination = way["destination"]?.string,
                let acknowledged = way["acknowledged"]?.uint64,
                let changes = way["backlogChanges"]?.uint64
            else { continue }
            ways[destination] = Way(
                acknowledged: acknowledged,
                changes: changes,
                bytes: way["backlogBytes"]?.uint64 ?? 0,
                oldest: way["oldestNs"]?.uint64
            )
        }
        return Lead(
            node: node,
            term: term,
            ways: ways,
            conflicts: json["conflicts"]?.uint64 ?? 0,
            conflictsKept: json["conflictsKept"]?.uint64 ?? 0
        )
    }
}
