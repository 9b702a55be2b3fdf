import ControlAPI
import EventLoop
import HTTP

/// Classifies the current request and its sender.
extension ClientConnection {
    private static let controlPrefix = Array("/_atoll/".utf8)

    var isControlPath: Bool {
        let path = self.pathRange
        return path.count >= Self.controlPrefix.count
            && self.bytes[path.prefix(Self.controlPrefix.count)]
                .elementsEqual(Self.controlPrefix)
    }

    var isOnSharedPort: Bool { self.portRegion == nil && !self.isProxied && self.caller == nil }
    var path: String { String(decoding: self.bytes[self.pathRange], as: UTF8.self) }
    var body: [UInt8] { Array(self.bytes[self.request?.body ?? 0..<0]) }
    var isControl: Bool { self.request?.isControl ?? false && !self.isFromBrowser }
    /// Whether the request carries headers that browsers always send.
    ///
    /// A page that uses DNS rebinding can set any other header, but cannot omit these.
    var isFromBrowser: Bool { self.request?.isFromBrowser ?? false }
    /// Whether the client runs as the gateway's user, as far as the kernel can report.
    ///
    /// Root can impersonate any user.
    var isFromOwner: Bool {
        self.owner == .own || self.owner != .other && !self.gateway.isClosedInside
    }
    var mayControl: Bool {
        guard self.gateway.isClosedInside else {
            return self.method == .get ? self.tcp.isFromLoopback : self.isFromOwner
        }
        return self.isFromOwner && self.request?.hasLoopbackHost(self.bytes) == true
    }
    /// Whether the client may reset the cluster or add a region to it, as `--like` offers.
    ///
    /// Both precede authentication, so a secured cluster reserves them for its owner.
    var mayChangeEmulatedCluster: Bool {
        let isOpen = !self.gateway.isClosedInside && self.gateway.authenticator == nil
        return isOpen || self.mayControl && self.isFromOwner
    }
    /// Whether the request may create a database or a region, which a foreign web page must not.
    var mayAllocate: Bool {
        guard let request = self.request else { return false }
        if self.gateway.cors?.allowsOrigin(of: request, bytes: self.bytes) == true { return true }
        guard !request.isFromBrowser else { return false }
        guard request.isGetOrHead else { return true }
        // A page's GET can lack all browser headers. It then has its credentials in the URL, or,
        // with DNS rebinding, the page's own host name.
        return !request.query.overlaps(request.credentialRegion)
            && request.hasLoopbackHost(self.bytes)
    }
    /// Whether the current request may change anything.
    var mayWrite: Bool {
        guard self.region != nil, let request = self.request, request.method == .post else {
            return false
        }
        let reads = self.gateway.configuration.operations.reads
        return !reads.contains(Array(self.bytes[request.operation]))
    }
    /// Whether the client waits for a read that only one node has received.
    var canBeResent: Bool {
        guard self.isWaiting, !self.wasResent, let request = self.request else { return false }
        let reads = self.gateway.configuration.operations.reads
        return reads.contains(Array(self.bytes[request.operation]))
    }

    /// Rejects a web page's request, unless `-cors` allows its origin; otherwise returns false.
    ///
    /// A form needs no preflight, so withholding the CORS headers would not stop it.
    func rejectIfFromWebPage(_ sender: RequestSender) -> Bool {
        guard var message = sender.rejection, let request = self.request else { return false }
        if !self.isControlPath {
            // Health checks come from any tool under any name, and their response has no data.
            if sender == .possiblePage, self.isUnsignedProbe(request) { return false }
            if let cors = self.gateway.cors {
                if cors.allowsOrigin(of: request, bytes: self.bytes) { return false }
                if !request.origin.isEmpty { message += " Restart atoll local with it in -cors." }
            }
        }
        self.fail(with: .rejected(status: 403, message: message))
        return true
    }

    /// The region that a request from the dashboard names; nil for any other request.
    ///
    /// Only a caller that could heal the faults may bypass them.
    func dashboardRequestRegion() -> Region? {
        guard let query = self.request?.query, self.isOnSharedPort else {
            return nil
        }
        let name = PercentCoding.parseQueryParameters(in: self.bytes[query])
            .first { $0.name == GatewayAPI.dashboardParameter }?.value
        guard name != nil, self.isControl, self.mayControl else { return nil }
        return self.gateway.regions.first { $0.name == name }
    }

    /// The CORS headers of the response to the current request.
    var corsHeaders: [UInt8] {
        guard let cors = self.gateway.cors, let request = self.request else { return [] }
        return cors.responseHeaders(for: request, bytes: self.parser.bytes)
    }

    private var pathRange: Range<Int> { self.request?.path ?? 0..<0 }

    /// `GET /` or `HEAD /`, with which load balancers and launchers check the service.
    var isHealthCheck: Bool {
        (self.method == .get || self.method == .head) && self.pathRange.count == 1
    }

    /// Whether this is a health check of the global endpoint, which is forwarded to a node.
    var isRoutingHealthCheck: Bool {
        guard let query = self.request?.query, !query.isEmpty,
            self.bytes[query].elementsEqual(GlobalEndpoint.checkQuery.utf8)
        else { return false }
        // Only reads qualify, because a write must never bypass the history.
        return self.isHealthCheck
            || self.bytes[self.request?.operation ?? 0..<0]
                .elementsEqual(GlobalEndpoint.checkOperation.utf8)
    }
}
