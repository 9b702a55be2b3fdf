import DNSFailover
public import EventLoop
import HTTP
import OperatingSystem
import RequestFaults
import Tracing

/// Serves the endpoints of all regions and relays their requests to live nodes.
///
/// If it cannot relay a request, it responds as DynamoDB would. Each region has its own port. A
/// shared port takes the region from the signature's scope, so a program that only sets
/// `AWS_ENDPOINT_URL_DYNAMODB` can use several regions.
///
/// A request goes to a second node only if it certainly never reached the first. Otherwise its
/// outcome is unknown and the gateway returns 500, which SDKs retry as they do with DynamoDB.
public final class Gateway {
    let loop: EventLoop
    let limits: GatewayLimits
    /// The regions being served; the first one handles requests that name no region.
    private(set) var regions: [Region]
    /// Removed regions, kept alive because closing connections still refer to them.
    private var removedRegions: [Region] = []
    let configuration: GatewayConfiguration
    let isClosedInside: Bool
    var writer: ResponseWriter
    var errorCounts = GatewayErrorCounts()
    /// The region of the latest request that was rejected because the cluster lacks it.
    var lastUnknownRegion: String?
    var unprovidedCalls: [String: Int] = [:]
    let requestLog = RequestLog()
    let requestWindow = RequestWindow()
    let startedAt: UInt64
    /// The shared port.
    public private(set) var port: UInt16
    private var listeners: [TCPListener] = []
    /// The address to listen on in addition to 127.0.0.1.
    private let address: ListenAddress
    /// Records the history, or is nil if recording is off.
    let recorder: HistoryRecorder?
    /// Checks and audits requests, or is nil if all requests are allowed without auditing.
    let authenticator: IAMAuthenticator?
    /// The TLS context, which `start()` sets if the gateway has certificates.
    private(set) var tls: TLSContext?
    let tracer: Tracer?
    /// The open client connections, at most ``GatewayLimits/clientsMax``.
    private(set) var clients: [ObjectIdentifier: ClientConnection] = [:]
    private var sweeper: LoopTimer?
    /// The total request bytes that client connections buffer.
    let requestBytes = RequestMemoryTracker()
    var lateRequests: DelayedRequestSet
    let rules: FaultRuleTable
    let barriers: RequestBarriers
    private(set) lazy var callers = CallerEndpoints(of: self)
    let services: ServiceRelay?
    let global: GlobalEndpoint?
    /// Nil unless the gateway replaces DynamoDB Local.
    let cors: CORSPolicy?
    let databases: PerAccessKeyDatabases?
    let emulation: EmulatorCompatibility?

    public init(
        _ configuration: GatewayConfiguration,
        recorder: HistoryRecorder? = nil,
        authenticator: IAMAuthenticator? = nil,
        on loop: EventLoop
    ) {
        self.loop = loop
        self.startedAt = loop.now
        self.configuration = configuration
        self.isClosedInside = configuration.isClosedInside
        if configuration.isClosedInside { OutboundConnectionPolicy.restrictToOwnUser() }
        self.limits = configuration.limits
        self.lateRequests = DelayedRequestSet(configuration.limits)
        self.rules = FaultRuleTable(configuration.requestRules, configuration.limits, on: loop)
        self.barriers = RequestBarriers(on: loop)
        self.port = configuration.port
        self.address = configuration.address
        self.regions = configuration.regions.map { Region($0, loop, configuration) }
        self.writer = ResponseWriter(seed: loop.now)
        self.recorder = recorder
        self.authenticator = authenticator
        self.cors = configuration.local?.cors
        self.databases = configuration.local?.databases.map {
            PerAccessKeyDatabases($0, configuration, on: loop)
        }
        self.emulation = configuration.emulation.map {
            EmulatorCompatibility($0, supervisorPort: configuration.servicesPort, on: loop)
        }
        self.services = configuration.servicesPort.map {
            ServiceRelay(port: $0, loop, configuration)
        }
        self.global = configuration.routes.map {
            GlobalEndpoint($0, homeRegion: configuration.regions[0].name, on: loop)
        }
        self.tracer = configuration.traces.map {
            Tracer($0, resource: [.init("service.name", .text("atoll-gateway"))], on: loop)
        }
    }

