public import ControlAPI
public import HTTP
import TLS

/// Decides who comes in: it sees each request behind the endpoint's faults, and before anybody
/// who would carry it out.
public protocol Door: AnyObject {
    /// Has the request go on, at once or later, or refuses it.
    func admit(_ visit: Visit)

    /// Rereads the access keys, and reports what is failing.
    func refresh() -> GatewayAPI.AuthStatus

    /// Explains a policy decision, at once or later.
    func explain(
        _ request: GatewayAPI.AuthRequest,
        _ regions: RegionDirectory,
        _ reply: RouteReply<GatewayAPI.Explanation>
    ) throws(APIError)

    /// Called at the end of each turn, before anything of it leaves.
    func flush()

    func close()
}

/// The regions that a gateway serves now.
public struct RegionDirectory {
    unowned let gateway: Gateway

    /// The default one first.
    public var names: [String] { self.gateway.regions.map(\.name) }

    /// Of the nodes that are not known to be down.
    public func nodePorts(of region: String) -> [UInt16] {
        self.gateway.regions.first { $0.name == region }?.nodes.filter { $0.health != .down }
            .map(\.port) ?? []
    }
}

/// What a request was answered with.
public struct VisitAnswer {
    public let status: Int
    public let body: ArraySlice<UInt8>
    /// Empty when the client had gone.
    public let requestID: ArraySlice<UInt8>
}

/// A request at the door.
public struct Visit {
    let client: ClientConnection
    let target: Region
    public let request: HTTPRequest
    /// The signing name of a service beside DynamoDB to which it would be passed on.
    public let service: String?
    public let regions: RegionDirectory

    /// What the ranges of ``request`` index.
    public var bytes: [UInt8] { self.client.bytes }
    public var region: String { self.target.name }
    /// The region that the signature must name; nil if the gateway chose the region.
    public var signingRegion: String? {
        self.client.isProxied || self.client.isSignedForAlias ? nil : self.region
    }
    /// It has come by TLS.
    public var isSecure: Bool { self.client.stream.isSecure }
    /// From the cluster's own user on this machine, and from no page in a browser.
    public var isOfProgramHere: Bool { self.client.isOfOwner && !self.client.isOfPage }
    /// Nil when the client had gone before anybody asked.
    public var address: String? { self.client.address }
    /// A health check of the global endpoint, or what looks like one.
    public var isRouteCheck: Bool { self.client.isRouteCheck }

    /// The target and the inflated body; nil for what is no POST, or cannot be inflated.
    public var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        self.client.operation
    }

    /// What ``service`` would be asked; nil for what is too large for that, or cannot be inflated.
    public var relayed: RelayedCall? {
        let bytesMax = self.regions.gateway.limits.serviceCallBytesMax
        return RelayedCall(self.request, self.bytes).flatMap {
            $0.body.count <= bytesMax ? $0 : nil
        }
    }

    /// The request as it was sent and signed, where its body has come in signed chunks.
    public var chunked: (request: HTTPRequest, bytes: [UInt8])? { self.client.chunked }

    /// `onEnd` hears once what is answered; nil when the client has gone and nobody was asked.
    public func watch(_ onEnd: @escaping (VisitAnswer?) -> Void) {
        guard !self.client.isClosed || self.client.shouldExecute else { return onEnd(nil) }
        self.client.onEnd = onEnd
    }

    public func proceed() {
        // While it waited the client may have gone, or a fault may have swallowed it.
        guard self.client.shouldExecute else { return }
        self.client.pass(to: self.target, service: self.service)
    }

    /// `type` is the `__type` that the body has.
    public func refuse(status: Int, type: String, body: [UInt8]) {
        let name = String(type.split(separator: "#").last ?? "")
        self.client.refuse(status: status, name: name, body: body)
    }

    /// Refuses in the protocol of another service; `headers` name the type of the body.
    public func refuse(status: Int, headers: [(name: String, value: String)], body: [UInt8]) {
        let fields = headers.map { "\r\n\($0.name): \($0.value)" }.joined()
        self.client.answer(status: status, .none, body, fields: Array(fields.utf8), isError: false)
    }
}
