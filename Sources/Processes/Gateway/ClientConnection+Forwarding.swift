import Compression
import EventLoop
import HTTP

/// Moves the current request through the gateway to a node or a service.
///
/// A DynamoDB request such as PutItem takes these steps:
///
/// 1. `routeRequest` picks the region.
/// 2. `traceAndRecord` starts its span and its history record.
/// 3. `enterEndpoint` applies the delay and the other faults of the region's endpoint.
/// 4. `authenticate` checks its signature and the policies.
/// 5. `selectDatabase` picks the main cluster or a database of `atoll local`.
/// 6. `forwardThroughRequestFaults` applies the request faults that select it.
/// 7. `sendToBackend` sends it to a node, over a channel or a pooled connection.
extension ClientConnection {
    /// Routes a request for another AWS service through authentication to the supervisor.
    ///
    /// Returns false for a DynamoDB request, or if the gateway has no service relay.
    func routeIfOtherService(in region: Region) -> Bool {
        guard let request = self.request,
            let service = ServiceRelay.service(of: request, self.parser.bytes),
            self.gateway.services != nil
        else { return false }
        self.authenticate(for: region, service: service)
        return true
    }

    /// Has the authenticator, if there is one, check the request before `selectDatabase`.
    func authenticate(for region: Region, service: String? = nil) {
        guard let authenticator = self.gateway.authenticator else { return self.selectDatabase(in: region, service: service) }
        guard self.shouldExecute, let request = self.request else { return }
        authenticator.authenticate(
            AuthCandidate(
                client: self,
                target: region,
                request: request,
                service: service,
                regions: RegionDirectory(gateway: self.gateway)
            )
        )
    }

    /// Forwards the request to the caller's own `atoll local` database, or else to the main
    /// cluster.
    func selectDatabase(in region: Region, service: String?) {
        if let databases = self.gateway.databases, let request = self.request {
            if databases.forwardIfSeparateDatabase(request, of: self, service: service) { return }
        }
        self.forwardThroughRequestFaults(to: region, relay: self.gateway.services, service: service)
    }

    /// Applies request faults to a DynamoDB request and sends it on.
    ///
    /// A request for another service skips the faults and goes through `relay` to the supervisor.
    func forwardThroughRequestFaults(to region: Region, relay: ServiceRelay?, service: String?) {
        if let service, let request = self.request {
            self.markSent()
            relay?.forward(request, bytes: self.parser.bytes, to: service, in: region.name, for: self)
        } else if self.gateway.rules.isActive || self.request?.query.isEmpty == false,
            !self.isFromDashboard
        {
            FaultedRequest(of: self, in: region, relay).start()
        } else {
            self.sendToBackend(in: region, relay: relay)
        }
    }

    /// Sends an operation that the faults have let through to a node or to the backup service.
    func sendToBackend(in region: Region, relay: ServiceRelay?) {
        if self.sendOnChannel(in: region) || self.relayIfBackupOperation(in: region, relay: relay) { return }
        region.dispatch(self)
    }

    /// Relays a backup operation to the supervisor, or returns false for any other operation.
    private func relayIfBackupOperation(in region: Region, relay: ServiceRelay?) -> Bool {
        guard let target = self.request?.operation, let relay,
            relay.isBackupOperation(target: target, in: self.parser.bytes), self.shouldExecute,
            let request = self.request, request.method == .post
        else { return false }
        self.markSent()
        relay.forward(request, bytes: self.parser.bytes, to: "dynamodb", in: region.name, for: self)
        return true
    }

    /// Passes the request to the region's endpoint, which applies its faults before authentication.
    func enterEndpoint(of region: Region) { self.gateway.applyEndpointDelay(to: self, in: region) }

    /// The request's target and decompressed body.
    ///
    /// Nil unless the request is a POST whose body can be decompressed; every node rejects a body
    /// that cannot.
    var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        guard let request = self.request, request.method == .post else { return nil }
        let bytes = self.parser.bytes
        let coding = bytes[request.contentEncoding]
        guard !coding.isEmpty else { return (bytes, request.operation, request.body) }
        guard let body = try? Inflater.decodeRequestBody(bytes[request.body], coding: coding) else {
            return nil
        }
        let target = Array(bytes[request.operation])
        return (target + body, 0..<target.count, target.count..<target.count + body.count)
    }

    /// Appends the request to a node's connection, without a copy unless headers are added.
    func appendRequest(to upstream: TCPConnection) {
        guard let request = self.request else { return }
        self.markSent()
        upstream.append { self.appendRelayed(request, to: &$0) }
    }

    /// Appends the request as a node receives it.
    func appendRelayed(_ request: HTTPRequest, to out: inout [UInt8]) {
        self.parser.appendRelayed(request, to: &out)
        // Nodes of a secured cluster reject browsers' requests unless they came through a gateway.
        let needsViaHeader = self.gateway.isClosedInside && request.mayBeFromBrowser(self.parser.bytes)
        let isEmulated = self.gateway.emulation != nil
        guard self.record != nil || self.trace != nil || needsViaHeader || isEmulated else { return }
        var lines = self.record == nil ? [] : Self.historyLines
        if isEmulated { lines += "Accept-Encoding: identity\r\n".utf8 }
        if needsViaHeader { lines += "Via: 1.1 atoll\r\n".utf8 }
        if let trace = self.trace { lines += trace.recordSend(at: self.gateway.loop.now) }
        // The lines go before the empty line that ends the head.
        out.insert(contentsOf: lines, at: out.count - request.body.count - 2)
    }

    /// Requests item versions and an uncompressed response; nodes use the last of repeated headers.
    private static let historyLines = Array(
        "x-atoll-history: 1\r\nAccept-Encoding: identity\r\n".utf8
    )
}
