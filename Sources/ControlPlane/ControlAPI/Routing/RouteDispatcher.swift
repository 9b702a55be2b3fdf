public import HTTP
public import JSON

/// The response to a dispatched request, which the server writes to its connection.
public enum RouteOutcome {
    case message(JSONValue)
    /// A message that its handler has already serialized.
    case encoded([UInt8])
    /// An error; status 405 comes with the methods for the `Allow` header.
    case failure(APIError, allowedMethods: [String] = [])
}

/// Sends the response to one request, at once or later.
public struct RouteReply<Response: Codable> {
    fileprivate let respond: (RouteOutcome) -> Void

    public func send(_ response: Response) {
        self.respond(.message(JSONValue(encoding: response)))
    }

    /// Sends the response of another route that shares this one's method, path and request.
    public func send<Request, Other>(_ response: Other, as _: Route<Request, Other>) {
        RouteReply<Other>(respond: self.respond).send(response)
    }

    /// Sends a response that the handler has serialized itself, for speed.
    public func send(encoded body: [UInt8]) { self.respond(.encoded(body)) }

    /// Sends a report that a target below this one has built as JSON, if it fits the route's type.
    public func send(converting report: JSONValue) {
        do throws(JSONDecodingError) {
            self.send(try report.decoded())
        } catch {
            self.fail(APIError(500, "the response does not fit its type: \(error)"))
        }
    }

    public func fail(_ error: APIError) { self.respond(.failure(error)) }
}

/// The last request that a route decoded, which saves decoding a poll that repeats it.
public struct LastRequest<Request> {
    fileprivate var path = ""
    fileprivate var query: [(name: String, value: String)] = []
    fileprivate var body: [UInt8] = []
    fileprivate var decoded: Request?

    public init() {}
}

/// Passes one request to the handler of the first route that matches it.
///
/// A server calls `serve` for each of its routes, and then ``rejectIfUnmatched(indexPath:)``. A
/// server with a route table calls `match` for each entry instead, and then `serveMatched`.
public struct RouteDispatcher {
    /// The error for a request without the header that a form in a browser cannot send.
    public static let missingControlHeader = APIError(
        403,
        "a request that changes state needs the header x-atoll-control: 1"
    )

    private let method: HTTPMethod
    private let path: String
    public let query: [(name: String, value: String)]
    private let body: [UInt8]
    private let respond: (RouteOutcome) -> Void
    /// The routes that did not match; nil once one has.
    private var unmatchedRoutes: [RoutePattern]? = []

    public init(
        _ method: HTTPMethod,
        _ path: String,
        parameters: [(name: String, value: String)],
        body: [UInt8],
        respond: @escaping (RouteOutcome) -> Void
    ) {
        (self.method, self.path, self.query, self.body) = (method, path, parameters, body)
        self.respond = respond
    }

    /// Creates a dispatcher that parses the query and serializes the response.
    public init(
        _ method: HTTPMethod,
        _ path: String,
        query: ArraySlice<UInt8>,
        body: [UInt8],
        respond: @escaping (_ status: Int, _ body: [UInt8]) -> Void
    ) {
        let parameters = PercentCoding.parseQueryParameters(in: query)
        self.init(method, path, parameters: parameters, body: body) { outcome in
            switch outcome {
            case .message(let json): respond(200, json.serialized())
            case .encoded(let bytes): respond(200, bytes)
            case .failure(let error, _): respond(error.status, error.json.serialized())
            }
        }
    }

    /// Whether a route has matched, so that the remaining ones can be skipped.
    public var hasMatched: Bool { self.unmatchedRoutes == nil }

    /// Rejects a POST without the control header, and returns whether the request may proceed.
    public func checkControlHeader(isPresent: Bool) -> Bool {
        if isPresent || self.method != .post { return true }
        self.reject(Self.missingControlHeader)
        return false
    }

    /// Returns whether this is the first route that matches, which the caller must then serve.
    public mutating func match(_ pattern: RoutePattern) -> Bool {
        guard !self.hasMatched, pattern.matches(method: self.method, path: self.path) else {
            self.unmatchedRoutes?.append(pattern)
            return false
        }
        self.unmatchedRoutes = nil
        return true
    }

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
        guard self.match(route.pattern), let request = self.decodeOrReject(route) else { return }
        let reply = RouteReply<Response>(respond: self.respond)
        do throws(APIError) { try handle(request, reply) } catch { reply.fail(error) }
    }

    /// Serves a polled route, and decodes the request only if it differs from `last`.
    public mutating func serveAsync<Request, Response>(
        _ route: Route<Request, Response>,
        reusing last: inout LastRequest<Request>,
        _ handle: (Request, RouteReply<Response>) -> Void
    ) {
        guard self.match(route.pattern) else { return }
        if last.decoded == nil || last.path != self.path || last.body != self.body
            || !last.query.elementsEqual(self.query, by: ==)
        {
            (last.path, last.query, last.body) = (self.path, self.query, self.body)
            last.decoded = self.decodeOrReject(route)
        }
        guard let request = last.decoded else { return }
        handle(request, RouteReply(respond: self.respond))
    }

    /// Serves the route that has matched with a handler that can suspend.
    ///
    /// `invalid` can replace the error of a request that does not decode.
    public func serveMatched<Request, Response>(
        _ route: Route<Request, Response>,
        invalid: (APIError) -> APIError,
        handle: (Request) async throws(APIError) -> Response
    ) async {
        guard let request = self.decodeOrReject(route, invalid: invalid) else { return }
        let reply = RouteReply<Response>(respond: self.respond)
        do throws(APIError) { reply.send(try await handle(request)) } catch { reply.fail(error) }
    }

    /// Rejects the request instead of serving it.
    public func reject(_ error: APIError) { self.respond(.failure(error)) }

    /// Responds with an error unless a route has matched.
    ///
    /// An API that lists its routes at `indexPath` responds with 405 if only the method is wrong.
    /// Any other API always responds with 404, and lists its routes in the error.
    public func rejectIfUnmatched(indexPath: String? = nil) {
        guard let others = self.unmatchedRoutes else { return }
        guard let indexPath else {
            let routes = others.map { "\($0.method.name) \($0.path)" }.joined(separator: ", ")
            return self.reject(APIError(404, "unknown route; valid routes: \(routes)"))
        }
        let methods = others.filter { $0.matches(path: self.path) }.map(\.method.name)
        guard !methods.isEmpty else {
            let hint = "GET \(indexPath) lists the routes."
            return self.reject(APIError(404, "no route \(self.path)", hint: hint))
        }
        let hint = "Use \(methods.joined(separator: " or "))."
        let error = APIError(405, "\(self.path) does not support this method", hint: hint)
        self.respond(.failure(error, allowedMethods: methods))
    }

    private func decodeOrReject<Request, Response>(
        _ route: Route<Request, Response>,
        invalid: (APIError) -> APIError = { $0 }
    ) -> Request? {
        do throws(APIError) {
            return try route.decodeRequest(path: self.path, query: self.query, body: self.body)
        } catch {
            self.reject(invalid(error))
            return nil
        }
    }
}
