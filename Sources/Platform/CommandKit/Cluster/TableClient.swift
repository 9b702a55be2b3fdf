public import EventLoop
import HTTPClient
public import JSON

/// Sends table requests to a cluster's regional endpoints.
@MainLoop public final class TableClient {
    /// The endpoint port of each region.
    private let ports: [(region: String, port: UInt16)]
    private let loop: EventLoop
    private let http: HTTPClient

    private static let timeout: UInt64 = 60_000_000_000

    public init(_ cluster: ClusterState, on loop: EventLoop) {
        self.ports = cluster.regions.map { ($0.name, $0.port) }
        self.loop = loop
        self.http = HTTPClient(loop)
    }

    /// Describes a table, first waiting for a deletion in progress to finish.
    public func find(_ table: String, in region: String) async throws(ClusterError) -> JSONValue? {
        let deadline = self.loop.now + Self.timeout
        while true {
            let found = try await self.describe(table, in: region)
            guard found?["TableStatus"]?.string == "DELETING", self.loop.now < deadline else {
                return found
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// `DescribeTable`; nil where there is none.
    public func describe(
        _ table: String,
        in region: String
    ) async throws(ClusterError) -> JSONValue? {
        let response = try await self.send("DescribeTable", ["TableName": .string(table)], in: region)
        if response.status == 400, response.json?.errorName == "ResourceNotFoundException" {
            return nil
        }
        return try self.result(of: response, "DescribeTable", region)["Table"]
    }

    /// The attribute of a table's time to live.
    public func ttlAttribute(of table: String, in region: String) async throws(ClusterError) -> String? {
        let query: JSONValue = ["TableName": .string(table)]
        let response = try await self.call("DescribeTimeToLive", query, in: region)
        return response["TimeToLiveDescription"]?["AttributeName"]?.string
    }

    /// Returns when a table and its replicas are active.
    public func waitUntilActive(
        _ table: String,
        in region: String,
        replicas: [String]
    ) async throws(ClusterError) {
        let deadline = self.loop.now + Self.timeout
        while true {
            let description = try? await self.describe(table, in: region)
            let active =
                (description?.list("Replicas") ?? []).filter {
                    $0["ReplicaStatus"]?.string == "ACTIVE"
                }.compactMap { $0["RegionName"]?.string } + [region]
            if description?["TableStatus"]?.string == "ACTIVE",
                replicas.allSatisfy(active.contains)
            {
                return
            }
            guard self.loop.now < deadline else {
                throw ClusterError(
                    "\(table) in \(region) is not active after a minute",
                    hint: "Check the cluster: atoll status"
                )
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// Calls an operation, and throws if it is rejected.
    public func call(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> JSONValue {
        let response = try await self.send(operation, body, in: region)
        return try self.result(of: response, operation, region)
    }

    private func send(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> HTTPClientResponse {
        guard let port = self.ports.first(where: { $0.region == region })?.port else {
            let known = self.ports.map(\.region).joined(separator: ", ")
            throw ClusterError("there is no region \(region)", hint: "Regions are \(known).")
        }
        guard case .success(let response) = await self.http.dynamoDB(operation, body, port: port)
        else {
            throw ClusterError(
                DynamoDBError.noResponse.summary(of: operation, in: region),
                hint: "Check the cluster: atoll status"
            )
        }
        return response
    }

    private func result(
        of response: HTTPClientResponse,
        _ operation: String,
        _ region: String
    ) throws(ClusterError) -> JSONValue {
        let json = response.json
        let error = DynamoDBError(status: response.status, json: json, defaultMessage: response.text)
        if let error { throw ClusterError(error.summary(of: operation, in: region), hint: "") }
        return json ?? .null
    }
}
