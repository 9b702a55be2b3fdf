import HTTP
import JSON
import Primitives
import Services

/// Converts a function's result to the response that API Gateway sends.
enum ProxyResponse {
    /// A result that does not have the format of a proxy integration.
    struct FormatError: Error {
        var reason: String
    }

    private static let restMembers: Set = [
        "statusCode", "headers", "multiValueHeaders", "body", "isBase64Encoded", "base64Encoded",
    ]
    /// The headers that the server sets for its own connection.
    private static let droppedHeaders: Set = ["connection", "content-length", "transfer-encoding"]

    static func convert(_ result: [UInt8], of route: HTTPRoute, accept: String?)
        throws(FormatError) -> OutgoingResponse
    {
        guard let json = try? JSONValue(parsing: result) else {
            throw FormatError(reason: "it is not JSON")
        }
        if route.payload == .version2, json["statusCode"] == nil {
            var response = OutgoingResponse(200, json: json)
            response.body = json.string.map { Array($0.utf8) } ?? result
            return response
        }
        guard let members = json.members else { throw FormatError(reason: "it is not an object") }
        if route.api == .rest,
            let extra = members.first(where: { !self.restMembers.contains($0.name) })
        {
            throw FormatError(reason: "it has the unknown member \(extra.name)")
        }
        let code = json["statusCode"].flatMap(self.scalarText) ?? (route.api == .rest ? "200" : "")
        guard let status = Int(code), (200...599).contains(status) else {
            throw FormatError(reason: "its statusCode is not a number from 200 to 599")
        }
        var response = OutgoingResponse(status: status)
        response.headers = try self.readHeaders(of: json, route: route)
        if let body = json["body"], body != .null {
            guard let text = self.scalarText(body) else {
                throw FormatError(reason: "its body is not a string")
            }
            response.body = Array(text.utf8)
        }
        let isEncoded = (json["isBase64Encoded"] ?? json["base64Encoded"]).flatMap(self.scalarText)
        guard isEncoded == "true",
            route.api != .rest || route.isBinaryMediaType(HTTPRoute.mediaType(in: accept))
        else { return response }
        guard let bytes = response.body.withUnsafeBytes({ try? Base64.decode($0) }) else {
            throw FormatError(reason: "its body is not Base64")
        }
        response.body = bytes
        return response
    }

    private static func readHeaders(of json: JSONValue, route: HTTPRoute) throws(FormatError)
        -> [(name: String, value: String)]
    {
        var pairs = (json["headers"]?.members ?? []).map { ($0.name, $0.value) }
        if route.payload == .version2 {
            pairs += json.arrayMember("cookies").map { ("Set-Cookie", $0) }
        } else {
            let single = pairs
            for member in json["multiValueHeaders"]?.members ?? [] {
                guard route.api != .rest || member.value.array != nil || member.value == .null
                else {
                    throw FormatError(reason: "its multiValueHeaders \(member.name) is no list")
                }
                pairs += (member.value.array ?? [member.value]).map { (member.name, $0) }.filter {
                    pair in !single.contains { $0 == pair }
                }
            }
        }
        var headers: [(name: String, value: String)] = []
        for (name, value) in pairs
        where value != .null && !self.droppedHeaders.contains(name.lowercased()) {
            guard let text = self.scalarText(value),
                text.utf8.allSatisfy(HTTPSyntax.isFieldContent),
                !name.isEmpty, name.utf8.allSatisfy(HTTPSyntax.isToken)
            else { throw FormatError(reason: "its header \(name) is not valid") }
            headers.append((name, text))
        }
        guard !headers.contains(where: { $0.name.lowercased() == "content-type" }) else {
            return headers
        }
        let type = route.api == .http ? "text/plain; charset=utf-8" : "application/json"
        return headers + [("Content-Type", type)]
    }

    private static func scalarText(_ value: JSONValue) -> String? {
        value.string ?? value.numberText ?? value.bool.map { String($0) }
    }
}

/// The responses that each front end sends when a function does not supply one.
extension HTTPRoute.API {
    private static func makeResponse(_ status: Int, _ message: String) -> OutgoingResponse {
        OutgoingResponse(status, json: ["message": .string(message)])
    }

    /// The time after which the front end stops waiting for a function.
    var timeout: Nanoseconds {
        switch self {
        case .rest: .seconds(29)
        case .http: .seconds(30)
        case .functionURL: .seconds(900)
        }
    }

    /// The function raised an error, crashed, exceeded its timeout or returned a malformed result.
    var functionError: OutgoingResponse {
        switch self {
        case .rest: Self.makeResponse(502, "Internal server error")
        case .http: Self.makeResponse(500, "Internal Server Error")
        case .functionURL: OutgoingResponse(status: 502, body: Array("Internal Server Error".utf8))
        }
    }

    /// The front end's own timeout ended first.
    var integrationTimeout: OutgoingResponse {
        switch self {
        case .rest: Self.makeResponse(504, "Endpoint request timed out")
        case .http: Self.makeResponse(503, "Service Unavailable")
        case .functionURL: self.functionError
        }
    }

    /// Lambda rejected the invocation.
    var throttled: OutgoingResponse {
        switch self {
        case .rest: Self.makeResponse(500, "Internal server error")
        case .http: Self.makeResponse(503, "Service Unavailable")
        case .functionURL: Self.makeResponse(429, "Rate Exceeded.")
        }
    }

    var unknownRoute: OutgoingResponse {
        self == .rest
            ? Self.makeResponse(403, "Missing Authentication Token")
            : Self.makeResponse(404, "Not Found")
    }
}
