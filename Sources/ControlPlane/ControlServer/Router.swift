public import CommandKit
public import ControlAPI
import HTTP
import JSON

/// The route table of a control API, which feeds a `RouteDispatcher` and describes itself.
@MainLoop public struct Router {
    private enum Handler {
        /// A handler that responds through the dispatcher.
        case typed(@MainLoop (RouteDispatcher, ControlRequest) async -> Void)
        case raw(RawHandler)
    }

    private typealias RawHandler = @MainLoop (ControlRequest, Router) async -> ServerResponse

    private static let indexPath = "/v1"

    private var entries: [(route: RouteDescription, handler: Handler)] = []

    private let isPublic: Bool

    /// A public API rejects unknown fields; an API between processes ignores them.
    public init(isPublic: Bool = false) { self.isPublic = isPublic }

    /// Adds a route; `invalid` can replace the error of a request that does not decode.
    public mutating func add<Request, Response>(
        _ route: Route<Request, Response>,
        invalid: @escaping (APIError) -> APIError = { $0 },
        handler: @escaping @MainLoop (Request, ControlRequest) async throws(APIError) -> Response
    ) {
        let serve = Handler.typed { dispatcher, http in
            await dispatcher.serveMatched(route, invalid: invalid) {
                (request) async throws(APIError) in
                try await handler(request, http)
            }
        }
        self.entries.append((RouteDescription(route), serve))
    }

    /// Adds a route whose handler reads the request and builds a response of `mediaType` itself.
    ///
    /// A route without a summary is internal: it takes any request, and is left out of the index
    /// and the description.
    public mutating func addRawRoute<Request, Response>(
        _ route: Route<Request, Response>,
        mediaType: String = "application/json",
        handler: @escaping @MainLoop (ControlRequest) async -> ServerResponse
    ) {
        var description = RouteDescription(route, mediaType: mediaType)
        if route.summary.isEmpty { description.rejectUnknownFields = nil }
        self.registerRoute(description) { http, _ in
            do throws(APIError) {
                _ = try route.decodeRequest(path: http.path, query: http.query, body: http.body)
            } catch {
                return .control(ControlResponse(error))
            }
            return await handler(http)
        }
    }

    /// Adds `GET /v1` and `GET /v1/openapi.json`, which also cover routes that are added later.
    public mutating func addDocumentationRoutes() {
        let index = Route<NoParameters, [String: [String]]>(
            .get,
            Self.indexPath,
            "Lists the routes."
        )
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
        var outcome: RouteOutcome?
        var dispatcher = RouteDispatcher(
            request.method,
            request.path,
            parameters: request.query,
            body: request.body
        ) { outcome = $0 }
        let entry = self.entries.first { dispatcher.match($0.route.pattern) }
        if let entry, request.isRemote, !entry.route.allowsRemote {
            let message = "\(request.method.name) \(request.path) is served only on loopback"
            return .control(.error(403, message, hint: "Send it from the cluster's machine."))
        }
        if self.isPublic, let check = entry?.route.rejectUnknownFields {
            do throws(APIError) { try check(request) } catch {
                return .control(ControlResponse(error))
            }
        }
        switch entry?.handler {
        case .typed(let serve): await serve(dispatcher, request)
        case .raw(let handle): return await handle(request, self)
        case nil: dispatcher.rejectIfUnmatched(indexPath: Self.indexPath)
        }
        guard let outcome else { preconditionFailure("no response to \(request.path)") }
        return Self.makeResponse(outcome)
    }

    private mutating func registerRoute(_ route: RouteDescription, handler: @escaping RawHandler) {
        self.entries.append((route, .raw(handler)))
    }

    private static func makeResponse(_ outcome: RouteOutcome) -> ServerResponse {
        switch outcome {
        case .message(let json): return .control(ControlResponse(200, json))
        case .encoded(let bytes): return .file(bytes, .json)
        case .failure(let error, let methods):
            var response = ControlResponse(error)
            if !methods.isEmpty {
                response.fields = "\r\nAllow: " + methods.joined(separator: ", ")
            }
            return .control(response)
        }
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
