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
    public func findTable(_ table: String, in region: String) async throws(ClusterError)
        -> JSONValue?
    {
        let deadline = self.loop.now + Self.timeout
        while true {
            let found = try await self.describeTable(table, in: region)
            guard found?["TableStatus"]?.string == "DELETING", self.loop.now < deadline else {
                return found
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// `DescribeTable`; nil where there is none.
    public func describeTable(
        _ table: String,
        in region: String
    ) async throws(ClusterError) -> JSONValue? {
        let response = try await self.sendRequest(
            "DescribeTable",
            body: ["TableName": .string(table)],
            in: region
        )
        if response.status == 400, response.json?.errorName == "ResourceNotFoundException" {
            return nil
        }
        return try self.parseResponse(response, operation: "DescribeTable", region: region)["Table"]
    }

    /// The attribute of a table's time to live.
    public func ttlAttribute(of table: String, in region: String) async throws(ClusterError)
        -> String?
    {
        let query: JSONValue = ["TableName": .string(table)]
        let response = try await self.callOperation("DescribeTimeToLive", query, in: region)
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
            let description = try? await self.describeTable(table, in: region)
            let active =
                (description?.arrayMember("Replicas") ?? []).filter {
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
    public func callOperation(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> JSONValue {
        let response = try await self.sendRequest(operation, body: body, in: region)
        return try self.parseResponse(response, operation: operation, region: region)
    }

    private func sendRequest(
        _ operation: String,
        body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> HTTPClientResponse {
        guard let port = self.ports.first(where: { $0.region == region })?.port else {
            let known = self.ports.map(\.region).joined(separator: ", ")
            throw ClusterError("there is no region \(region)", hint: "Regions are \(known).")
        }
        guard
            case .success(let response) = await self.http.callDynamoDB(
                operation,
                body: body,
                port: port
            )
        else {
            throw ClusterError(
                DynamoDBError.noResponse.summary(of: operation, in: region),
                hint: "Check the cluster: atoll status"
            )
        }
        return response
    }

    private func parseResponse(
        _ response: HTTPClientResponse,
        operation: String,
        region: String
    ) throws(ClusterError) -> JSONValue {
        let json = response.json
        let error = DynamoDBError(
            status: response.status,
            json: json,
            defaultMessage: response.text
        )
        if let error { throw ClusterError(error.summary(of: operation, in: region), hint: "") }
        return json ?? .null
    }
}
