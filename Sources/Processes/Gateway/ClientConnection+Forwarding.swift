import Compression
import DynamoAPI
import EventLoop
import HTTP
import RequestFaults

/// Moves the current request through the gateway to a node or a service.
///
/// A DynamoDB request such as PutItem passes these stages. Each stage can hold the request, which
/// later resumes at the next one.
///
/// 1. `routeRequest` picks the region, and waits at a request barrier.
/// 2. `traceAndRecord` starts the trace span and the history record.
/// 3. `passToRegionEndpoint` counts the request, delays it and runs `applyEndpointFaults`.
/// 4. `authenticate` checks the signature and the policies.
/// 5. `forwardToCallerDatabase` picks the main cluster or a database of `atoll local`.
/// 6. `applyFaultsAndForward` applies the request faults that select the request.
/// 7. `sendToBackend` sends it to a node, over a channel or a pooled connection.
///
/// The response returns through `relayResponse`.
extension ClientConnection {
    /// Serves a control request, or picks the region of any other request.
    ///
    /// A request for another AWS service skips the history and the faults.
    func routeRequest() {
        if self.isControlPath {
            guard self.isOnSharedPort, self.mayControl else {
                let message =
                    "control requests must use the shared port, from the gateway's machine and "
                    + "user\n"
                self.respond(status: 404, contentType: .text, body: Array(message.utf8))
                return
            }
            return self.gateway.serveControlRequest(self)
        }
        if self.rejectIfUnprovided() { return }
        if self.gateway.cors != nil || self.gateway.emulation != nil, let request = self.request {
            if self.respondAsDynamoDBLocal(to: request) { return }
            if let emulation = self.gateway.emulation, self.interceptRequest(for: emulation) {
                return
            }
        }
        guard let region = self.targetRegion() else { return }
        if self.caller?.admitRequest(of: self, to: region) == false { return }
        if let request = self.request,
            let service = ServiceRelay.serviceName(of: request, bytes: self.parser.bytes),
            self.gateway.services != nil
        {
            let arrive = { self.authenticate(for: region, service: service) }
            guard let caller = self.caller else { return arrive() }
            return caller.sendRequest(of: self, to: region, arrive: arrive)
        }
        // A routing health check meets the same faults as clients, but stays out of metrics and the
        // history.
        if self.isRoutingHealthCheck { return self.passToRegionEndpoint(of: region) }
        let barriers = self.gateway.barriers
        if barriers.isCounting,
            barriers.blockIfAtBarrier(
                self,
                for: region,
                resume: { self.startTraceAndHistory(in: region) }
            )
        {
            return
        }
        self.startTraceAndHistory(in: region)
    }

    /// Counts the request, and applies a service copy's DNS and link, then the endpoint's faults.
    func passToRegionEndpoint(of region: Region) {
        if !self.isRoutingHealthCheck, !self.isFromDashboard {
            region.countRequest(at: self.receivedAt)
        }
        // The recorder has skipped this request, so it must not execute.
        guard !self.isClosed else { return self.dropRequest() }
        guard !self.isFromDashboard else { return self.authenticate(for: region) }
        guard let caller = self.caller else { return self.applyEndpointDelay(in: region) }
        guard caller.resolveName(of: region, for: self) else { return }
        caller.sendRequest(of: self, to: region) { self.applyEndpointDelay(in: region) }
    }

    private func applyEndpointDelay(in region: Region) {
        let faults = region.faults
        guard faults.latency > 0, !faults.rejectsConnections, !region.isSilent(to: self) else {
            return self.applyEndpointFaults(in: region)
        }
        self.fault = RequestLogFaultTag(effect: "slow")
        self.delayRequest(by: faults.latency) { self.applyEndpointFaults(in: region) }
    }

