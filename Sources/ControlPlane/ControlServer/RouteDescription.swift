import ControlAPI
import HTTP
import JSON

/// A route without its generic parameters, as the route table stores it.
struct RouteDescription {
    let pattern: RoutePattern
    let summary: String
    let hasBody: Bool
    let request: any ControlAPIMessage.Type
    let response: any Decodable.Type
    let mediaType: String
    /// Whether a caller off loopback may use the route, given the token.
    var allowsRemote: Bool
    /// Nil if the route takes any request.
    var rejectUnknownFields: ((ControlRequest) throws(APIError) -> Void)?

    init<Request, Response>(
        _ route: Route<Request, Response>,
        mediaType: String = "application/json"
    ) {
        (self.pattern, self.summary, self.hasBody) = (route.pattern, route.summary, route.hasBody)
        (self.request, self.response, self.mediaType) = (Request.self, Response.self, mediaType)
        self.allowsRemote = route.method == .get
        self.rejectUnknownFields = { (http) throws(APIError) in
            try route.rejectUnknownFields(query: http.query, body: http.body)
        }
    }

    var method: HTTPMethod { self.pattern.method }
    var path: String { self.pattern.path }
    var pathParameter: (name: String, prefix: String)? { self.pattern.parameter }

    var queryParameters: [JSONTypeSchema.Member] {
        guard !self.hasBody else { return [] }
        return JSONTypeSchema(of: self.request).members.filter {
            $0.name != self.pathParameter?.name
        }
    }

    /// The route as `GET /v1` lists it, such as `/v1/conflicts?limit=N`.
    var exampleTarget: String {
        let query = self.queryParameters.map { "\($0.name)=\(Self.examplePlaceholder(for: $0))" }
        let path = self.pathParameter.map { $0.prefix + $0.name.uppercased() } ?? self.path
        return query.isEmpty ? path : path + "?" + query.joined(separator: "&")
    }

    private static func examplePlaceholder(for parameter: JSONTypeSchema.Member) -> String {
        switch (parameter.name, parameter.shape.nonNull) {
        case ("among", _): "A,B"
        case ("last", _): "SECONDS"
        case ("every", _): "MS"
        case (_, .boolean), ("idle", _): "1"
        case (_, .integer), ("id", _): "N"
        default: parameter.name.prefix(1).uppercased()
        }
    }
}
