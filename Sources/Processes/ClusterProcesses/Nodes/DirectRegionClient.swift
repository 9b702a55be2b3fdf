public import CommandKit
import HTTPClient
public import JSON

/// Sends table requests directly to a region's nodes, bypassing endpoint faults and the history.
@MainLoop public struct DirectRegionClient {
    public let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }

    /// Returns a replica's status as the region `other` reports it: empty if there is no replica,
    /// and nil if that region does not describe the table.
    public func replicaStatus(of table: String, in region: String, reportedBy other: String) async -> String? {
        guard let description = await self.describe(table, in: other) else { return nil }
        let replica = description.list("Replicas").first { $0["RegionName"]?.string == region }
        return replica?["ReplicaStatus"]?.string ?? ""
    }

    public func describe(_ table: String, in region: String) async -> JSONValue? {
        await self.send("DescribeTable", ["TableName": .string(table)], in: region)?["Table"]
    }

    /// Returns whether a table has deletion protection; nil if no node responds.
    public func isProtected(_ table: String, in region: String) async -> Bool? {
        let response = await self.send("DescribeTable", ["TableName": .string(table)], in: region)
        if response?.errorName == "ResourceNotFoundException" { return false }
        return response?["Table"].map { $0["DeletionProtectionEnabled"] == true }
    }

    /// Creates or deletes a replica, and returns the error if a retry would not help.
    public func updateReplica(of table: String, action: String, in region: String, via other: String) async
        -> String?
    {
        var update: JSONValue = ["Delete": ["RegionName": .string(region)]]
        if action == "Create" {
            guard let description = await self.describe(table, in: other) else { return nil }
            update = ReplicaCreation.action(in: region, of: description)
        }
        let body: JSONValue = ["TableName": .string(table), "ReplicaUpdates": [update]]
        let response = await self.send("UpdateTable", body, in: other)
        guard response?.errorName == "ValidationException" else { return nil }
        return response?.errorMessage ?? "the request was rejected."
    }

    /// Returns the first response from a ready node that is not a server error.
    public func send(_ operation: String, _ body: JSONValue, in region: String) async -> JSONValue? {
        let ready = self.processes.members.filter {
            $0.region == region && $0.shouldRespond && $0.condition == .ready
        }
        for node in ready {
            var query = HTTPClient.DynamoDBCall(operation, body, port: node.port)
            query.isControl = true
            let response = try? await self.cluster.http.dynamoDB([query])[0].get()
            if let response, response.status < 500 { return response.json }
        }
        return nil
    }
}