    /// Listens on every port and starts the nodes' health checks.
    public func start() throws(LoopError) {
        self.tls = try self.makeTLSContext()
        if self.recorder != nil || self.authenticator != nil {
            self.loop.onTurnEnd = { [recorder, authenticator] in
                recorder?.flush()
                authenticator?.flushAuditRecords()
            }
        }
        self.listeners = try self.listen(port: self.port) { self.acceptClient($0, for: nil) }
        self.port = self.listeners[0].port
        let accept = { self.acceptClient($0, for: nil) }
        if self.configuration.local != nil,
            let listener = try self.loop.listenOnIPv6Loopback(port: self.port, onAccept: accept)
        {
            self.listeners.append(listener)
        }
        if let port = self.configuration.extraPort, port != self.port {
            self.listeners += try self.loop.listenOnLocalhost(port: port, onAccept: accept)
        }
        let interval = self.limits.timeouts.sweepInterval
        self.sweeper = self.loop.startAlignedTimer(everyNanoseconds: interval) {
            self.closeStalledClients()
        }
        if let global = self.global {
            try global.start()
            let proxy = try self.loop.listen(port: global.port) {
                self.acceptClient($0, for: nil, isProxied: true)
            }
            self.listeners.append(proxy)
        }
        for region in self.regions {
            self.global?.updateFaults(of: region)
            try self.setPorts(of: region, to: region.faults.portState)
            for node in region.nodes { node.start() }
        }
    }

    /// Creates a TLS context for the names by which clients reach this machine, including from
    /// containers.
    private func makeTLSContext() throws(LoopError) -> TLSContext? {
        guard let folder = self.configuration.certificates else { return nil }
        let hosts = ["localhost", "host.docker.internal", EndpointDNSName.global.text]
        let other = self.address.isLoopback || self.address.isWildcard ? [] : [self.address.text]
        let names = hosts.map { "DNS:" + $0 } + (["127.0.0.1"] + other).map { "IP:" + $0 }
        do throws(TLSError) {
            return try TLSContext(try CertificateFiles(in: folder, for: names))
        } catch {
            let hint = "; delete \(folder) to generate new certificates at the next start"
            throw LoopError(code: -EINVAL, description: error.message + hint)
        }
    }

    /// Closes everything; the gateway cannot be restarted.
    public func stop() {
        for listener in self.listeners { listener.close() }
        self.sweeper?.cancel()
        self.global?.stop()
        self.callers.close { _ in true }
        for region in self.regions {
            region.closeListeners()
            for node in region.nodes { node.stop() }
        }
        for client in self.clients.values { client.tcp.abort() }
        self.databases?.stop()
        self.emulation?.saveToleratedRequests()
        self.tracer?.close()
        guard self.recorder != nil || self.authenticator != nil else { return }
        self.loop.onTurnEnd = nil
        self.recorder?.close()
        self.authenticator?.close()
    }

    /// Replaces the regions and their nodes, and keeps the active faults.
    ///
    /// Throws if a new region's port cannot be bound; the other changes still apply.
    func updateRegions(_ wanted: [GatewayConfiguration.Region]) throws(GatewayError) {
        precondition(!wanted.isEmpty, "a gateway needs a region")
        let before = self.regions
        for region in before where !wanted.contains(where: { $0.name == region.name }) {
            try self.setFaults(EndpointFaults(rejectsConnections: true), of: region.name)
            region.updateNodes([], on: self.loop)
            self.removedRegions.append(region)
        }
        self.regions = wanted.map { configuration in
            if let known = before.first(where: { $0.name == configuration.name }) {
                known.updateNodes(configuration.nodes, on: self.loop)
                return known
            }
            let region = Region(configuration, self.loop, self.configuration)
            for node in region.nodes { node.start() }
            return region
        }
        for region in self.regions
        where region.listeners.isEmpty && region.faults.portState == .open {
            do throws(LoopError) {
                try self.listen(for: region)
            } catch {
                throw .cannotListen(error.description)
            }
        }
    }

    public func port(of region: String) -> UInt16? { try? self.region(named: region).port }

    func region(named name: String) throws(GatewayError) -> Region {
        guard let region = self.regions.first(where: { $0.name == name }) else {
            throw .unknownRegion(name, known: self.regions.map(\.name))
        }
        return region
    }

    /// Whether the default region serves requests that are signed for a region of another name.
    func isAliasOfDefaultRegion(_ name: String) -> Bool {
        // Clients of a removed region must not write to another region unnoticed.
        guard !(self.regions + self.removedRegions).contains(where: { $0.name == name }) else {
            return false
        }
        return self.configuration.servesAnyRegion || !RegionName.isAWSRegion(name)
    }

    private func setPorts(of region: Region, to state: EndpointFaults.PortState) throws(LoopError) {
        region.closeListeners()
        switch state {
        case .closed: break
        case .open: try self.listen(for: region)
        case .unresponsive:
            var ports = self.address.isWildcard ? [] : [(region.port, ListenAddress.loopback)]
            if !self.address.isLoopback { ports.append((region.port, self.address)) }
            if let global = self.global, let address = global.address(of: region.name) {
                ports.append((global.port, address))
            }
            for (port, address) in ports {
                region.unresponsivePorts.append(try UnresponsivePort(port: port, at: address))
            }
        }
    }

