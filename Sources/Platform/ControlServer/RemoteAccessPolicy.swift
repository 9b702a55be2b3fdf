public import EventLoop
import HTTP

/// Opens a control API to callers off loopback who present a token.
public struct RemoteAccessPolicy: Sendable {
    let address: ListenAddress
    private let token: [UInt8]

    public init(address: ListenAddress, token: String) {
        (self.address, self.token) = (address, Array(token.utf8))
    }

    /// Returns the error for a request from off loopback; nil if it may proceed.
    func checkRequest(_ request: HTTPRequest, bytes: [UInt8]) -> ControlResponse? {
        guard self.isValidBearerToken(bytes[request.authorization]) else {
            var response = ControlResponse.error(
                401,
                "a request from off loopback needs the header Authorization: Bearer TOKEN",
                hint: "The token is ATOLL_API_TOKEN, or api.token in the cluster's directory."
            )
            response.fields = "\r\nWWW-Authenticate: Bearer"
            return response
        }
        guard request.origin.isEmpty else {
            return .error(403, "requests from web pages are not allowed off loopback")
        }
        return request.method == .get || request.isControl
            ? nil : CrossOriginGuard.missingControlHeader
    }

    /// Compares in a time that does not depend on where the tokens differ.
    private func isValidBearerToken(_ header: ArraySlice<UInt8>) -> Bool {
        let scheme = String(decoding: header.prefix(7), as: UTF8.self).lowercased()
        let given = header.dropFirst(7)
        guard scheme == "bearer ", given.count == self.token.count else { return false }
        return zip(given, self.token).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
