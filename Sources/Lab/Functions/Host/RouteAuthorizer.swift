import JSON
import Primitives
import ServiceRouting
import Services

/// The kind of a route's authorizer, which decides where an event has the caller's claims.
///
/// Atoll runs no authorizer. A journey supplies the claims in a header of its call.
enum RouteAuthorizer: String, Codable, Sendable {
    case cognito, jwt, lambda
    /// A JWT authorizer on a route that requires a scope; only its events list the scopes.
    case scopedJWT

    /// Returns the `authorizer` member of an event's `requestContext`.
    func makeContext(_ claims: JSONValue, of route: HTTPRoute) -> JSONValue {
        let isVersion2 = route.payload == .version2
        switch self {
        case .cognito:
            return ["claims": Self.stringify(claims) { $0.joined(separator: ",") }]
        case .jwt, .scopedJWT:
            let scope = claims["scope"] ?? claims["scp"]
            let scopes =
                scope?.array
                ?? scope?.string?.split(separator: " ").map {
                    .string(String($0))
                }
            let token: JSONValue = [
                "claims": Self.stringify(claims) { "[" + $0.joined(separator: " ") + "]" },
                "scopes": self == .scopedJWT ? .array(scopes ?? []) : .null,
            ]
            return isVersion2 ? ["jwt": token] : token
        case .lambda:
            guard route.api == .rest else { return isVersion2 ? ["lambda": claims] : claims }
            var context = Self.stringify(claims) { $0.joined(separator: ",") }
            context["principalId"] = context["principalId"] ?? context["sub"] ?? "customer"
            context["integrationLatency"] = .integer(0)
            return context
        }
    }

    /// Converts each claim to a string, as API Gateway does; `join` formats a list.
    private static func stringify(_ claims: JSONValue, join: ([String]) -> String) -> JSONValue {
        let text = { (value: JSONValue) in
            value.string ?? String(decoding: value.serialized(), as: UTF8.self)
        }
        return .object(
            (claims.members ?? []).map { claim in
                let list = claim.value.array.map { join($0.map(text)) }
                return .init(claim.name, .string(list ?? text(claim.value)))
            }
        )
    }
}

extension IncomingRequest {
    /// The claims of a journey's step.
    var claims: JSONValue? {
        guard let text = self.header(CallRules.claimsHeader),
            let bytes = Array(text.utf8).withUnsafeBytes({ try? Base64.decode($0) }),
            let claims = try? JSONValue(parsing: bytes), claims.members != nil
        else { return nil }
        return claims
    }
}
