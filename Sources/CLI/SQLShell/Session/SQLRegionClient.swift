import CommandKit
import HTTPClient
import JSON

/// When a version was written, and where.
struct ItemVersionOrigin: Equatable {
    var time: UInt64
    var region: String
}

/// Sends requests to the endpoints of a cluster's regions, concurrently.
struct SQLRegionClient {
    let cluster: ClusterState
    /// The request timeout, in milliseconds.
    var timeout: UInt64 = 10_000

    struct Request: Sendable {
        var region: String
        var operation: String
        var body: JSONValue
        var wantsTimestamp = false
    }

    struct Response: Sendable {
        var json: JSONValue
        /// The latency, in nanoseconds.
        var elapsed: UInt64
        /// The item's timestamp as `time.rank`, if it was requested.
        var timestamp: String
    }

    var regions: [String] { self.cluster.regions.map(\.name) }

    func send(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) throws(ClusterError) -> Result<Response, DynamoDBError> {
        try self.send([Request(region: region, operation: operation, body: body)])[0]
    }

    /// Sends a request, reporting a failure to start the event loop as a rejection.
    func sendCatchingErrors(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) -> Result<Response, DynamoDBError> {
        do throws(ClusterError) {
            return try self.send(operation, body, in: region)
        } catch {
            return .failure(DynamoDBError(noResponse: error.message, isUnknown: false))
        }
    }

    func send(_ requests: [Request]) throws(ClusterError) -> [Result<Response, DynamoDBError>] {
        let calls = requests.map { query in
            HTTPClient.DynamoDBCall(
                query.operation,
                query.body,
                port: self.cluster.regions.first { $0.name == query.region }?.port ?? 0,
                includesTimestamp: query.wantsTimestamp
            )
        }
        let timeout = self.timeout
        let results = try MainLoop.run { loop in
            await HTTPClient(loop).callDynamoDB(
                calls,
                timeoutMilliseconds: timeout,
                until: { InterruptSignal.wasReceived }
            )
        }
        return results.map(Self.parseHTTPResult)
    }

    private static func parseHTTPResult(_ result: HTTPResult) -> Result<Response, DynamoDBError> {
        switch result {
        case .failure(let failure):
            return .failure(
                DynamoDBError(noResponse: failure.description, isUnknown: failure != .refused)
            )
        case .success(let response):
            let json = response.json ?? .null
            let status = response.status
            if let error = DynamoDBError(
                status: status,
                json: json,
                defaultMessage: "status \(status)"
            ) {
                return .failure(error)
            }
            return .success(
                Response(json: json, elapsed: response.elapsed, timestamp: response.timestamp)
            )
        }
    }

    /// Parses a timestamp into its time and region, or returns nil if it is malformed.
    func parseTimestamp(_ timestamp: String) -> ItemVersionOrigin? {
        let parts = timestamp.split(separator: ".")
        // Regions have ports in the order of their ranks.
        let byRank = self.cluster.regions.sorted { $0.port < $1.port }
        guard parts.count == 2, let time = UInt64(parts[0]), let rank = Int(parts[1]),
            rank < byRank.count
        else { return nil }
        return ItemVersionOrigin(time: time, region: byRank[rank].name)
    }
}
