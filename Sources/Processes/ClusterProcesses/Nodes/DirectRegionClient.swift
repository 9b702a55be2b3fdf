public import CommandKit
import ControlAPI
import EventLoop
public import JSON

/// Sends table requests directly to a region's nodes, bypassing endpoint faults and the history.
@MainLoop public struct DirectRegionClient {
    public let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }

    /// Returns a replica's status as the region `other` reports it: empty if there is no replica,
    /// and nil if that region does not describe the table.
    public func replicaStatus(of table: String, in region: String, reportedBy other: String) async
        -> String?
    {
        guard let description = await self.describeTable(table, in: other) else { return nil }
        let replica = description.arrayMember("Replicas").first {
            $0["RegionName"]?.string == region
        }
        return replica?["ReplicaStatus"]?.string ?? ""
    }

    public func describeTable(_ table: String, in region: String) async -> JSONValue? {
        await self.sendRequest("DescribeTable", body: ["TableName": .string(table)], in: region)?[
            "Table"
        ]
    }

    /// Returns whether a table has deletion protection; nil if no node responds.
    public func hasDeletionProtection(_ table: String, in region: String) async -> Bool? {
        let response = await self.sendRequest(
            "DescribeTable",
            body: ["TableName": .string(table)],
            in: region
        )
        if response?.errorName == "ResourceNotFoundException" { return false }
        return response?["Table"].map { $0["DeletionProtectionEnabled"] == true }
    }

    /// Creates or deletes a replica, and returns the error if a retry would not help.
    ///
    /// The history records the change, because its checks depend on which regions have the table.
    public func updateReplica(
        of table: String,
        action: String,
        in region: String,
        via other: String
    ) async
        -> String?
    {
        var update: JSONValue = ["Delete": ["RegionName": .string(region)]]
        if action == "Create" {
            guard let description = await self.describeTable(table, in: other) else { return nil }
            update = CreateReplicaActionBuilder.makeCreateAction(in: region, of: description)
        }
        let body: JSONValue = ["TableName": .string(table), "ReplicaUpdates": [update]]
        let annotation = GatewayAPI.AnnotateHistoryRequest {
            ($0.text, $0.at) = ("\(action) replica of \(table) in \(region)", self.cluster.loop.now)
            $0.replica = .init {
                ($0.table, $0.region) = (table, region)
                $0.source = action == "Create" ? other : nil
            }
        }
        let response = await self.sendRequest("UpdateTable", body: body, in: other)
        // A request without a response may have been accepted, and is then not repeated.
        if response?.errorName == nil { await self.processes.addToHistory(annotation) }
        guard response?.errorName == "ValidationException" else { return nil }
        return response?.errorMessage ?? "the request was rejected."
    }

    /// Returns the first response from a ready node that is not a server error.
    public func sendRequest(_ operation: String, body: JSONValue, in region: String) async
        -> JSONValue?
    {
        let ready = self.processes.members.filter {
            $0.region == region && $0.shouldRespond && $0.condition == .ready
        }
        for node in ready {
            var request = DynamoDBRequest(operation, body, port: node.port)
            request.isControl = true
            let response = try? await DynamoDBClient(self.cluster.http).send(request).get()
            guard let response, response.status < 500 else { continue }
            return response.json == .null ? .none : .some(response.json)
        }
        return nil
    }
}
