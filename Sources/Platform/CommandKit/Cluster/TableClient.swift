public import EventLoop
import HTTPClient
public import JSON

/// Asks the endpoints of a cluster's regions about tables.
@MainLoop public final class TableClient {
    /// Where clients ask, by region.
    private let ports: [(region: String, port: UInt16)]
    private let loop: EventLoop
    private let http: HTTPClient

    private static let patience: UInt64 = 60_000_000_000

    public init(_ cluster: ClusterState, on loop: EventLoop) {
        self.ports = cluster.regions.map { ($0.name, $0.port) }
        self.loop = loop
        self.http = HTTPClient(loop)
    }

    /// A table that is there, and stays: one that is just going is waited for.
    public func find(_ table: String, in region: String) async throws(ClusterError) -> JSONValue? {
        let deadline = self.loop.now + Self.patience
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
        let answer = try await self.send("DescribeTable", ["TableName": .string(table)], in: region)
        if answer.status == 400, answer.json?.errorName == "ResourceNotFoundException" {
            return nil
        }
        return try self.result(of: answer, "DescribeTable", region)["Table"]
    }

    /// The attribute of a table's time to live.
    public func expiry(of table: String, in region: String) async throws(ClusterError) -> String? {
        let question: JSONValue = ["TableName": .string(table)]
        let answer = try await self.ask("DescribeTimeToLive", question, in: region)
        return answer["TimeToLiveDescription"]?["AttributeName"]?.string
    }

    /// Returns when a table and its replicas are active.
    public func wait(
        for table: String,
        in region: String,
        replicas: [String]
    ) async throws(ClusterError) {
        let deadline = self.loop.now + Self.patience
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

    /// Asks for any operation; a refusal is thrown.
    public func ask(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> JSONValue {
        let answer = try await self.send(operation, body, in: region)
        return try self.result(of: answer, operation, region)
    }

    private func send(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) async throws(ClusterError) -> HTTPAnswer {
        guard let port = self.ports.first(where: { $0.region == region })?.port else {
            let known = self.ports.map(\.region).joined(separator: ", ")
            throw ClusterError("there is no region \(region)", hint: "Regions are \(known).")
        }
        guard case .success(let answer) = await self.http.dynamoDB(operation, body, port: port)
        else {
            throw ClusterError(
                "\(region) did not respond to \(operation)",
                hint: "Check the cluster: atoll status"
            )
        }
        return answer
    }

    private func result(
        of answer: HTTPAnswer,
        _ operation: String,
        _ region: String
    ) throws(ClusterError) -> JSONValue {
        if answer.status == 200 { return answer.json ?? .null }
        let message = answer.json?.errorMessage ?? answer.text
        throw ClusterError("\(region) rejected \(operation): \(message)", hint: "")
    }
}
