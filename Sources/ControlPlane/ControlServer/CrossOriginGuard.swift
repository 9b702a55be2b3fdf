import ControlAPI
public import HTTP

/// Restricts the control API to local programs and the dashboard that this server served.
///
/// A foreign web page may run in a local browser. It cannot read responses, cannot send the
/// `x-atoll-control` header without a CORS preflight, and does not know the token. Requiring a
/// loopback host name defeats DNS rebinding.
public struct CrossOriginGuard: Sendable {
    /// The CSRF token that the dashboard sends with every request that changes state.
    public let token: String

    static let missingControlHeader = ControlResponse(RouteDispatcher.missingControlHeader)

    public init(token: String) { self.token = token }

    /// Creates a guard with a random token.
    public init() {
        var random = SystemRandomNumberGenerator()
        let words = [random.next(), random.next()].map { String($0 as UInt64, radix: 36) }
        self.init(token: words.joined())
    }

    /// Returns the error for a request; nil if it may proceed.
    public func checkRequest(_ request: HTTPRequest, bytes: [UInt8]) -> ControlResponse? {
        let host = String(decoding: bytes[request.host], as: UTF8.self)
        guard request.hasLoopbackHost(bytes) else {
            return .error(421, "\(host) is not a loopback host name; use 127.0.0.1")
        }
        if let rejection = Self.checkOrigin(of: request, bytes: bytes) { return rejection }
        guard !request.isGetOrHead else { return nil }
        guard request.isControl else { return Self.missingControlHeader }
        let token = String(decoding: bytes[request.token], as: UTF8.self)
        guard request.origin.isEmpty || token == self.token else {
            return .error(403, "the cluster has restarted", hint: "Reload the dashboard.")
        }
        return nil
    }

    /// Returns the error for a request that a page of another origin has sent.
    static func checkOrigin(of request: HTTPRequest, bytes: [UInt8]) -> ControlResponse? {
        // Both callers have ruled out DNS rebinding, by the host name or by a token.
        request.senderEvidence(bytes).sender(trustsAnyHost: true).rejection.map { .error(403, $0) }
    }
}
