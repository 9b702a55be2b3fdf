public import CommandKit
public import ControlAPI
import HTTP
import JSON

/// The route table of a control API, which dispatches requests and describes itself.
@MainLoop public struct Router {
    private typealias Handler = @MainLoop (ControlRequest, Router) async -> ServerResponse

    private var entries: [(route: RouteDescription, handler: Handler)] = []

    public init() {}

    /// Adds a route; `invalid` can replace the error of a request that does not decode.
    public mutating func add<Request, Response>(
        _ route: Route<Request, Response>,
        invalid: @escaping (APIError) -> APIError = { $0 },
        handler: @escaping @MainLoop (Request, ControlRequest) async throws(APIError) -> Response
    ) {
        self.registerRoute(RouteDescription(route)) { http, _ in
            let request = Result { () throws(APIError) in
                try route.decodeRequest(path: http.path, query: http.query, body: http.body)
            }
            do throws(APIError) {
                let response = try await handler(request.mapError(invalid).get(), http)
                return .control(ControlResponse(200, JSONValue(encoding: response)))
            } catch {
                return .control(ControlResponse(error.status, error.json))
            }
        }
    }

    /// Adds a route whose handler reads the request and builds a response of `mediaType` itself.
    ///
    /// A route without a summary is internal, and is left out of the index and the description.
    public mutating func addRawRoute<Request, Response>(
        _ route: Route<Request, Response>,
        mediaType: String = "application/json",
        handler: @escaping @MainLoop (ControlRequest) async -> ServerResponse
    ) {
        self.registerRoute(RouteDescription(route, mediaType: mediaType)) { http, _ in
            await handler(http)
        }
    }

    /// Adds `GET /v1` and `GET /v1/openapi.json`, which also cover routes that are added later.
    public mutating func addDocumentationRoutes() {
        let index = Route<NoParameters, [String: [String]]>(.get, "/v1", "Lists the routes.")
        self.registerRoute(RouteDescription(index)) { .control(ControlResponse(200, $1.index)) }
        let description = Route<NoParameters, JSONValue>(
            .get,
            "/v1/openapi.json",
            "Describes this API in OpenAPI 3.1."
        )
        self.registerRoute(RouteDescription(description)) { _, router in
            .control(ControlResponse(200, OpenAPIGenerator.makeDocument(router.publicRoutes)))
        }
    }

    /// Lets remote callers use a route that was added; without this they can only use GET.
    public mutating func allowRemote<Request, Response>(_ route: Route<Request, Response>) {
        guard
            let index = self.entries.firstIndex(where: {
                ($0.route.method, $0.route.path) == (route.method, route.path)
            })
        else { preconditionFailure("\(route.path) has not been added") }
        self.entries[index].route.allowsRemote = true
    }

    public func respond(to request: ControlRequest) async -> ServerResponse {
        let candidates = self.entries.filter { $0.route.matches(path: request.path) }
        guard let entry = candidates.first(where: { $0.route.method == request.method }) else {
            return .control(
                Self.noRouteResponse(
                    path: request.path,
                    allowedMethods: candidates.map(\.route.method.name)
                )
            )
        }
        guard entry.route.allowsRemote || !request.isRemote else {
            let message = "\(request.method.name) \(request.path) is served only on loopback"
            return .control(.error(403, message, hint: "Send it from the cluster's machine."))
        }
        return await entry.handler(request, self)
    }

    private mutating func registerRoute(_ route: RouteDescription, handler: @escaping Handler) {
        self.entries.append((route, handler))
    }

    private static func noRouteResponse(path: String, allowedMethods methods: [String])
        -> ControlResponse
    {
        guard !methods.isEmpty else {
            return .error(404, "no route \(path)", hint: "GET /v1 lists the routes.")
        }
        var response = ControlResponse.error(
            405,
            "\(path) does not support this method",
            hint: "Use \(methods.joined(separator: " or "))."
        )
        response.fields = "\r\nAllow: " + methods.joined(separator: ", ")
        return response
    }

    private var publicRoutes: [RouteDescription] {
        self.entries.map(\.route).filter { !$0.summary.isEmpty }
    }

    private var index: JSONValue {
        let routes = self.publicRoutes
        return .object(
            [HTTPMethod.get, .post, .put, .delete].map { method in
                let targets = routes.filter { $0.method == method }.map(\.exampleTarget)
                return .init(method.name, .array(targets.map(JSONValue.string)))
            }
        )
    }
}
