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

    var path: String { String(decoding: self.bytes[self.pathRange], as: UTF8.self) }
    var body: [UInt8] { Array(self.bytes[self.request?.body ?? 0..<0]) }
    var isControl: Bool { self.request?.isControl ?? false && !self.isOfPage }
    /// A page whose name was made to lead here can send any header but these, which it must send.
    var isOfPage: Bool { self.request?.isOfPage ?? false }
    /// Of a process of this one's user, as far as the kernel tells; root can be anybody.
    var isOfOwner: Bool {
        self.owner == .own || self.owner != .stranger && !self.gateway.isClosedInside
    }
    var mayControl: Bool {
        guard self.gateway.isClosedInside else {
            return self.method == .get ? self.tcp.isFromHere : self.isOfOwner
        }
        return self.isOfOwner && self.request?.namesLoopback(self.bytes) == true
    }
    /// Whether the current request may change anything.
    var mayWrite: Bool {
        guard self.region != nil, let request = self.request, request.method == .post else {
            return false
        }
        let reads = self.gateway.configuration.operations.reads
        return !reads.contains(Array(self.bytes[request.operation]))
    }
    /// The region that a request from the dashboard names; nil for any other request.
    ///
    /// Only a caller that could heal the faults may bypass them.
    func dashboardRegion() -> Region? {
        guard let query = self.request?.query, self.portRegion == nil, !self.isProxied else {
            return nil
        }
        let name = PercentCoding.parameters(in: self.bytes[query])
            .first { $0.name == GatewayAPI.dashboardParameter }?.value
        guard name != nil, self.isControl, self.mayControl else { return nil }
        return self.gateway.regions.first { $0.name == name }
    }

    private var pathRange: Range<Int> { self.request?.path ?? 0..<0 }

    /// `GET /` or `HEAD /`, with which load balancers and launchers check the service.
    var isHealthCheck: Bool {
        (self.method == .get || self.method == .head) && self.pathRange.count == 1
    }

    /// One of the global endpoint, which goes on to a node.
    var isRouteCheck: Bool {
        guard let query = self.request?.query, !query.isEmpty,
            self.bytes[query].elementsEqual(GlobalEndpoint.checkQuery.utf8)
        else { return false }
        // Nothing that writes may pass the history by.
        return self.isHealthCheck
            || self.bytes[self.request?.operation ?? 0..<0]
                .elementsEqual(GlobalEndpoint.checkOperation.utf8)
    }
}
