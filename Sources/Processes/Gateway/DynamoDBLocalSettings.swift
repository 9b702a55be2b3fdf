import Emulators
import HTTP

/// The behavior that a gateway adds when it replaces DynamoDB Local.
public struct DynamoDBLocalSettings: Sendable {
    let cors: CORSPolicy
    /// Nil if all access keys and regions share the main cluster.
    let databases: (any LocalDatabaseProvider)?

    public init(cors: CORSPolicy, databases: (any LocalDatabaseProvider)?) {
        self.cors = cors
        self.databases = databases
    }
}

extension ClientConnection {
    /// Responds to a CORS preflight or a health check; returns false for any other request.
    func respondAsDynamoDBLocal(to request: HTTPRequest) -> Bool {
        if request.method == .options {
            let isAllowed = !self.corsHeaders.isEmpty
            let text = isAllowed ? "" : "-cors does not allow this origin and path\n"
            self.respond(status: isAllowed ? 200 : 403, contentType: .text, body: Array(text.utf8))
            return true
        }
        guard self.isHealthCheck, !self.isRoutingHealthCheck,
            self.gateway.emulation?.settings.emulator != .moto
        else { return false }
        // Health checks written for DynamoDB Local wait for status 400.
        self.fail(with: .missingToken)
        return true
    }
}
