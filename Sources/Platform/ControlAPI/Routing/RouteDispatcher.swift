public import HTTP
public import JSON

/// Sends the response to one request, at once or later.
public struct RouteReply<Response: Codable> {
    fileprivate let respond: (_ status: Int, _ body: [UInt8]) -> Void

    public func send(_ response: Response) {
        self.send(encoded: JSONValue(encoding: response).serialized())
    }

    /// Sends the response of another route that shares this one's method, path and request.
    public func send<Request, Other>(_ response: Other, as _: Route<Request, Other>) {
        RouteReply<Other>(respond: self.respond).send(response)
    }

    /// Sends a response that the handler has serialized itself, for speed.
    public func send(encoded body: [UInt8]) { self.respond(200, body) }

    /// Sends a report that a target below this one has built as JSON, if it fits the route's type.
    public func send(converting report: JSONValue) {
        do throws(JSONDecodingError) {
            self.send(try report.decoded())
        } catch {
            self.fail(APIError(500, "the response does not fit its type: \(error)"))
        }
    }

    public func fail(_ error: APIError) { self.respond(error.status, error.json.serialized()) }
}

/// Passes one request to the handler of the first route that matches it.
///
/// A server calls `serve` for each of its routes, and then ``rejectIfUnmatched()``.
public struct RouteDispatcher {
    private let method: HTTPMethod
    private let path: String
    public let query: [(name: String, value: String)]
    private let body: [UInt8]
    private let respond: (_ status: Int, _ body: [UInt8]) -> Void
    /// The routes that did not match; nil once one has.
    private var unmatchedRoutes: [(method: HTTPMethod, path: String)]? = []

    public init(
        _ method: HTTPMethod,
        _ path: String,
        query: ArraySlice<UInt8>,
        body: [UInt8],
        respond: @escaping (_ status: Int, _ body: [UInt8]) -> Void
    ) {
        (self.method, self.path, self.body, self.respond) = (method, path, body, respond)
        self.query = PercentCoding.parseQueryParameters(in: query)
    }

    /// Whether a route has matched, so that the remaining ones can be skipped.
    public var hasMatched: Bool { self.unmatchedRoutes == nil }

    public mutating func serve<Request, Response>(
        _ route: Route<Request, Response>,
        _ handle: (Request) throws(APIError) -> Response
    ) {
        self.serveAsync(route) { request, reply throws(APIError) in reply.send(try handle(request))
        }
    }

    /// Serves a route whose handler either throws or uses its reply exactly once.
    public mutating func serveAsync<Request, Response>(
        _ route: Route<Request, Response>,
        _ handle: (Request, RouteReply<Response>) throws(APIError) -> Void
    ) {
        guard self.unmatchedRoutes != nil, route.matches(method: self.method, path: self.path)
        else {
            self.unmatchedRoutes?.append((route.method, route.path))
            return
        }
        self.unmatchedRoutes = nil
        let reply = RouteReply<Response>(respond: self.respond)
        do throws(APIError) {
            try handle(
                route.decodeRequest(path: self.path, query: self.query, body: self.body),
                reply
            )
        } catch {
            reply.fail(error)
        }
    }

    /// Rejects the request instead of serving it.
    public func reject(_ error: APIError) { self.respond(error.status, error.json.serialized()) }

    /// Responds with 404 unless a route has matched.
    public func rejectIfUnmatched() {
        guard let others = self.unmatchedRoutes else { return }
        let routes = others.map { "\($0.method.name) \($0.path)" }.joined(separator: ", ")
        self.reject(APIError(404, "unknown route; valid routes: \(routes)"))
    }
}
