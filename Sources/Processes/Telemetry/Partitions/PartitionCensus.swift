import CommandKit
public import JSON

/// How one region has cut its tables, and how the partitions stand, by what its nodes say.
///
/// The latest catalog tells which partitions there are, their leaders how large they are, and all
/// replicas together how hot: eventually consistent reads are answered by any.
public struct PartitionCensus: Sendable {
    private struct Replica {
        var node: String
        var json: JSONValue
    }

    public let region: String
    /// What the node with the latest catalog answered; nil when no node did.
    public let latest: JSONValue?
    private var replicas: [UInt64: [Replica]] = [:]
    /// By partition, what the leader of the catalog says of it while it is hot.
    private var hot: [UInt64: JSONValue] = [:]
    /// The nodes that have measured for a whole period.
    private var measuring: Set<String> = []

    private static let keysMax = 5

    public init(region: String, _ answers: [(node: String, answer: JSONValue)]) {
        self.region = region
        self.latest = answers.map(\.answer).max {
            $0["catalogVersion"]?.uint64 ?? 0 < $1["catalogVersion"]?.uint64 ?? 0
        }
        for (node, answer) in answers {
            if answer["periodNs"]?.uint64 != nil { self.measuring.insert(node) }
            for table in answer.list("tables") {
                for replica in table.list("replicas") {
                    let id = replica["id"]?.uint64 ?? 0
                    self.replicas[id, default: []].append(Replica(node: node, json: replica))
                }
                for partition in table.list("partitions") where partition["hotForNs"] != nil {
                    self.hot[partition["id"]?.uint64 ?? 0] = partition
                }
            }
        }
    }

    /// Tables and global indexes, as the latest catalog has them.
    public var tables: [JSONValue] { self.latest?.list("tables") ?? [] }

    /// Who leads a partition and what it says; of two the later.
    public func lead(of partition: JSONValue?) -> (node: String, json: JSONValue)? {
        (self.replicas[partition?.uint64 ?? 0] ?? []).compactMap { replica in
            replica.json["lead"].flatMap { $0 == .null ? nil : (node: replica.node, json: $0) }
        }.max { $0.json["term"]?.uint64 ?? 0 < $1.json["term"]?.uint64 ?? 0 }
    }

    /// One entry for each table and global index.
    public var json: [JSONValue] {
        self.tables.map { table in
            [
                "region": .string(self.region), "table": table["table"] ?? .null,
                "index": table["index"] ?? .null, "bornWith": table["bornWith"] ?? .null,
                "partitions": .array(table.list("partitions").enumerated().map(self.serving)),
                "underWay": .array(table.list("underWay").map(self.underWay)),
                "retired": .array(table.list("retired").map(self.retired)),
                "history": table["history"] ?? [],
            ]
        }
    }

    private func serving(_ position: Int, _ partition: JSONValue) -> JSONValue {
        let id = partition["id"]?.uint64 ?? 0
        let (lead, hot) = (self.lead(of: partition["id"]), self.hot[id])
        let replicas = (self.replicas[id] ?? []).map(\.json)
        let heard = partition.texts("nodes").map(self.measuring.contains)
        var json = partition
        json["place"] = .integer(position + 1)
        json["leader"] = lead.map { .string($0.node) } ?? .null
        json["items"] = lead?.json["items"] ?? .null
        json["bytes"] = lead?.json["bytes"] ?? .null
        for (name, told) in [("readUnits", "reads"), ("writeUnits", "writes")] {
            let sum = Self.units(replicas.reduce(0) { $0 + ($1[told]?.uint64 ?? 0) })
            let rate: Measured =
                !heard.contains(false)
                ? .exact(sum) : heard.contains(true) ? .atLeast(sum) : .unknown
            for member in rate.members(name) { json[member.name] = member.value }
        }
        let isLarge = json["bytes"]?.uint64 ?? 0 > self.latest?["limits"]?["bytes"]?.uint64 ?? .max
        json["hotForNs"] = hot?["hotForNs"] ?? .null
        json["obstacle"] =
            (hot?["obstacle"]?.string ?? (isLarge ? lead?.json["obstacle"]?.string : nil))
            .map { .string($0) } ?? .null
        json["hottestKeys"] = .array(Self.hottest(replicas, isWhole: !heard.contains(false)))
        return json
    }

    /// Whole units of thousandths; the least traffic is not shown as none.
    private static func units(_ thousandths: UInt64) -> UInt64 { (thousandths + 999) / 1_000 }

    /// The sketches of all replicas as one: where a key has no counter, it took nothing at least
    /// and what any key without one can have taken at most.
    private static func hottest(_ replicas: [JSONValue], isWhole: Bool) -> [JSONValue] {
        let others = replicas.reduce(0) { $0 + ($1["othersMax"]?.uint64 ?? 0) }
        var keys: [String: (least: UInt64, most: UInt64)] = [:]
        for replica in replicas {
            let own = replica["othersMax"]?.uint64 ?? 0
            for counter in replica.list("keys") {
                let key = counter["key"]?.string ?? ""
                let known = keys[key] ?? (0, others)
                keys[key] = (
                    known.least + (counter["least"]?.uint64 ?? 0),
                    known.most + max(own, counter["most"]?.uint64 ?? 0) - own
                )
            }
        }
        let sorted = keys.sorted { ($1.value.least, $0.key) < ($0.value.least, $1.key) }
        return sorted.prefix(Self.keysMax).map { key, rate in
            [
                "key": .string(key), "unitsMin": .integer(rate.least / 1_000),
                "unitsMax": isWhole ? .integer(Self.units(rate.most)) : .null,
            ]
        }
    }

    private func underWay(_ succession: JSONValue) -> JSONValue {
        var json = succession
        for (name, groups) in [("bytes", "parents"), ("bytesCopied", "heirs")] {
            let all = succession.list(groups).map { self.lead(of: $0)?.json["bytes"]?.uint64 }
            json[name] = all.contains(nil) ? .null : .integer(all.reduce(0) { $0 + ($1 ?? 0) })
        }
        return json
    }

    private func retired(_ partition: JSONValue) -> JSONValue {
        let lead = self.lead(of: partition["id"])
        var waits = partition.texts("waitsFor")
        if lead == nil { waits.append("a leader") }
        if lead?.json["hasShards"] == true { waits.append("the end of its shards") }
        if lead?.json["hasConflicts"] == true { waits.append("the end of its conflicts") }
        var json = partition
        json["leader"] = lead.map { .string($0.node) } ?? .null
        json["waitsFor"] = .array(waits.map { .string($0) })
        return json
    }
}
