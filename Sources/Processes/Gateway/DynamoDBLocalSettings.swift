import Emulators
import HTTP
import RequestFaults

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
    /// Whether this gateway serves `atoll local`, and the node has failed its health check.
    ///
    /// A node at its first start does not count, because requests wait for it.
    var isLocalNodeUnavailable: Bool {
        let nodes = (self.portRegion ?? self.gateway.regions[0]).nodes
        return self.gateway.cors != nil
            && nodes.allSatisfy { $0.health == .down || $0.health == .suspect }
    }

    /// Responds to a CORS preflight or a health check; otherwise returns false.
    func respondAsDynamoDBLocal(to request: HTTPRequest) -> Bool {
        if request.method == .options {
            let isAllowed = !self.corsHeaders.isEmpty
            let text = isAllowed ? "" : "-cors does not allow this origin and path\n"
            self.respond(status: isAllowed ? 200 : 403, contentType: .text, body: Array(text.utf8))
            return true
        }
        // The supervisor's probe must meet the endpoint's faults, and get 200 without them.
        if self.isControl, self.portRegion != nil { return false }
        guard self.isHealthCheck || self.isProbeOfOtherPath(request), !self.isRoutingHealthCheck
        else { return false }
        if self.isLocalNodeUnavailable {
            self.fail(with: .unavailable("The node does not respond. Check it: atoll status"))
            return true
        }
        guard self.gateway.emulation?.settings.emulator != .moto else { return false }
        if self.path == "/shell" || self.path == "/shell/" {
            // DynamoDB Local had a web shell up to version 1.16, which `curl -f` checks request.
            let text = "Atoll has no web shell. For its dashboard, run: atoll status --link\n"
            self.respond(status: 200, contentType: .text, body: Array(text.utf8))
        } else {
            // Other health checks written for DynamoDB Local wait for status 400.
            self.fail(with: .missingToken)
        }
        return true
    }

    /// Whether a GET or HEAD only checks that the endpoint responds.
    func isUnsignedProbe(_ request: HTTPRequest) -> Bool {
        guard request.operation.isEmpty, request.accessKey.isEmpty else { return false }
        return self.isProbeOfOtherPath(request) || self.path.hasPrefix("/moto-api")
    }

    /// Whether this is an unsigned GET or HEAD of a path that no service has, such as `/health`.
    private func isProbeOfOtherPath(_ request: HTTPRequest) -> Bool {
        // Lambda's paths begin with a year.
        request.isGetOrHead && request.accessKey.isEmpty
            && !self.path.hasPrefix("/20") && !self.path.hasPrefix("/moto-api")
            && ServiceRelay.serviceName(of: request, bytes: self.bytes) == nil
    }
}
