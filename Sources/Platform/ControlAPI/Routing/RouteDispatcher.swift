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
        do throws(JSONMismatch) {
            self.send(try report.decoded())
        } catch {
            self.fail(APIError(500, "the response does not fit its type: \(error)"))
        }
    }

    public func fail(_ error: APIError) { self.respond(error.status, error.json.serialized()) }
}

/// Passes one request to the handler of the first route that matches it.
///
/// A server calls `serve` for each of its routes, and then ``finish()``.
public struct RouteDispatcher {
    private let method: HTTPMethod
    private let path: String
    public let query: [(name: String, value: String)]
    private let body: [UInt8]
    private let respond: (_ status: Int, _ body: [UInt8]) -> Void
    /// The routes that did not match; nil once one has.
    private var others: [(method: HTTPMethod, path: String)]? = []

    public init(
        _ method: HTTPMethod,
        _ path: String,
        query: ArraySlice<UInt8>,
        body: [UInt8],
        respond: @escaping (_ status: Int, _ body: [UInt8]) -> Void
    ) {
        (self.method, self.path, self.body, self.respond) = (method, path, body, respond)
        self.query = PercentCoding.parameters(in: query)
    }

    /// Whether a route has matched, so that the remaining ones can be skipped.
    public var hasMatched: Bool { self.others == nil }

    public mutating func serve<Request, Response>(
        _ route: Route<Request, Response>,
        _ handle: (Request) throws(APIError) -> Response
    ) {
        self.serveLater(route) { request, reply throws(APIError) in reply.send(try handle(request))
        }
    }

    /// Serves a route whose handler either throws or uses its reply exactly once.
    public mutating func serveLater<Request, Response>(
        _ route: Route<Request, Response>,
        _ handle: (Request, RouteReply<Response>) throws(APIError) -> Void
    ) {
        guard self.others != nil, route.matches(self.method, self.path) else {
            self.others?.append((route.method, route.path))
            return
        }
        self.others = nil
        let reply = RouteReply<Response>(respond: self.respond)
        do throws(APIError) {
            try handle(route.decode(path: self.path, query: self.query, body: self.body), reply)
        } catch {
            reply.fail(error)
        }
    }

    /// Rejects the request instead of serving it.
    public func reject(_ error: APIError) { self.respond(error.status, error.json.serialized()) }

    /// Responds with 404 unless a route has matched.
    public func finish() {
        guard let others = self.others else { return }
        let routes = others.map { "\($0.method.name) \($0.path)" }.joined(separator: ", ")
        self.reject(APIError(404, "unknown route; valid routes: \(routes)"))
    }
}
