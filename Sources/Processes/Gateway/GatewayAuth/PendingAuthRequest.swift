import ControlAPI
import EventLoop
import HTTP

/// The regions that a gateway serves now.
struct GatewayRegionList {
    unowned let gateway: Gateway

    /// The region names, starting with the default region.
    var names: [String] { self.gateway.regions.map(\.name) }

    /// Returns the ports of the region's nodes that are not known to be down.
    func nodePorts(of region: String) -> [UInt16] {
        self.gateway.regions.first { $0.name == region }?.nodes.filter { $0.health != .down }
            .map(\.port) ?? []
    }
}

/// The response to a request, as the authenticator observes it.
struct AuthenticatedRequestResponse {
    let status: Int
    let body: ArraySlice<UInt8>
    /// The request ID, which is empty if the client had disconnected.
    let requestID: ArraySlice<UInt8>
}

/// A request that waits for the authenticator to allow or reject it.
struct PendingAuthRequest {
    let client: ClientConnection
    let target: Region
    let request: HTTPRequest
    /// The signing name of the service that would receive the request, or nil for DynamoDB.
    let service: String?
    let regions: GatewayRegionList

    /// The buffer that the ranges of ``request`` index.
    var bytes: [UInt8] { self.client.bytes }
    var region: String { self.target.name }
    /// The region that the signature must name; nil if the gateway chose the region.
    var signingRegion: String? {
        self.client.isProxied || self.client.isSignedForAlias ? nil : self.region
    }
    /// Whether the request arrived over TLS.
    var isSecure: Bool { self.client.stream.isSecure }
    /// Whether the request comes from the cluster's own user on this machine, and not from a
    /// browser.
    var isFromLocalOwner: Bool { self.client.isFromOwner && !self.client.isFromBrowser }
    /// The client's address, or nil if the client disconnected before it was first read.
    var address: String? { self.client.address }
    /// Whether the request has the form of a global endpoint health check.
    var isRoutingHealthCheck: Bool { self.client.isRoutingHealthCheck }

    /// The target and decompressed body, or nil if the request is not a POST or cannot be
    /// decompressed.
    var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        self.client.operation
    }

    /// The call that ``service`` would receive, or nil if it is too large or cannot be
    /// decompressed.
    var relayed: ForwardedServiceRequest? {
        let bytesMax = self.regions.gateway.limits.serviceCallBytesMax
        return ForwardedServiceRequest(self.request, self.bytes).flatMap {
            $0.body.count <= bytesMax ? $0 : nil
        }
    }

    /// The request as it was sent and signed, if its body arrived in signed chunks.
    var chunked: (request: HTTPRequest, bytes: [UInt8])? { self.client.chunked }

    /// Calls `onEnd` once with the response.
    ///
    /// The response is nil if the client disconnected before the request was sent on.
    func observeResponse(_ onEnd: @escaping (AuthenticatedRequestResponse?) -> Void) {
        guard !self.client.isClosed || self.client.shouldExecute else { return onEnd(nil) }
        self.client.onEnd = onEnd
    }

    func allow() {
        // During the check the client may have disconnected, or a fault may have blackholed the
        // request.
        guard self.client.shouldExecute else { return }
        self.client.forwardToCallerDatabase(in: self.target, service: self.service)
    }

    /// Rejects the request with a DynamoDB error whose `__type` is `type`.
    func reject(status: Int, type: String, body: [UInt8]) {
        let name = String(type.split(separator: "#").last ?? "")
        self.client.reject(status: status, name: name, body: body)
    }

    /// Rejects the request in another service's protocol; `headers` include the content type.
    func reject(status: Int, headers: [(name: String, value: String)], body: [UInt8]) {
        let fields = headers.map { "\r\n\($0.name): \($0.value)" }.joined()
        self.client.respond(
            status: status,
            contentType: .none,
            body: body,
            fields: Array(fields.utf8),
            isError: false
        )
    }
}
