import DNSFailover
public import EventLoop
import Glibc
import HTTP
import RequestFaults
import TLS
import Tracing

/// The endpoints of all regions: relays requests to live nodes and answers as the service would
/// when it cannot.
///
/// One shared port finds the region in the signature's scope, so that a program that only sets
/// `AWS_ENDPOINT_URL_DYNAMODB` can use several regions; each region has a port of its own besides.
/// A request is sent to a second node only when it certainly never reached the first. After that
/// its fate is unknown, and 500 says so: SDKs retry it, as they do with the real service.
public final class Gateway {
    let loop: EventLoop
    let limits: GatewayLimits
    /// The first one answers requests that name none.
    @exclusivity(unchecked) private(set) var regions: [Region]
    /// Those that have left; connections that are closing still refer to them.
    private var former: [Region] = []
    let configuration: GatewayConfiguration
    let isClosedInside: Bool
    var writer: ResponseWriter
    var ownErrors = OwnErrors()
    let requestLog = RequestLog()
    let startedAt: UInt64
    /// The shared port.
    public private(set) var port: UInt16
    private var listeners: [TCPListener] = []
    /// Beside 127.0.0.1.
    private let address: ListenAddress
    /// Keeps the history, when one was asked for.
    let recorder: (any TrafficRecorder)?
    /// Nil when everybody may come in, unseen.
    let door: (any Door)?
    /// From its start on, if it has certificates.
    private(set) var tls: TLSContext?
    let tracer: Tracer?
    /// Open connections of clients; there is room for so many.
    private(set) var clients: [ObjectIdentifier: ClientConnection] = [:]
    private var sweeper: LoopTimer?
    /// What the connections of clients hold of their requests.
    let requestBytes = RequestBytes()
    var lateRequests: LateRequests
    let rules: RuleTable
    let barriers: RequestBarriers
    let services: ServiceRelay?
    let global: GlobalEndpoint?
    /// Nil unless the gateway replaces DynamoDB Local.
    let cors: CORSPolicy?
    let databases: LocalDatabases?
    let emulation: Emulation?

    public init(
        _ configuration: GatewayConfiguration,
        recorder: (any TrafficRecorder)? = nil,
        door: (any Door)? = nil,
        on loop: EventLoop
    ) {
        self.loop = loop
        self.startedAt = loop.now
        self.configuration = configuration
        self.isClosedInside = configuration.isClosedInside
        if configuration.isClosedInside { Dialling.keepToOwnUser() }
        self.limits = configuration.limits
        self.lateRequests = LateRequests(configuration.limits)
        self.rules = RuleTable(configuration.requestRules, configuration.limits, on: loop)
        self.barriers = RequestBarriers(on: loop)
        self.port = configuration.port
        self.address = configuration.address
        self.regions = configuration.regions.map { Region($0, loop, configuration) }
        self.writer = ResponseWriter(seed: loop.now)
        self.recorder = recorder
        self.door = door
        self.cors = configuration.local?.cors
        self.databases = configuration.local?.databases.map {
            LocalDatabases($0, configuration, on: loop)
        }
        self.emulation = configuration.emulation.map {
            Emulation($0, supervisorPort: configuration.servicesPort, on: loop)
        }
        self.services = configuration.servicesPort.map {
            ServiceRelay(port: $0, loop, configuration)
        }
        self.global = configuration.routes.map {
            GlobalEndpoint($0, home: configuration.regions[0].name, on: loop)
        }
        self.tracer = configuration.traces.map {
            Tracer($0, resource: [.init("service.name", .text("atoll-gateway"))], on: loop)
        }
    }

    /// Listens on every port and begins to look for nodes.
    public func start() throws(LoopError) {
        self.tls = try self.makeTLS()
        if self.recorder != nil || self.door != nil {
            self.loop.onTurnEnd = { [recorder, door] in
                recorder?.flush()
                door?.flush()
            }
        }
        self.listeners = try self.listen(port: self.port) { self.accept($0, for: nil) }
        self.port = self.listeners[0].port
        let accept = { self.accept($0, for: nil) }
        if self.configuration.local != nil,
            let listener = try self.loop.listenOnIPv6Loopback(port: self.port, onAccept: accept)
        {
            self.listeners.append(listener)
        }
        if let port = self.configuration.extraPort, port != self.port {
            self.listeners += try self.loop.listenOnLocalhost(port: port, onAccept: accept)
        }
        let interval = self.limits.patience.sweepInterval
        self.sweeper = self.loop.timer(afterNanoseconds: interval, everyNanoseconds: interval) {
            self.sweep()
        }
        if let global = self.global {
            try global.start()
            let proxy = try self.loop.listen(port: global.port) {
                self.accept($0, for: nil, isProxied: true)
            }
            self.listeners.append(proxy)
        }
        for region in self.regions {
            self.global?.noteFaults(of: region)
            if !region.faults.refuses { try self.listen(for: region) }
            for node in region.nodes { node.start() }
        }
    }

