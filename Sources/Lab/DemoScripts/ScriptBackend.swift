import CommandKit
import ControlAPI
import JSON
import UserText

/// A cluster on which a demo file runs; regions are indexes into the file's list.
@MainLoop protocol ScriptBackend: AnyObject {
    /// Sends a DynamoDB request; faults affect only those of clients.
    func send(_ operation: String, _ body: JSONValue, in region: Int, asClient: Bool)
        async throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    func pendingChanges(from region: Int) async throws(ClusterError) -> [PendingChange]
    func deliver(_ ids: [String], from region: Int) async throws(ClusterError)
    func pauseReplication() async throws(ClusterError)
    func inject(_ fault: DemoScript.Fault) async throws(ClusterError)
    func healFaults() async throws(ClusterError)
    /// Lets 20 ms pass.
    func wait() async
}

extension ScriptBackend {
    /// Creates the tables, runs the setup, and pauses replication once the regions agree.
    func prepare(_ script: DemoScript) async throws(ClusterError) {
        for table in script.tables {
            try await self.create(table, of: script)
            if script.hasDeliveries {
                try await self.testReplication(of: table, in: script.regions)
            }
        }
        for request in script.setup {
            let response = try await self.execute(request, parameters: [[]], in: 0)
            guard response.error == nil else { throw script.makeError(for: response, of: request) }
        }
        guard script.hasDeliveries else { return }
        for region in script.regions.indices {
            try await self.wait(for: "the setup to replicate") { () throws(ClusterError) in
                try await self.pendingChanges(from: region).isEmpty
            }
        }
        try await self.pauseReplication()
    }

    func execute(_ request: DemoScript.Request, parameters: [[JSONValue]], in region: Int)
        async throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    {
        var bodies = zip(request.statements, parameters).map { statement, values in
            let text = DemoScriptReader.extractParameters(from: statement.text).statement
            var body: JSONValue = ["Statement": .string(text)]
            if !values.isEmpty { body["Parameters"] = .array(values) }
            return body
        }
        guard !request.isTransaction else {
            return try await self.send(
                "ExecuteTransaction",
                ["TransactStatements": .array(bodies)],
                in: region,
                asClient: true
            )
        }
        bodies[0]["ConsistentRead"] = .bool(request.isConsistent)
        return try await self.send("ExecuteStatement", bodies[0], in: region, asClient: true)
    }

    /// Returns a region's items, or nil if a strongly consistent read fails there.
    func readItems(in region: Int, _ values: ValueTable) async throws(ClusterError) -> Items? {
        var items = Items()
        for table in values.tables {
            guard let found = try await self.scan(table, in: region) else { return nil }
            for item in found {
                items[values.internKey(of: item, in: table.name)] = values.intern(item)
            }
        }
        return items
    }

    func wait(for event: String, until holds: () async throws(ClusterError) -> Bool)
        async throws(ClusterError)
    {
        for _ in 0..<3_000 {
            if try await holds() { return }
            await self.wait()
        }
        throw ClusterError(
            "timed out waiting for \(event)",
            hint: "This machine may be busy: try again."
        )
    }

    private func scan(_ table: DemoScript.Table, in region: Int) async throws(ClusterError)
        -> [JSONValue]?
    {
        let body: JSONValue = ["TableName": .string(table.name), "ConsistentRead": true]
        let page = try await self.send("Scan", body, in: region, asClient: false).body
        guard page["LastEvaluatedKey"] == nil else {
            throw ClusterError("the table \(table.name) exceeds 1 MB", hint: "Use smaller items.")
        }
        return page["Items"]?.array
    }

    private func create(_ table: DemoScript.Table, of script: DemoScript) async throws(ClusterError)
    {
        let name = JSONValue.string(table.name)
        let schema: [JSONValue] = zip(table.keys, ["HASH", "RANGE"]).map {
            ["AttributeName": .string($0.name), "KeyType": .string($1)]
        }
        let types: [JSONValue] = table.keys.map {
            ["AttributeName": .string($0.name), "AttributeType": .string($0.type)]
        }
        let replicas: [JSONValue] = script.regions.dropFirst().map {
            ["Create": ["RegionName": .string($0)]]
        }
        let definition: JSONValue = [
            "BillingMode": "PAY_PER_REQUEST", "KeySchema": .array(schema),
            "AttributeDefinitions": .array(types),
        ]
        var updates: [JSONValue] = replicas.map { ["ReplicaUpdates": [$0]] }
        if script.consistency == .strong {
            updates = [["MultiRegionConsistency": "STRONG", "ReplicaUpdates": .array(replicas)]]
        }
        for (index, body) in ([definition] + updates).enumerated() {
            let operation = index == 0 ? "CreateTable" : "UpdateTable"
            let response = try await self.send(
                operation,
                body.addingMembers(["TableName": name]),
                in: 0,
                asClient: false
            )
            if let error = response.error {
                throw ClusterError(
                    "\(operation) failed: \(error)",
                    hint: response.body.errorMessage ?? ""
                )
            }
            for region in 0..<(index == updates.count ? script.regions.count : index + 1) {
                try await self.wait(for: "the table \(table.name)") { () throws(ClusterError) in
                    try await self.isActive(table, in: region)
                }
            }
        }
    }

    /// Sends an item along every link, because a new replica is active before it sends changes.
    private func testReplication(of table: DemoScript.Table, in regions: [String])
        async throws(ClusterError)
    {
        for (operation, member, count) in [
            ("PutItem", "Item", regions.count), ("DeleteItem", "Key", 0),
        ] {
            for region in regions.indices {
                let key = JSONValue.object(
                    table.keys.map {
                        // No demo uses such a key, and it is valid as a string and as a number.
                        .init($0.name, .object([.init($0.type, .string("-\(region + 1)e125"))]))
                    }
                )
                _ = try await self.send(
                    operation,
                    ["TableName": .string(table.name), member: key],
                    in: region,
                    asClient: false
                )
            }
            for region in regions.indices {
                try await self.wait(for: "replication") { () throws(ClusterError) in
                    try await self.scan(table, in: region)?.count == count
                }
            }
        }
    }

    private func isActive(_ table: DemoScript.Table, in region: Int) async throws(ClusterError)
        -> Bool
    {
        let response = try await self.send(
            "DescribeTable",
            ["TableName": .string(table.name)],
            in: region,
            asClient: false
        )
        guard let found = response.body["Table"], found["TableStatus"] == "ACTIVE",
            found.arrayMember("Replicas").allSatisfy({ $0["ReplicaStatus"] == "ACTIVE" })
        else { return false }
        return try await self.scan(table, in: region) != nil
    }
}

extension SupervisorAPI.DynamoDBResponse {
    /// Whether DynamoDB rejected the request itself, rather than its condition.
    var isInvalid: Bool {
        ["ValidationException", "ResourceNotFoundException"].contains(self.error)
            || self.body.arrayMember("CancellationReasons").contains {
                $0["Code"] == "ValidationError"
            }
    }
}

extension DemoScript {
    func makeError(for response: SupervisorAPI.DynamoDBResponse, of request: Request)
        -> ClusterError
    {
        let reasons = response.body.arrayMember("CancellationReasons").compactMap(\.errorMessage)
        let message = TextEscaper.escapeForTerminal(
            reasons.first ?? response.body.errorMessage ?? "",
            max: 300
        )
        return ClusterError(
            "\(self.locate(request.line)): \(response.error ?? ""): \(message)",
            hint: "Correct the statement. A key is a string, unless its table has key: id:N."
        )
    }
}
