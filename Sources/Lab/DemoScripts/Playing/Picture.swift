import CommandKit
import ControlAPI
import JSON
import Primitives

/// What a step `show` displays, and the numbers that it can expect.
struct Picture {
    /// The first row has the headings.
    var table: [[String]] = []
    /// Sentences that interpret the table.
    var notes: [String] = []
    /// The control API's responses `ring` and `location`, for the dashboard's drawing.
    var ring: JSONValue = .null
    /// A fact that is unknown is absent.
    var facts: [String: Int] = [:]

    /// The rows that fit on a slide.
    static let rowsMax: Int = 16

    /// Sets the table, and says how many rows it leaves out.
    mutating func setTable(_ headings: [String], _ rows: [[String]]) {
        self.table = [headings] + rows.prefix(Self.rowsMax)
        let omitted = rows.count - Self.rowsMax
        if omitted > 0 { self.notes.append("\(omitted) more rows are not shown.") }
    }
}

extension DemoScript.View.Subject {
    /// The names that `expect` and `until` can test.
    var facts: [String] {
        switch self {
        case .items: ["items"]
        case .ring: ["nodes", "partitions", "writes", "hottest", "moved", "moved-by-modulo"]
        case .raft: ["leaders", "replicas"]
        case .lag: ["pending"]
        case .conflicts: ["conflicts"]
        case .stream: ["records"]
        case .load: ["served", "failed"]
        }
    }
}

/// Reads a cluster's state, and turns it into a ``Picture``.
@MainLoop struct PictureMaker {
    let script: DemoScript
    let backend: any ScriptBackend

    /// Makes any picture but that of the items, which the player has already.
    func make(_ view: DemoScript.View) async throws(ClusterError) -> Picture {
        switch view.subject {
        case .items: preconditionFailure("the player shows the items")
        case .ring: try await self.showRing(view)
        case .raft: try await self.showRaft(view)
        case .lag: Self.show(try await self.backend.readLag(of: view.table))
        case .conflicts: Self.show(try await self.backend.readConflicts(of: view.table))
        case .stream: try await self.showStream(of: view.table)
        case .load: Self.show(try await self.backend.measureLoad())
        }
    }

    // MARK: Partitions

    private func locate(_ view: DemoScript.View) async throws(ClusterError)
        -> (report: SupervisorAPI.KeyLocationReport, place: Int?)?
    {
        guard let key = view.key else { return nil }
        let report = try await self.backend.locate(key, in: view.table)
        let region = report.regions.first { $0.region == self.script.regions[view.region] }
        return (report, region?.partitions.first?.place)
    }

    private func showRing(_ view: DemoScript.View) async throws(ClusterError) -> Picture {
        let ring = try await self.backend.readRing(of: view.table, in: view.region)
        let (partitions, location) = (ring.partitions, try await self.locate(view))
        let hasLoad = view.table == DemoScript.Table.forLoad.name && !self.script.isSimulated
        var picture = Picture(facts: ["nodes": ring.nodes.count])
        picture.ring = [
            "ring": JSONValue(encoding: ring),
            "location": location.map { JSONValue(encoding: $0.report) } ?? [:],
        ]
        guard !partitions.isEmpty else {
            picture.notes = ["No node of \(ring.region) responds, so its partitions are unknown."]
            return picture
        }
        let rows = partitions.map { partition in
            let roles = ring.nodes.map { node in
                guard partition.nodes.contains(node.name) else { return "·" }
                return node.state != "up"
                    ? node.state : partition.leader == node.name ? "LEADER" : "follower"
            }
            return ["\(partition.place)"] + roles
                + (hasLoad ? [partition.writeUnitsMin.map { "\($0)" } ?? "unknown"] : [])
        }
        let names = ring.nodes.map { "node " + $0.name.dropFirst(ring.region.count + 1) }
        picture.setTable(["partition"] + names + (hasLoad ? ["writes/s"] : []), rows)
        picture.facts["partitions"] = partitions.count
        if let (report, place) = location, let place {
            picture.notes.append(
                "\(report.key) has the hash \(report.hash), in partition \(place)."
            )
        }
        if hasLoad { Self.addLoad(of: partitions, to: &picture) }
        if let change = ring.change { Self.add(change, to: &picture) }
        return picture
    }

    private static func addLoad(
        of partitions: [SupervisorAPI.PartitionsResponse.Partition],
        to picture: inout Picture
    ) {
        let rates = partitions.compactMap { $0.writeUnitsMin.map(Int.init) }
        let total = rates.reduce(0, +)
        guard rates.count == partitions.count, total > 0, let most = rates.max() else { return }
        (picture.facts["writes"], picture.facts["hottest"]) = (total, 100 * most / total)
        picture.notes.append("The busiest partition takes \(most) of \(total) writes per second.")
    }

    /// Compares over all hashes, because a few partitions can move alike under both methods.
    private static func add(_ change: SupervisorAPI.RingChange, to picture: inout Picture) {
        let percent = { (movement: SupervisorAPI.RingChange.Movement) in
            (Int(movement.partsPerMillion) + 5_000) / 10_000
        }
        let (ring, modulo) = (percent(change.ring), percent(change.modulo))
        (picture.facts["moved"], picture.facts["moved-by-modulo"]) = (ring, modulo)
        picture.notes.append(
            "\(ring)% of all hashes have a new first node. With hash mod N, \(modulo)% would."
        )
    }

