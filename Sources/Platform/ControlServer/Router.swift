public import CommandKit
public import ControlAPI
public import HTTP
import JSON

/// The route table of a control API, which dispatches each request to its handler.
@MainLoop public struct Router {
    private struct Entry {
        var matches: (HTTPMethod, String) -> Bool
        var answer: @MainLoop (ControlRequest) async -> ControlAnswer
    }

    private var entries: [Entry] = []

    public init() {}

    /// Adds a route; `invalid` can replace the error of a request that does not decode.
    public mutating func add<Request, Response>(
        _ route: Route<Request, Response>,
        invalid: @escaping (APIError) -> APIError = { $0 },
        handler: @escaping @MainLoop (Request, ControlRequest) async throws(APIError) -> Response
    ) {
        let entry = Entry(matches: route.matches) { http in
            let request = Result { () throws(APIError) in
                try route.decode(path: http.path, query: http.query, body: http.body)
            }
            do throws(APIError) {
                let response = try await handler(request.mapError(invalid).get(), http)
                return ControlAnswer(200, JSONValue(encoding: response))
            } catch {
                return ControlAnswer(error.status, error.json)
            }
        }
        self.entries.append(entry)
    }

    public mutating func addUntyped(
        _ method: HTTPMethod,
        _ path: String,
        handler: @escaping @MainLoop (ControlRequest) async -> ControlAnswer
    ) {
        let matches =
            { $0 == method && (path.hasSuffix("/") ? $1.hasPrefix(path) : $1 == path) }
            as (HTTPMethod, String) -> Bool
        self.entries.append(Entry(matches: matches, answer: handler))
    }

    public func answer(_ request: ControlRequest) async -> ControlAnswer {
        guard let entry = self.entries.first(where: { $0.matches(request.method, request.path) })
        else { return .error(404, "no route \(request.path)", hint: "GET /v1 lists the routes.") }
        return await entry.answer(request)
    }
}
