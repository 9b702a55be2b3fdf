import DynamoAPI
import EventLoop
import HTTP

/// Carries the calls on one connection of a service copy to their region and back.
///
/// A request is recorded before it crosses the link, and its response after it has crossed. The
/// history therefore shows what the copy saw, and a lost response acknowledges nothing.
final class CallerConnection {
    private enum Phase {
        case awaitingNetwork
        /// The request waits at a barrier or for the recorder.
        case admitted
        case departed
        /// The response is crossing the link, or has been delivered.
        case responded
    }

    let copy: CallerEndpoints.Copy
    let authorizer: CallerAuthorizer?
    private let endpoints: CallerEndpoints
    private var phase = Phase.responded
    /// The region of the latest call.
    private var target: String
    /// Whether the network has lost the call; the connection closes when the network heals.
    private(set) var isLost = false
    /// The regions whose names this connection has resolved, and so never looks up again.
    private var resolvedRegions: Set<String> = []
    private var response: (timer: LoopTimer, bytes: Int, deliver: () -> Void)?

    init(of copy: CallerEndpoints.Copy, _ endpoints: CallerEndpoints, authorizer: CallerAuthorizer?)
    {
        self.authorizer = authorizer
        (self.copy, self.endpoints, self.target) = (copy, endpoints, copy.region)
    }

    private var isConnected: Bool {
        self.endpoints.network?.connects(self.copy.region, to: self.target) == true
    }

    private var isStopped: Bool {
        self.endpoints.network?.stoppedRegions.contains(self.copy.region) == true
    }

    /// Starts a call; returns false if it has to wait, or if the copy should not be running.
    func admitRequest(of client: ClientConnection, to region: Region) -> Bool {
        self.target = region.name
        self.phase = self.endpoints.network == nil ? .awaitingNetwork : .admitted
        if self.isStopped { self.loseCall(of: client, keepsRequest: false) }
        return self.phase == .admitted && !self.isLost
    }

    /// Looks up the region's name at the connection's first DynamoDB request to that region.
    ///
    /// Returns false after it has recorded a failed lookup and reset the connection. Only a cluster
    /// with a global endpoint has TTLs, so no other one caches a lookup.
    func resolveName(of region: Region, for client: ClientConnection) -> Bool {
        guard !self.resolvedRegions.contains(region.name) else { return true }
        // DynamoDB Streams has a name of its own.
        let target = client.bytes[client.request?.operation ?? 0..<0]
        if target.starts(with: ServiceOperation.API.streams.rawValue.utf8) { return true }
        let cached = client.gateway.global?.hasAddress(region, from: self.copy.region)
        if cached ?? !region.faults.hasEmptyRecord {
            self.resolvedRegions.insert(region.name)
            return true
        }
        client.fault = RequestLogFaultTag(effect: "empty-dns")
        client.record.take()?.recordFailedLookup()
        client.tcp.abort()
        return false
    }

    /// Calls `arrive` after the link's delay, unless the network loses the request.
    func sendRequest(of client: ClientConnection, to region: Region, arrive: @escaping () -> Void) {
        self.phase = .departed
        guard let network = self.endpoints.network, self.isConnected else {
            return self.stopRequest(of: client, to: region)
        }
        let delay = network.delay(from: self.copy.region, to: self.target)
        guard delay > 0 else { return arrive() }
        client.delayRequest(by: delay) {
            guard self.endpoints.network?.delivers(from: self.copy.region, to: self.target) == true
            else { return self.stopRequest(of: client, to: region) }
            arrive()
        }
    }

    /// Drops a request that cannot cross, unless the region's outage delivers writes at its heal.
    private func stopRequest(of client: ClientConnection, to region: Region) {
        let isHeld = region.faults.isSilent && region.faults.deliversInFlight && !self.isStopped
        self.loseCall(of: client, keepsRequest: isHeld)
        if client.shouldExecute { region.heldRequests.append(client) }
    }

    /// Returns true if the response has to cross a link first; `deliver` is then called later.
    func delayResponse(to client: ClientConnection, bytes: Int, deliver: @escaping () -> Void)
        -> Bool
    {
        guard self.phase != .responded, client.isWaiting else { return false }
        self.phase = .responded
        guard let network = self.endpoints.network, self.isConnected else {
            self.loseCall(of: client, keepsRequest: false)
            return false
        }
        let delay = network.delay(from: self.target, to: self.copy.region)
        guard delay > 0 else { return false }
        guard self.endpoints.responseBytes < client.gateway.limits.callerResponseBytesMax else {
            client.withholdResponse(keepsRequest: false)
            client.tcp.abort()
            return false
        }
        self.endpoints.responseBytes += bytes
        let timer = client.gateway.loop.startTimer(afterNanoseconds: delay, self.releaseResponse)
        self.response = (timer, bytes, deliver)
        return true
    }

    /// Ends the delay of a response, which records its outcome even if the client has gone.
    func releaseResponse() {
        guard let response = self.response.take() else { return }
        response.timer.cancel()
        self.endpoints.responseBytes -= response.bytes
        response.deliver()
    }

    /// Applies a change of the network to the call in flight.
    func applyNetwork(to client: ClientConnection) {
        if self.isLost, self.isConnected { return client.tcp.abort() }
        guard client.isWaiting else { return }
        switch self.phase {
        case .awaitingNetwork: client.routeRequest()
        case .admitted: break
        case .departed, .responded:
            if !self.isConnected {
                self.loseCall(of: client, keepsRequest: self.phase == .departed)
            }
        }
    }

    private func loseCall(of client: ClientConnection, keepsRequest: Bool) {
        self.isLost = true
        client.fault = RequestLogFaultTag(effect: "partition")
        client.withholdResponse(keepsRequest: keepsRequest)
    }
}
