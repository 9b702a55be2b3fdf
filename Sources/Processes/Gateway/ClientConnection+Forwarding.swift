import Compression
import EventLoop
import HTTP

/// Passes the current request through authorization and request faults to a node or a service.
extension ClientConnection {
    /// Hands a request of another service than DynamoDB to the supervisor.
    func passesToService(in region: Region) -> Bool {
        guard let request = self.request,
            let service = ServiceRelay.service(of: request, self.parser.bytes),
            self.gateway.services != nil
        else { return false }
        self.knock(for: region, service: service)
        return true
    }

    /// Has the door look at the request, if there is one.
    func knock(for region: Region, service: String? = nil) {
        guard let door = self.gateway.door else { return self.pass(to: region, service: service) }
        guard self.shouldExecute, let request = self.request else { return }
        door.admit(
            Visit(
                client: self,
                target: region,
                request: request,
                service: service,
                regions: RegionDirectory(gateway: self.gateway)
            )
        )
    }

    /// Passes the request to the database or service that executes it.
    func pass(to region: Region, service: String?) {
        if let databases = self.gateway.databases, let request = self.request {
            if databases.takes(request, of: self, service: service) { return }
        }
        self.deliver(to: region, self.gateway.services, service: service)
    }

    /// Sends the request to a node of the region, or through `relay` to their supervisor.
    func deliver(to region: Region, _ relay: ServiceRelay?, service: String?) {
        if let service, let request = self.request {
            self.markSent()
            relay?.pass(request, self.parser.bytes, to: service, in: region.name, for: self)
        } else if self.gateway.rules.isActive || self.request?.query.isEmpty == false,
            !self.isOfDashboard
        {
            FaultedRequest(of: self, in: region, relay).start()
        } else {
            self.execute(in: region, relay)
        }
    }

    /// Sends an operation that the faults have let through to a node or to the backup service.
    func execute(in region: Region, _ relay: ServiceRelay?) {
        if self.sendOnChannel(in: region) || self.passesToBackups(in: region, relay) { return }
        region.dispatch(self)
    }

    /// Hands an operation on backups, which the endpoint's faults have let pass, to the supervisor.
    private func passesToBackups(in region: Region, _ relay: ServiceRelay?) -> Bool {
        guard let target = self.request?.operation, let relay,
            relay.isOfBackups(target, self.parser.bytes), self.shouldExecute,
            let request = self.request, request.method == .post
        else { return false }
        self.markSent()
        relay.pass(request, self.parser.bytes, to: "dynamodb", in: region.name, for: self)
        return true
    }

    /// Sends the request on its way.
    func proceed(for region: Region) { self.gateway.handle(self, for: region) }

    /// What is asked for; nil when it is no operation, or one that every node refuses.
    var operation: (bytes: [UInt8], target: Range<Int>, body: Range<Int>)? {
        guard let request = self.request, request.method == .post else { return nil }
        let bytes = self.parser.bytes
        let coding = bytes[request.contentEncoding]
        guard !coding.isEmpty else { return (bytes, request.operation, request.body) }
        guard let body = try? Inflater.request(bytes[request.body], coding: coding) else {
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
        let isVouched = self.gateway.isClosedInside && request.mayBeOfPage(self.parser.bytes)
        let isEmulated = self.gateway.emulation != nil
        guard self.record != nil || self.trace != nil || isVouched || isEmulated else { return }
        var lines = self.record == nil ? [] : Self.historyLines
        if isEmulated { lines += "Accept-Encoding: identity\r\n".utf8 }
        if isVouched { lines += "Via: 1.1 atoll\r\n".utf8 }
        if let trace = self.trace { lines += trace.sent(at: self.gateway.loop.now) }
        // The lines go before the empty line that ends the head.
        out.insert(contentsOf: lines, at: out.count - request.body.count - 2)
    }

    /// Requests item versions and an uncompressed response; nodes use the last of repeated headers.
    private static let historyLines = Array(
        "x-atoll-history: 1\r\nAccept-Encoding: identity\r\n".utf8
    )
}
