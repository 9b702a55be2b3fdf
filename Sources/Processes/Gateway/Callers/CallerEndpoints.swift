import ControlAPI
import EventLoop

/// Owns the ports that identify service copies, and the state of the network that they use.
final class CallerEndpoints {
    struct Copy: Hashable {
        var run: String
        var region: String
        /// The name in histories, such as `api@us-east-1`.
        var name: String
    }

    private struct Endpoint {
        var listener: TCPListener
        var authorizer: CallerAuthorizer?
        var expiry: LoopTimer
    }

    private static let nameBytesMax = 255

    private unowned let gateway: Gateway
    private var endpoints: [Copy: Endpoint] = [:]
    /// Nil until the supervisor sends it; a restarted gateway must not assume that nothing is cut.
    private(set) var network: CallerNetwork?
    /// The total size of the responses that are crossing a link.
    var responseBytes = 0

    init(of gateway: Gateway) { self.gateway = gateway }

    /// Serves `GatewayAPI.openCaller`.
    func open(_ request: GatewayAPI.Caller) throws(APIError) -> GatewayAPI.CallerPort {
        let lengths = 1...Self.nameBytesMax
        guard [request.run, request.service].allSatisfy({ lengths.contains($0.utf8.count) }) else {
            throw APIError(400, "\"run\" and \"service\" must have 1 to \(Self.nameBytesMax) bytes")
        }
        let name = "\(request.service)@\(request.region)"
        let copy = Copy(run: request.run, region: request.region, name: name)
        let listener: TCPListener
        var authorizer: CallerAuthorizer?
        if let known = self.endpoints[copy] {
            known.expiry.cancel()
            (listener, authorizer) = (known.listener, known.authorizer)
        } else {
            if let role = request.role {
                authorizer = try CallerAuthorizer(role, on: self.gateway.loop)
            }
            listener = try self.listen(for: copy, authorizer, port: request.port ?? 0)
        }
        let lease = self.gateway.limits.callerLease
        let expiry = self.gateway.loop.startTimer(afterNanoseconds: lease) {
            self.close { $0 == copy }
        }
        self.endpoints[copy] = Endpoint(listener: listener, authorizer: authorizer, expiry: expiry)
        return .init { ($0.port, $0.denials) = (listener.port, authorizer?.denials) }
    }

    private func listen(for copy: Copy, _ authorizer: CallerAuthorizer?, port: UInt16)
        throws(APIError) -> TCPListener
    {
        do throws(GatewayError) { _ = try self.gateway.region(named: copy.region) } catch {
            throw APIError(400, error.message)
        }
        let most = GatewayAPI.Caller.countMax
        guard self.endpoints.count < most else {
            throw APIError(409, "at most \(most) copies can have an endpoint; run fewer services")
        }
        do throws(LoopError) {
            return try self.gateway.loop.listen(port: port) {
                let caller = CallerConnection(of: copy, self, authorizer: authorizer)
                self.gateway.acceptClient($0, for: nil, caller: caller)
            }
        } catch {
            throw APIError(409, "cannot open the endpoint of \(copy.name): \(error.description)")
        }
    }

    /// Closes the endpoints of the selected copies, and their connections.
    func close(where isSelected: (Copy) -> Bool) {
        for (copy, endpoint) in self.endpoints where isSelected(copy) {
            endpoint.listener.close()
            endpoint.expiry.cancel()
            self.endpoints[copy] = nil
        }
        for client in self.gateway.clients.values {
            if let caller = client.caller, isSelected(caller.copy) { client.tcp.abort() }
        }
    }

    /// Serves `GatewayAPI.setCallerLinks`.
    func setLinks(_ settings: GatewayAPI.CallerLinks) throws(APIError) -> Acknowledgment {
        self.network = try CallerNetwork(settings)
        for client in self.gateway.clients.values { client.caller?.applyNetwork(to: client) }
        return Acknowledgment()
    }
}