    private func showRaft(_ view: DemoScript.View) async throws(ClusterError) -> Picture {
        let place = try await self.locate(view)?.place
        let replicas = try await self.backend.readReplicas(of: view.table, in: view.region)
            .filter { view.key == nil || $0.partition == place }
            .sorted { ($0.partition, $0.node) < ($1.partition, $1.node) }
        let hasLogs = replicas.contains { $0.lastIndex != nil }
        let rows = replicas.map { replica in
            ["\(replica.partition)", replica.node, replica.role, "\(replica.term)"]
                + (replica.lastIndex.map { [replica.vote ?? "none", "\($0)"] } ?? [])
                + ["\(replica.commit)"]
        }
        var picture = Picture()
        let headings = ["partition", "node", "role", "term"] + (hasLogs ? ["vote", "log"] : [])
        picture.setTable(headings + ["commit"], rows)
        picture.facts = ["leaders": replicas.count { $0.role == "leader" }, "replicas": rows.count]
        return picture
    }

    // MARK: Replication

    private static func show(_ links: [LinkLag]) -> Picture {
        guard !links.isEmpty else { return Picture(notes: ["This table has no replication lag."]) }
        let rows = links.map { link in
            [link.source, link.destination, link.pending.map { "\($0)" } ?? "unknown"]
                + [link.pending == 0 ? nil : link.oldest, link.median, link.max].map {
                    $0.map(DisplayFormat.duration) ?? "–"
                }
        }
        var picture = Picture()
        picture.table = [["from", "to", "pending", "oldest", "median lag", "max lag"]] + rows
        let counts = links.compactMap(\.pending)
        if counts.count == links.count { picture.facts["pending"] = Int(counts.reduce(0, +)) }
        return picture
    }

    static func show(_ conflicts: [WriteConflict]) -> Picture {
        var picture = Picture(facts: ["conflicts": conflicts.count])
        guard !conflicts.isEmpty else {
            picture.notes = ["No write has lost to another region's write."]
            return picture
        }
        let rows = conflicts.map { conflict in
            [
                AttributeFormatter.formatKey(conflict.key), conflict.describe(conflict.loser),
                conflict.describe(conflict.winner), DisplayFormat.duration(conflict.lead),
            ]
        }
        picture.setTable(["item", "lost", "won", "later by"], rows)
        return picture
    }

    static func show(_ rates: LoadRates) -> Picture {
        var picture = Picture(facts: ["served": rates.served, "failed": rates.failed])
        let reason = rates.lastError.map { " (\($0))" } ?? ""
        let failures = rates.failed > 0 ? " and \(rates.failed) fail\(reason)" : ""
        picture.notes = ["Each second, \(rates.served) requests are served\(failures)."]
        return picture
    }

    // MARK: Streams

    private func showStream(of name: String) async throws(ClusterError) -> Picture {
        let table = self.script.tables.first { $0.name == name }
        var rows: [[String]] = []
        for (index, region) in self.script.regions.enumerated() {
            for record in try await self.readStream(of: name, in: index) {
                let (change, key) = (record["dynamodb"], record["dynamodb"]?["Keys"])
                guard let key, table?.isProbe(key, regions: self.script.regions.count) != true
                else {
                    continue
                }
                let item = DiagramEvent.describe(change?["NewImage"] ?? key)
                rows.append([region, record["eventName"]?.string ?? "", item])
            }
        }
        var picture = Picture(facts: ["records": rows.count])
        picture.setTable(["stream in", "event", "item"], rows)
        return picture
    }

    /// Reads the first page of each shard, as a consumer of the stream would.
    private func readStream(of table: String, in region: Int) async throws(ClusterError)
        -> [JSONValue]
    {
        func call(_ operation: String, _ body: JSONValue) async throws(ClusterError) -> JSONValue {
            let response = try await self.backend.send((operation, body), in: region, as: .player)
            guard let error = response.error else { return response.body }
            let place = self.script.regions[region]
            throw ClusterError(
                "cannot read the stream in \(place): \(error)",
                hint: response.message
            )
        }
        let prefix = SupervisorAPI.DynamoDBRequest.streamsPrefix
        let description = try await call("DescribeTable", ["TableName": .string(table)])
        let stream: JSONValue = ["StreamArn": description["Table"]?["LatestStreamArn"] ?? .null]
        let found = try await call(prefix + "DescribeStream", stream)["StreamDescription"]
        var records: [JSONValue] = []
        for shard in found?.arrayMember("Shards") ?? [] {
            let start = stream.addingMembers([
                "ShardId": shard["ShardId"] ?? .null, "ShardIteratorType": "TRIM_HORIZON",
            ])
            let iterator = try await call(prefix + "GetShardIterator", start)
            records += try await call(prefix + "GetRecords", iterator).arrayMember("Records")
        }
        return records
    }
}
