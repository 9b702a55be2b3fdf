public import CommandKit
public import ControlAPI
public import EventLoop
import JSON

extension HTTPClient {
    /// Calls a route of a cluster, and throws the cluster's own error if it fails.
    @discardableResult public func callControlAPI<Request, Response>(
        _ route: ControlAPI.Route<Request, Response>,
        _ request: Request = Request(),
        port: UInt16,
        timeoutMilliseconds: UInt64 = 120_000
    ) async throws(ClusterError) -> Response {
        let json = try await self.sendToCluster(
            route.makeRequest(request, port: port, timeoutMilliseconds: timeoutMilliseconds)
        )
        do throws(JSONDecodingError) {
            return try json.decoded()
        } catch {
            throw ClusterError(
                "cannot read the cluster's response to \(route.path): \(error)",
                hint: "The cluster may run another version of Atoll. Restart it with this one."
            )
        }
    }

    func sendToCluster(_ request: HTTPClient.Request) async throws(ClusterError) -> JSONValue {
        switch await self.send(request) {
        case .success(let response) where response.status == 200: return response.json ?? .null
        case .success(let response):
            throw ClusterError(
                (response.json?["error"] ?? response.json?["message"])?.string
                    ?? "the cluster returned HTTP \(response.status)",
                hint: response.json?["hint"]?.string ?? ""
            )
        case .failure(let failure):
            throw ClusterError("the cluster did not respond: \(failure.description)", hint: "")
        }
    }
}
