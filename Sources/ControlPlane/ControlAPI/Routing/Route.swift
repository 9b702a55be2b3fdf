public import HTTP
public import JSON
import Synchronization

/// One operation of a control API: its method and path, and the types that it exchanges.
///
/// A GET or DELETE request carries its members as query parameters, and any other as a JSON body.
/// A path that ends in `{name}` carries that member.
public struct Route<Request: ControlAPIMessage, Response: Codable & Sendable>: Sendable {
    public let pattern: RoutePattern
    /// One sentence for the API reference.
    public let summary: String
    private let shape = RequestSchemaCache()

    public init(_ method: HTTPMethod, _ path: String, _ summary: String) {
        self.pattern = RoutePattern(method, path)
        self.summary = summary
    }

    public var method: HTTPMethod { self.pattern.method }
    public var path: String { self.pattern.path }
    public var hasBody: Bool { self.method == .post || self.method == .put }

    // MARK: Clients

    /// Returns the request target and the body that send `request`.
    public func encodeRequest(_ request: Request) -> (target: String, body: JSONValue?) {
        if Request.self == NoParameters.self, !self.hasBody { return (self.path, nil) }
        let json = JSONValue(encoding: request)
        guard !self.hasBody else { return (self.path, json) }
        var (path, query) = (self.path, [String]())
        for member in json.members ?? [] where member.value != .null {
            let text = PercentCoding.encoded(
                member.value.string ?? member.value.bool.map { $0 ? "1" : "0" }
                    ?? member.value.prettyPrinted()
            )
            if let parameter = self.pattern.parameter, parameter.name == member.name {
                path = parameter.prefix + text
            } else {
                query.append("\(member.name)=\(text)")
            }
        }
        return (query.isEmpty ? path : path + "?" + query.joined(separator: "&"), nil)
    }

    // MARK: Servers

    /// Decodes a request whose method and path match this route.
    ///
    /// An unknown member is ignored, because a later version may have added it. The public API
    /// calls ``rejectUnknownFields(query:body:)`` first.
    public func decodeRequest(path: String, query: [(name: String, value: String)], body: [UInt8])
        throws(APIError) -> Request
    {
        guard Request.self != NoParameters.self else { return Request() }
        var json =
            try self.hasBody
            ? Self.parseBody(body) : Self.queryToJSON(query, members: self.requestMembers)
        if let parameter = self.pattern.parameter {
            json[parameter.name] = .string(String(path.dropFirst(parameter.prefix.count)))
        }
        do throws(JSONDecodingError) {
            return try json.decoded()
        } catch {
            throw APIError(400, error.description)
        }
    }

    var requestMembers: [JSONTypeSchema.Member] { self.shape.members(of: Request.self) }

    static func parseBody(_ body: [UInt8]) throws(APIError) -> JSONValue {
        guard !body.isEmpty else { return [:] }
        do throws(JSONError) {
            return try JSONValue(parsing: body)
        } catch {
            throw APIError(400, "the body is not valid JSON at byte \(error.offset)")
        }
    }

    /// Converts query parameters to members of the declared types; the first of a name counts.
    private static func queryToJSON(
        _ query: [(name: String, value: String)],
        members: [JSONTypeSchema.Member]
    ) -> JSONValue {
        var json: JSONValue = [:]
        for (name, text) in query where json[name] == nil {
            switch members.first(where: { $0.name == name })?.shape.nonNull {
            case .integer, .number: json[name] = .number(text)
            case .boolean where ["1", "true"].contains(text): json[name] = true
            case .boolean where ["0", "false"].contains(text): json[name] = false
            default: json[name] = .string(text)
            }
        }
        return json
    }
}

/// The members of a route's request type, which take longer to derive than a request to decode.
private final class RequestSchemaCache: Sendable {
    private let known = Mutex<[JSONTypeSchema.Member]?>(nil)

    func members(of type: any Decodable.Type) -> [JSONTypeSchema.Member] {
        if let members = self.known.withLock({ $0 }) { return members }
        let members = JSONTypeSchema(of: type).members
        self.known.withLock { $0 = members }
        return members
    }
}

extension HTTPMethod {
    /// The method as it is written in a request line.
    public var name: String {
        switch self {
        case .get: "GET"
        case .head: "HEAD"
        case .post: "POST"
        case .put: "PUT"
        case .delete: "DELETE"
        case .options: "OPTIONS"
        case .other: "OTHER"
        }
    }
}
