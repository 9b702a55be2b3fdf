public import EventLoop
import HTTP

/// Opens a control API and its dashboard to callers off loopback who present a token.
///
/// Any host name is accepted, because containers have their own. The token defeats DNS rebinding:
/// it is never in a cookie, so a browser does not add it to a foreign page's requests.
public struct RemoteAccessPolicy: Sendable {
    let address: ListenAddress
    private let token: [UInt8]
    /// The paths that any caller may read, because they reveal no data of the cluster.
    private let publicPaths: Set<String>

    public init(address: ListenAddress, token: String, publicPaths: Set<String>) {
        (self.address, self.token, self.publicPaths) = (address, Array(token.utf8), publicPaths)
    }

    /// Returns the error for a request from off loopback; nil if it may proceed.
    func checkRequest(_ request: HTTPRequest, bytes: [UInt8]) -> ControlResponse? {
        let isRead = request.isGetOrHead
        guard
            self.isValidBearerToken(bytes[request.authorization])
                || isRead && self.mayReadWithoutHeader(request, bytes: bytes)
        else {
            var response = ControlResponse.error(
                401,
                "a request from off loopback needs the header Authorization: Bearer TOKEN",
                hint: "The token is ATOLL_API_TOKEN, or api.token in the cluster's directory. In "
                    + "a browser, open the link that \"atoll status --link\" prints."
            )
            response.fields = "\r\nWWW-Authenticate: Bearer"
            return response
        }
        return CrossOriginGuard.checkOrigin(of: request, bytes: bytes)
            ?? (isRead || request.isControl ? nil : CrossOriginGuard.missingControlHeader)
    }

    /// Links and event streams cannot send headers, so they have the token in the query.
    private func mayReadWithoutHeader(_ request: HTTPRequest, bytes: [UInt8]) -> Bool {
        if self.publicPaths.contains(PercentCoding.decoded(bytes[request.path])) { return true }
        let given = PercentCoding.parseQueryParameters(in: bytes[request.query])
            .first { $0.name == "token" }
        return self.isValidToken(ArraySlice((given?.value ?? "").utf8))
    }

    private func isValidBearerToken(_ header: ArraySlice<UInt8>) -> Bool {
        String(decoding: header.prefix(7), as: UTF8.self).lowercased() == "bearer "
            && self.isValidToken(header.dropFirst(7))
    }

    /// Compares in a time that does not depend on where the tokens differ.
    private func isValidToken(_ given: ArraySlice<UInt8>) -> Bool {
        given.count == self.token.count
            && zip(given, self.token).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