    private func listen(for region: Region) throws(LoopError) {
        region.listeners = try self.listen(port: region.port) { self.acceptClient($0, for: region) }
        region.port = region.listeners[0].port
        guard let global = self.global, let address = global.address(of: region.name) else {
            return
        }
        do throws(LoopError) {
            let named = try self.loop.listen(port: global.port, at: address) {
                self.acceptClient($0, for: region)
            }
            region.listeners.append(named)
        } catch {
            region.closeListeners()
            throw error
        }
    }

    /// Listens on loopback, and on the configured external address if there is one.
    private func listen(
        port: UInt16,
        _ onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> [TCPListener] {
        let first = self.address.isWildcard ? self.address : .loopback
        let listener = try self.loop.listen(port: port, at: first, onAccept: onAccept)
        guard !self.address.isLoopback, !self.address.isWildcard else { return [listener] }
        do throws(LoopError) {
            let other = try self.loop.listen(
                port: listener.port,
                at: self.address,
                onAccept: onAccept
            )
            return [listener, other]
        } catch {
            listener.close()
            throw error
        }
    }

    func acceptClient(
        _ tcp: TCPConnection,
        for region: Region?,
        isProxied: Bool = false,
        caller: CallerConnection? = nil
    ) {
        guard self.clients.count < self.limits.clientsMax || self.evictIdleClient() else {
            region?.countUnreadRequests(1)
            tcp.abort()
            return
        }
        let client = ClientConnection(
            self,
            tcp,
            portRegion: region,
            isProxied: isProxied,
            caller: caller
        )
        self.clients[ObjectIdentifier(client)] = client
    }

    func removeClient(_ client: ClientConnection) { self.clients[ObjectIdentifier(client)] = nil }

    /// Closes the connection that has been idle longest; returns false if none has been idle long
    /// enough.
    private func evictIdleClient() -> Bool {
        let now = self.loop.now
        let evictable = self.clients.values.filter { $0.isEvictable(now: now) }
        guard let quietest = evictable.min(by: { $0.activity.seenAt < $1.activity.seenAt }) else {
            return false
        }
        self.removeClient(quietest)
        quietest.tcp.abort()
        return true
    }

    /// Closes connections whose requests stay incomplete or whose responses stay unread.
    private func closeStalledClients() {
        let now = self.loop.now
        for client in self.clients.values where client.hasReadTimedOut(now: now) {
            client.tcp.abort()
        }
        TCPConnection.abortSlowReaders(
            self.clients.values.map(\.tcp),
            beyond: self.limits.unreadBytesMax,
            timeout: self.limits.timeouts.idle
        )
    }

    // MARK: Requests

    private static let waitingThreshold: UInt64 = 1_000_000_000

    /// How many of a region's clients have waited for more than a second.
    func waitingClientCount(in region: Region) -> Int {
        let now = self.loop.now
        return self.clients.values.count {
            $0.region === region && $0.hasRequestWaited(longerThan: Self.waitingThreshold, now: now)
        }
    }

    // MARK: Faults

    /// Replaces the faults of a region's endpoint.
    public func setFaults(_ faults: EndpointFaults, of name: String) throws(GatewayError) {
        let region = try self.region(named: name)
        let before = region.faults
        if before.portState != faults.portState {
            do throws(LoopError) {
                try self.setPorts(of: region, to: faults.portState)
            } catch {
                try? self.setPorts(of: region, to: before.portState)
                throw .cannotListen(error.description)
            }
        }
        region.faults = faults
        region.series.recordPortState(isClosed: faults.portState != .open, at: self.loop.now)
        self.global?.updateFaults(of: region)
        if faults.rejectsConnections && !before.rejectsConnections {
            region.heldRequests = []
            for client in self.lateRequests.clients(of: region) { client.dropRequest() }
        }
        for client in self.clients.values
        where client.portRegion === region || client.region === region {
            if faults.rejectsConnections {
                client.fault = RequestLogFaultTag(effect: "refuse")
                client.dropRequest()
            }
            // Not even a reset crosses a cut link.
            if client.caller?.isLost == true { continue }
            let isSilent = region.isSilent(to: client)
            if faults.rejectsConnections
                || client.isBlackholed && !isSilent && client.silencedBy == nil
            {
                client.tcp.abort()
            } else if isSilent, client.isWaiting, !self.barriers.isBlocking(client: client) {
                client.fault = RequestLogFaultTag(effect: "silent")
                client.withholdResponse(keepsRequest: faults.deliversInFlight)
            }
        }
        region.releaseHeldRequests()
    }
}

/// An error in starting or reconfiguring a gateway.
public enum GatewayError: Error, Equatable, Sendable {
    case unknownRegion(String, known: [String])
    case cannotListen(String)
    case malformed(String)

    public var message: String {
        switch self {
        case .unknownRegion(let name, let known):
            "unknown region \(name); valid regions: \(known.joined(separator: ", "))"
        case .cannotListen(let reason), .malformed(let reason): reason
        }
    }
}