    /// For the names by which clients reach this machine, from a container too.
    private func makeTLS() throws(LoopError) -> TLSContext? {
        guard let folder = self.configuration.certificates else { return nil }
        let hosts = ["localhost", "host.docker.internal", RouteName.global.text]
        let other = self.address.isLoopback || self.address.isEvery ? [] : [self.address.text]
        let names = hosts.map { "DNS:" + $0 } + (["127.0.0.1"] + other).map { "IP:" + $0 }
        do throws(TLSError) {
            return try TLSContext(try Certificates(in: folder, for: names))
        } catch {
            let hint = "; delete \(folder) to generate new certificates at the next start"
            throw LoopError(code: -EINVAL, description: error.message + hint)
        }
    }

    /// Closes everything; the gateway is of no use afterwards.
    public func stop() {
        for listener in self.listeners { listener.close() }
        self.sweeper?.cancel()
        self.global?.stop()
        for region in self.regions {
            region.close()
            for node in region.nodes { node.stop() }
        }
        for client in self.clients.values { client.tcp.abort() }
        self.databases?.stop()
        self.emulation?.stop()
        self.tracer?.close()
        guard self.recorder != nil || self.door != nil else { return }
        self.loop.onTurnEnd = nil
        self.recorder?.close()
        self.door?.close()
    }

