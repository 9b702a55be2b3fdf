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

    /// An error response, or the lack of a response.
    struct Rejection: Error, Equatable {
        /// The error's name, which is empty if the region did not respond.
        var name = ""
        var message: String
        /// Whether the request may have been applied, or may still be.
        var isUnknown = false
    }

    var regions: [String] { self.cluster.regions.map(\.name) }

    func send(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) throws(ClusterError) -> Result<Response, Rejection> {
        try self.send([Request(region: region, operation: operation, body: body)])[0]
    }

    /// Sends a request, reporting a failure to start the event loop as a rejection.
    func sendCatchingErrors(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) -> Result<Response, Rejection> {
        do throws(ClusterError) {
            return try self.send(operation, body, in: region)
        } catch {
            return .failure(Rejection(message: error.message))
        }
    }

    func send(_ requests: [Request]) throws(ClusterError) -> [Result<Response, Rejection>] {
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
            await HTTPClient(loop).dynamoDB(
                calls,
                timeoutMilliseconds: timeout,
                until: { Interrupt.wasReceived }
            )
        }
        return results.map(Self.result)
    }

    private static func result(_ result: HTTPResult) -> Result<Response, Rejection> {
        switch result {
        case .failure(let failure):
            return .failure(
                Rejection(message: failure.description, isUnknown: failure != .refused)
            )
        case .success(let response):
            let json = response.json ?? .null
            guard response.status == 200 else {
                return .failure(
                    Rejection(
                        name: json.errorName ?? "",
                        message: json.errorMessage ?? "status \(response.status)",
                        isUnknown: response.status >= 500
                    )
                )
            }
            return .success(Response(json: json, elapsed: response.elapsed, timestamp: response.timestamp))
        }
    }

    /// Parses a timestamp into its time and region, or returns nil if it is malformed.
    func origin(ofTimestamp timestamp: String) -> ItemVersionOrigin? {
        let parts = timestamp.split(separator: ".")
        // Regions have ports in the order of their ranks.
        let byRank = self.cluster.regions.sorted { $0.port < $1.port }
        guard parts.count == 2, let time = UInt64(parts[0]), let rank = Int(parts[1]),
            rank < byRank.count
        else { return nil }
        return ItemVersionOrigin(time: time, region: byRank[rank].name)
    }
}
