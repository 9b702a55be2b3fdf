import HTTP

/// The behavior that a gateway adds when it replaces DynamoDB Local.
public struct LocalEndpoint: Sendable {
    let cors: CORSPolicy
    private var onSecondIdentity: (@Sendable () -> Void)?
    private var firstIdentity: (key: [UInt8], region: [UInt8])?

    /// `onSecondIdentity` runs once, when a second pair of access key and region appears.
    public init(cors: CORSPolicy, onSecondIdentity: (@Sendable () -> Void)?) {
        self.cors = cors
        self.onSecondIdentity = onSecondIdentity
    }

    /// Compares the request's access key and region with those of the first signed request.
    mutating func noteIdentity(of request: HTTPRequest, _ bytes: [UInt8]) {
        guard self.onSecondIdentity != nil, !request.accessKey.isEmpty else { return }
        let identity = (Array(bytes[request.accessKey]), Array(bytes[request.credentialRegion]))
        guard let first = self.firstIdentity else { return self.firstIdentity = identity }
        if first != identity { self.onSecondIdentity.take()?() }
    }
}

extension ClientConnection {
    /// Responds to a CORS preflight or to `GET /`; returns false for any other request.
    func respondsAsLocal(to request: HTTPRequest) -> Bool {
        if request.method == .options {
            let isAllowed = !self.corsHeaders.isEmpty
            let text = isAllowed ? "" : "-cors does not allow this origin and path\n"
            self.answer(status: isAllowed ? 200 : 403, .text, Array(text.utf8))
            return true
        }
        guard self.isHealthCheck, !self.isRouteCheck else { return false }
        // Health checks written for DynamoDB Local wait for status 400.
        self.answer(.missingToken)
        return true
    }
}