    /// Serves these regions, by these nodes, from now on; faults in force stay so.
    ///
    /// - Throws: when the port of a new region cannot be had; all else is done even so.
    func follow(_ wanted: [GatewayConfiguration.Region]) throws(GatewayError) {
        precondition(!wanted.isEmpty, "a gateway needs a region")
        let before = self.regions
        for region in before where !wanted.contains(where: { $0.name == region.name }) {
            try self.setFaults(EndpointFaults(refuses: true), of: region.name)
            region.follow([], on: self.loop)
            self.former.append(region)
        }
        self.regions = wanted.map { configuration in
            if let known = before.first(where: { $0.name == configuration.name }) {
                known.follow(configuration.nodes, on: self.loop)
                return known
            }
            let region = Region(configuration, self.loop, self.configuration)
            for node in region.nodes { node.start() }
            return region
        }
        for region in self.regions where region.listeners.isEmpty && !region.faults.refuses {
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
        guard !(self.regions + self.former).contains(where: { $0.name == name }) else {
            return false
        }
        return self.configuration.servesAnyRegion || !RegionName.isOfAWS(name)
    }

    private func listen(for region: Region) throws(LoopError) {
        region.listeners = try self.listen(port: region.port) { self.accept($0, for: region) }
        region.port = region.listeners[0].port
        guard let global = self.global, let address = global.address(of: region.name) else {
            return
        }
        do throws(LoopError) {
            let named = try self.loop.listen(port: global.port, at: address) {
                self.accept($0, for: region)
            }
            region.listeners.append(named)
        } catch {
            region.close()
            throw error
        }
    }

    /// Listens for this machine, and at the address that lets others in, if there is one.
    private func listen(
        port: UInt16,
        _ onAccept: @escaping (TCPConnection) -> Void
    ) throws(LoopError) -> [TCPListener] {
        let first = self.address.isEvery ? self.address : .loopback
        let listener = try self.loop.listen(port: port, at: first, onAccept: onAccept)
        guard !self.address.isLoopback, !self.address.isEvery else { return [listener] }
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

    private func accept(_ tcp: TCPConnection, for region: Region?, isProxied: Bool = false) {
        guard self.clients.count < self.limits.clientsMax || self.makeRoom() else {
            tcp.abort()
            return
        }
        let client = ClientConnection(self, tcp, portRegion: region, isProxied: isProxied)
        self.clients[ObjectIdentifier(client)] = client
    }

    func clientClosed(_ client: ClientConnection) { self.clients[ObjectIdentifier(client)] = nil }

    /// Closes the connection that was quiet for longest, if it was so for long enough.
    private func makeRoom() -> Bool {
        let now = self.loop.now
        let spare = self.clients.values.filter { $0.isSpare(now: now) }
        guard let quietest = spare.min(by: { $0.pace.seenAt < $1.pace.seenAt }) else {
            return false
        }
        self.clientClosed(quietest)
        quietest.tcp.abort()
        return true
    }

    /// Closes the connections of requests that do not become whole, and of answers nobody reads.
    private func sweep() {
        let now = self.loop.now
        for client in self.clients.values where client.isOverdue(now: now) { client.tcp.abort() }
        TCPConnection.shed(
            self.clients.values.map(\.tcp),
            beyond: self.limits.unreadBytesMax,
            patience: self.limits.patience.idle
        )
    }

    // MARK: Requests

    private static let waitsAfter: UInt64 = 1_000_000_000

    /// How many of a region's clients have waited for more than a second.
    func waiting(_ region: Region) -> Int {
        let now = self.loop.now
        return self.clients.values.count {
            $0.region === region && $0.hasWaited(Self.waitsAfter, now: now)
        }
    }

    func handle(_ client: ClientConnection, for region: Region) {
        if !client.isRouteCheck, !client.isOfDashboard { region.noteRequest(at: client.askedAt) }
        // The recorder has skipped this request, so it must not execute.
        guard !client.isClosed else { return client.dropRequest() }
        guard !client.isOfDashboard else { return client.knock(for: region) }
        let faults = region.faults
        guard faults.latency > 0, !faults.refuses, !faults.isSilent else {
            return self.proceed(client, for: region)
        }
        client.fault = FaultLabel(effect: "slow")
        client.delay(by: faults.latency) { self.proceed(client, for: region) }
    }

    /// Applies the endpoint's faults other than its delay, and passes on what they let through.
    func proceed(_ client: ClientConnection, for region: Region) {
        // The faults may have changed during a delay.
        if region.faults.refuses {
            client.fault = FaultLabel(effect: "refuse")
            client.dropRequest()
            client.tcp.abort()
        } else if region.faults.isSilent {
            client.fault = FaultLabel(effect: "silent")
            client.swallow(keepsRequest: region.faults.deliversInFlight)
            if client.shouldExecute { region.held.append(client) }
        } else if let answer = region.faults.answer {
            client.fault = FaultLabel(effect: "errors")
            client.answer(answer)
        } else if !region.faults.rules.isEmpty, let answer = self.ruled(client, in: region) {
            client.fault = FaultLabel(effect: "errors")
            client.answer(answer)
        } else if client.isHealthCheck, !client.isRouteCheck {
            let text = "healthy: dynamodb.\(region.name).amazonaws.com "
            client.answer(status: 200, .text, Array(text.utf8))
        } else {
            client.knock(for: region)
        }
    }

    // MARK: Faults

    /// The error that a rule has for this request.
    private func ruled(_ client: ClientConnection, in region: Region) -> ErrorAnswer? {
        if client.isHealthCheck, client.isRouteCheck {
            return region.faults.rules.first { $0.strikes("", on: { [] }) }?.answer
        }
        guard client.shouldExecute, let (bytes, target, body) = client.operation else { return nil }
        let operation = RequestNames.operation(of: bytes[target])
        // The body is read once at most, however many rules there are.
        lazy var tables = RequestNames.tables(of: operation, in: bytes, body: body)
        return region.faults.rules.first { $0.strikes(operation, on: { tables }) }?.answer
    }

    /// Replaces the faults of a region's endpoint.
    public func setFaults(_ faults: EndpointFaults, of name: String) throws(GatewayError) {
        let region = try self.region(named: name)
        let known = region.operations
        if let unknown = faults.rules.flatMap(\.operations).first(where: { !known.contains($0) }) {
            throw .malformed(
                "unknown operation \(unknown); \"atoll operations\" lists the valid ones"
            )
        }
        let before = region.faults
        if before.refuses && !faults.refuses {
            do throws(LoopError) {
                try self.listen(for: region)
            } catch {
                throw .cannotListen(error.description)
            }
        }
        region.faults = faults
        self.global?.noteFaults(of: region)
        if faults.refuses && !before.refuses {
            region.close()
            region.held = []
            for client in self.lateRequests.clients(of: region) { client.dropRequest() }
        }
        for client in self.clients.values
        where client.portRegion === region || client.region === region {
            if faults.refuses {
                client.fault = FaultLabel(effect: "refuse")
                client.dropRequest()
            }
            if faults.refuses || client.isSwallowed && !faults.isSilent && client.silencedBy == nil
            {
                client.tcp.abort()
            } else if faults.isSilent, client.isWaiting, !self.barriers.holds(client) {
                client.fault = FaultLabel(effect: "silent")
                client.swallow(keepsRequest: faults.deliversInFlight)
            }
        }
        region.deliverHeld()
    }
}

/// Why a gateway could not start, or not do what it was told.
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
