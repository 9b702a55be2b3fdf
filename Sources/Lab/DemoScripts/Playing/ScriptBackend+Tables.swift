import CommandKit
import ControlAPI
import JSON

/// Creates a demo's tables, and waits for their changes.
extension ScriptBackend {
    /// Creates the tables, runs the setup, and waits until the regions agree.
    func prepare(_ script: DemoScript) async throws(ClusterError) {
        let replicated = script.tables.filter {
            $0.origin == .declared && script.regions.count > 1 && !script.isStrong($0)
        }
        for table in script.tables where table.origin != .step {
            try await self.create(table, of: script)
        }
        for table in replicated { try await self.testReplication(of: table, in: script.regions) }
        for request in script.setup {
            let response = try await self.send(request.encode([[]]), in: 0, as: .client)
            guard response.error == nil else { throw script.makeError(for: response, of: request) }
        }
        for region in script.regions.indices {
            try await self.wait(for: "the setup to replicate") { () throws(ClusterError) in
                try await self.pendingChanges(from: region).isEmpty
            }
        }
        guard script.hasDeliveries, !replicated.isEmpty else { return }
        try await self.pauseReplication(of: replicated.map(\.name))
    }

    private func create(_ table: DemoScript.Table, of script: DemoScript) async throws(ClusterError)
    {
        let replicas: [JSONValue] = script.regions.dropFirst().map {
            ["Create": ["RegionName": .string($0)]]
        }
        var updates: [JSONValue] = replicas.map { ["ReplicaUpdates": [$0]] }
        if script.isStrong(table) {
            updates = [["MultiRegionConsistency": "STRONG", "ReplicaUpdates": .array(replicas)]]
        }
        for (index, body) in ([table.definition] + updates).enumerated() {
            let operation = index == 0 ? "CreateTable" : "UpdateTable"
            let named = body.addingMembers(["TableName": .string(table.name)])
            let response = try await self.send((operation, named), in: 0, as: .player)
            if let error = response.error {
                throw ClusterError("\(operation) failed: \(error)", hint: response.message)
            }
            try await self.waitUntilActive(table.name, in: 0, among: script.regions)
        }
    }

    /// Waits until a table serves in a region, and in each region that has a replica of it.
    func waitUntilActive(_ table: String, in region: Int, among regions: [String])
        async throws(ClusterError)
    {
        var replicas: [String] = []
        try await self.wait(for: "the table \(table)") { () throws(ClusterError) in
            let found = try await self.describeIfActive(table, in: region)
            replicas = found?.arrayMember("Replicas").compactMap { $0["RegionName"]?.string } ?? []
            return found != nil
        }
        for other in replicas.compactMap(regions.firstIndex) {
            try await self.wait(for: "the table \(table)") { () throws(ClusterError) in
                try await self.describeIfActive(table, in: other) != nil
            }
        }
    }

    private func describeIfActive(_ table: String, in region: Int) async throws(ClusterError)
        -> JSONValue?
    {
        var body: JSONValue = ["TableName": .string(table)]
        let response = try await self.send(("DescribeTable", body), in: region, as: .player)
        guard let found = response.body["Table"], found["TableStatus"] == "ACTIVE",
            found.arrayMember("Replicas").allSatisfy({ $0["ReplicaStatus"] == "ACTIVE" }),
            found.arrayMember("GlobalSecondaryIndexes").allSatisfy({ $0["IndexStatus"] == "ACTIVE" }
            )
        else { return nil }
        // The first read waits for the partitions' elections.
        body["ConsistentRead"] = true
        return try await self.send(("Scan", body), in: region, as: .player).error == nil
            ? found : nil
    }

    /// Sends an item along every link, because a new replica is active before it sends changes.
    private func testReplication(of table: DemoScript.Table, in regions: [String])
        async throws(ClusterError)
    {
        for (operation, member, count) in [
            ("PutItem", "Item", regions.count), ("DeleteItem", "Key", 0),
        ] {
            for region in regions.indices {
                let body: JSONValue = [
                    "TableName": .string(table.name), member: table.probeKey(region),
                ]
                _ = try await self.send((operation, body), in: region, as: .player)
            }
            for region in regions.indices {
                try await self.wait(for: "replication") { () throws(ClusterError) in
                    try await self.scan(table.name, in: region)?.count == count
                }
            }
        }
    }
}

extension DemoScript.Table {
    /// The key with which a region tests its links.
    ///
    /// No demo uses such a key, and it is valid as a string and as a number.
    func probeKey(_ region: Int) -> JSONValue {
        let value = JSONValue.string("-\(region + 1)" + String(repeating: "0", count: 125))
        return .object(self.keys.map { .init($0.name, .object([.init($0.type, value)])) })
    }

    func isProbe(_ key: JSONValue, regions: Int) -> Bool {
        let probes = (0..<regions).map { self.probeKey($0).members?.first?.value }
        return key.members?.contains { probes.contains($0.value) } == true
    }

    /// The members of CreateTable, without the name.
    fileprivate var definition: JSONValue {
        let makeSchema = { (names: [String]) in
            JSONValue.array(
                zip(names, ["HASH", "RANGE"]).map {
                    ["AttributeName": .string($0), "KeyType": .string($1)]
                }
            )
        }
        let (names, indexKeys) = (self.keys.map(\.name), [self.indexKey].compactMap { $0 })
        let types: [JSONValue] = (self.keys + indexKeys.filter { !names.contains($0.name) }).map {
            ["AttributeName": .string($0.name), "AttributeType": .string($0.type)]
        }
        var definition: JSONValue = [
            "BillingMode": "PAY_PER_REQUEST", "KeySchema": makeSchema(names),
            "AttributeDefinitions": .array(types),
        ]
        if let key = self.indexKey {
            let index: JSONValue = [
                "IndexName": .string("by-\(key.name)"), "KeySchema": makeSchema([key.name]),
                "Projection": ["ProjectionType": "ALL"],
            ]
            definition["GlobalSecondaryIndexes"] = [index]
        }
        if self.hasStream {
            definition["StreamSpecification"] = [
                "StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES",
            ]
        }
        return definition
    }
}
