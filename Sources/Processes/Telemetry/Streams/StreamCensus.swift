import ClusterReports
import CommandKit
public import JSON

/// The streams of all regions, put together from what the leaders of their partitions say.
public struct StreamCensus: Sendable {
    private struct Name: Hashable, Comparable {
        var table: String
        var region: String
        var label: String

        static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.table, lhs.region, lhs.label) < (rhs.table, rhs.region, rhs.label)
        }
    }

    private struct Stream {
        var view = ""
        var isDeleted = false
        var isOn = false
        /// By the latest catalog: those that serve, and those that only keep shards.
        var partitionCount = 0
        var retiredCount = 0
        var catalogVersion: UInt64 = 0
        /// What the leaders that answer said, by partition.
        var parts: [UInt64: JSONValue] = [:]

        var isHeard: Bool { self.parts.count >= self.partitionCount + self.retiredCount }
        var openCount: Int { self.parts.values.count { $0["open"]?.uint64 != nil } }

        /// Nil when a partition that nobody speaks for may make it another.
        var status: String? {
            guard self.isHeard else { return nil }
            guard self.isOn else { return self.openCount == 0 ? "DISABLED" : "DISABLING" }
            let closedCount = self.parts.values.count { $0["closed"] == true }
            return self.openCount + closedCount >= self.parts.count ? "ENABLED" : "ENABLING"
        }

        /// All that changed since is there; what came before an heir is with its parent.
        var keptSince: UInt64? {
            let parents = self.parts.filter {
                $1["closed"] == true && $1["keptSinceNs"]?.uint64 != nil
            }
            return self.parts.filter { id, part in
                guard part["followsParent"] == true else { return true }
                let keys = KeySpan(json: part["range"] ?? .null)
                // That of a merge has two.
                let spans = parents.filter { $0.key < id }.map {
                    KeySpan(json: $1["range"] ?? .null)
                }
                return !KeySpan.joined(spans).contains { $0.contains(keys) }
            }.compactMap { $1["keptSinceNs"]?.uint64 }.max()
        }

        /// Which of the two limits makes it forget; nil when a partition may say otherwise.
        var limit: String? {
            if self.parts.values.contains(where: { $0["shortened"]?.bool == true }) {
                return "size"
            }
            return self.isHeard ? "time" : nil
        }

        func sum(_ name: String) -> UInt64 {
            self.parts.values.reduce(0) { $0 + ($1[name]?.uint64 ?? 0) }
        }
    }

    private var streams: [Name: Stream] = [:]
    private var isHeard: [String: Bool] = [:]

    public init() {}

    /// Regions of which no node answers: nobody knows their streams.
    public var silent: [String] { self.isHeard.filter { !$0.value }.keys.sorted() }

    /// Takes in what a node of a region answered; nil when it did not.
    public mutating func take(_ answer: JSONValue?, of region: String) {
        self.isHeard[region] = self.isHeard[region] == true || answer != nil
        guard let answer else { return }
        for entry in answer.list("streams") {
            let name = Name(
                table: entry["table"]?.string ?? "",
                region: region,
                label: entry["stream"]?.string ?? ""
            )
            var stream = self.streams[name] ?? Stream()
            stream.view = entry["view"]?.string ?? ""
            // Some nodes hear of an end later than others.
            stream.isOn = self.streams[name].map(\.isOn) ?? true && entry["on"]?.bool == true
            stream.isDeleted = stream.isDeleted || entry["deleted"]?.bool == true
            let version = answer["catalogVersion"]?.uint64 ?? 0
            if version >= stream.catalogVersion {
                stream.catalogVersion = version
                stream.partitionCount = entry["partitions"]?.int ?? 0
                stream.retiredCount = entry["retired"]?.int ?? 0
            }
            for part in entry.list("led") {
                if let id = part["partition"]?.uint64 { stream.parts[id] = part }
            }
            self.streams[name] = stream
        }
    }

    /// The open shards of a table's present stream by region: partitions with the entries that
    /// opened them; nil for those of which nobody knows.
    func openShards(of table: String) -> [String: [UInt64: UInt64]?] {
        var open: [String: [UInt64: UInt64]?] = [:]
        for (name, stream) in self.streams where name.table == table && stream.isOn {
            let shards = stream.parts.compactMapValues { $0["open"]?.uint64 }
            open[name.region] = .some(stream.status == "ENABLED" ? shards : nil)
        }
        return open
    }

    /// For `atoll streams`, all or those of one table.
    public func json(of table: String?) -> JSONValue {
        [
            "streams": self.json { name, _ in table == nil || name.table == table },
            "silent": .array(self.silent.map { .string($0) }),
        ]
    }

    /// The streams that forget changes before their time.
    public var shortened: JSONValue { self.json { $1.limit == "size" } }

    private func json(_ isWanted: (Name, Stream) -> Bool) -> JSONValue {
        .array(self.streams.filter(isWanted).sorted { $0.key < $1.key }.map(self.json))
    }

    private func json(_ name: Name, _ stream: Stream) -> JSONValue {
        [
            "table": .string(name.table), "region": .string(name.region),
            "stream": .string(name.label), "view": .string(stream.view),
            "deleted": .bool(stream.isDeleted),
            "status": stream.status.map { .string($0) } ?? .null,
            "partitions": .integer(stream.partitionCount), "heard": .integer(stream.parts.count),
            "openShards": .integer(stream.openCount),
            "retired": .integer(stream.retiredCount),
            "keptSinceNs": stream.keptSince.map { .integer($0) } ?? .null,
            "bytes": .integer(stream.sum("bytes")), "bytesMax": .integer(stream.sum("bytesMax")),
            "limit": stream.limit.map { .string($0) } ?? .null,
        ]
    }
}