    /// Applies the endpoint's faults other than its delay, and authenticates the request if none
    /// hits it.
    func applyEndpointFaults(in region: Region) {
        // The faults may have changed during a delay.
        if region.faults.rejectsConnections {
            self.fault = RequestLogFaultTag(effect: "refuse")
            self.dropRequest()
            self.tcp.abort()
        } else if region.isSilent(to: self) {
            self.fault = RequestLogFaultTag(effect: "silent")
            self.withholdResponse(keepsRequest: region.faults.deliversInFlight)
            if self.shouldExecute { region.heldRequests.append(self) }
        } else if let response = region.faults.errorResponse {
            self.fault = RequestLogFaultTag(effect: "errors")
            self.fail(with: response)
        } else if self.isHealthCheck, !self.isRoutingHealthCheck {
            let text = "healthy: dynamodb.\(region.name).amazonaws.com "
            self.respond(status: 200, contentType: .text, body: Array(text.utf8))
        } else if let authorizer = self.caller?.authorizer {
            authorizer.authorize(self, in: region) { self.authenticate(for: region) }
        } else {
            self.authenticate(for: region)
        }
    }

    /// Has the authenticator, if there is one, check the request before `forwardToCallerDatabase`.
    func authenticate(for region: Region, service: String? = nil) {
        guard let authenticator = self.gateway.authenticator else {
            return self.forwardToCallerDatabase(in: region, service: service)
        }
        guard self.shouldExecute, let request = self.request else { return }
        authenticator.authenticate(
            PendingAuthRequest(
                client: self,
                target: region,
                request: request,
                service: service,
                regions: GatewayRegionList(gateway: self.gateway)
            )
        )
    }

    /// Forwards the request to the caller's own `atoll local` database, or else to the main
    /// cluster.
    func forwardToCallerDatabase(in region: Region, service: String?) {
        if let databases = self.gateway.databases, let request = self.request {
            if databases.forwardIfSeparateDatabase(request, of: self, service: service) { return }
        }
        self.applyFaultsAndForward(to: region, relay: self.gateway.services, service: service)
    }

    /// Applies request faults to a DynamoDB request and sends it on.
    ///
    /// A request for another service skips the faults and goes through `relay` to the supervisor.
    func applyFaultsAndForward(to region: Region, relay: ServiceRelay?, service: String?) {
        if let service, let request = self.request {
            self.markRequestSent()
            relay?.forward(
                request,
                bytes: self.parser.bytes,
                to: service,
                in: region.name,
                for: self
            )
        } else if self.gateway.rules.isActive || self.request?.query.isEmpty == false,
            !self.isFromDashboard
        {
            PerRequestFaultInjector(of: self, in: region, relay).start()
        } else {
            self.sendToBackend(in: region, relay: relay)
        }
    }

    /// Sends an operation that the faults have let through to a node or to the backup service.
    func sendToBackend(in region: Region, relay: ServiceRelay?) {
        if self.trySendMultiplexed(in: region) { return }
        guard let target = self.request?.operation, let relay,
            relay.isBackupOperation(target: target, in: self.parser.bytes), self.shouldExecute,
            let request = self.request, request.method == .post
        else { return region.dispatchRequest(of: self) }
        self.markRequestSent()
        relay.forward(request, bytes: self.parser.bytes, to: "dynamodb", in: region.name, for: self)
    }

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
        self.markRequestSent()
        upstream.appendOutput { self.appendForwardedRequest(request, to: &$0) }
    }

    /// Appends the request as a node receives it.
    func appendForwardedRequest(_ request: HTTPRequest, to out: inout [UInt8]) {
        self.parser.appendProxiedRequest(request, to: &out)
        // Nodes reject what a page may have sent, unless a gateway has admitted it. Closed nodes of
        // the last release, during an upgrade, suspect a POST with another host name too.
        let checksHost = request.isGetOrHead || self.gateway.isClosedInside
        let needsViaHeader =
            request.isFromBrowser || checksHost && !request.hasLoopbackHost(self.parser.bytes)
        let isEmulated = self.gateway.emulation != nil
        guard self.record != nil || self.trace != nil || needsViaHeader || isEmulated else {
            return
        }
        var lines = self.record == nil ? [] : Self.historyLines
        if isEmulated { lines += "Accept-Encoding: identity\r\n".utf8 }
        if needsViaHeader { lines += "Via: \(RequestSender.admittedVia)\r\n".utf8 }
        if let trace = self.trace { lines += trace.recordSend(at: self.gateway.loop.now) }
        // The lines go before the empty line that ends the head.
        out.insert(contentsOf: lines, at: out.count - request.body.count - 2)
    }

    /// Requests item versions and an uncompressed response; nodes use the last of repeated headers.
    private static let historyLines = Array(
        "x-atoll-history: 1\r\nAccept-Encoding: identity\r\n".utf8
    )
}
