import ControlAPI
public import DNSFailover
public import EventLoop
public import HTTP
import JSON
public import Tracing

/// What a gateway serves: regions with their ports and nodes.
public struct GatewayConfiguration: Sendable {
    public struct Node: Sendable {
        public var name: String
        public var port: UInt16
        /// It drains for good.
        public var isLeaving: Bool

        public init(name: String, port: UInt16, isLeaving: Bool = false) {
            self.name = name
            self.port = port
            self.isLeaving = isLeaving
        }
    }

    public struct Region: Sendable {
        public var name: String
        /// Zero takes any free port.
        public var port: UInt16
        public var nodes: [Node]
        /// In force from the start.
        public var faults = EndpointFaults.none

        public init(name: String, port: UInt16, nodes: [Node]) {
            self.name = name
            self.port = port
            self.nodes = nodes
        }
    }

    /// A global endpoint, for this machine alone.
    public struct Routes: Sendable {
        var settings: RoutingSettings
        var regions: [RoutedRegion]
        /// Of the proxy at 127.0.0.1, and of each region at its own address.
        var port: UInt16
        var dnsPort: UInt16
        /// In force from the start.
        var orders = GatewayAPI.RoutingRequest()

        public init(
            _ settings: RoutingSettings,
            regions: [RoutedRegion],
            port: UInt16,
            dnsPort: UInt16
        ) {
            self.settings = settings
            self.regions = regions
            self.port = port
            self.dnsPort = dnsPort
        }

        /// Takes a `GatewayAPI.RoutingRequest` as JSON.
        public mutating func setOrders(_ text: String) throws(GatewayError) {
            self.orders = try decoded(text, option: "--routes")
        }
    }

    /// The port for all regions; zero takes any free port.
    public var port: UInt16
    /// The first region also answers unsigned requests.
    public var regions: [Region]
    public var limits: GatewayLimits
    /// Where clients may come from beside this machine.
    public var address = ListenAddress.loopback
    /// The folder of its certificate; with one, each port takes TLS as well.
    public var certificates: String?
    /// Only processes of its own user are taken for nodes, or may ask its own endpoints.
    public var isClosedInside = false
    /// Where nodes are that run elsewhere, by port.
    public var hosts: [UInt16: String] = [:]
    /// Which operations read items and which change them, for the figures of a region's traffic.
    public var operations = OperationKinds()
    /// Where the supervisor answers for the services beside DynamoDB, and for backups.
    public var servicesPort: UInt16?
    /// Where spans go; nil for nowhere.
    public var traces: TraceSettings?
    public var routes: Routes?
    /// Whether the first region also serves the AWS regions that the cluster lacks.
    public var servesAnyRegion = false
    /// Nil unless the gateway replaces DynamoDB Local.
    public var local: LocalEndpoint?
    /// Nil without `--like`.
    public var emulation: EmulationSettings?
    /// A second port for all regions, on `localhost` only.
    public var extraPort: UInt16?
    /// Reads regions and routes anew when `POST /_atoll/reload` says that they have changed.
    public var reload: (@Sendable () throws(GatewayError) -> GatewayConfiguration)?

    /// The request faults that are active from the start; they have been validated.
    private(set) var requestRules: [RequestRule] = []

    public init(port: UInt16, regions: [Region], limits: GatewayLimits = GatewayLimits()) {
        precondition(!regions.isEmpty, "a gateway needs a region")
        self.port = port
        self.regions = regions
        self.limits = limits
    }

    /// Sets the initial request faults from `RequestRules` as JSON.
    public mutating func setRequestRules(_ text: String) throws(GatewayError) {
        let rules = (try decoded(text, option: "--request-rules") as RequestRules).rules
        _ = try RuleTable.validated(rules)
        self.requestRules = rules
    }

    /// Sets the initial faults from a JSON array of `GatewayAPI.Endpoint`.
    public mutating func setFaults(_ text: String) throws(GatewayError) {
        let entries: [GatewayAPI.Endpoint] = try decoded(text, option: "--endpoints")
        for entry in entries {
            guard let index = self.regions.firstIndex(where: { $0.name == entry.region }) else {
                throw .unknownRegion(entry.region, known: self.regions.map(\.name))
            }
            self.regions[index].faults = try EndpointFaults(entry)
        }
    }
}

private func decoded<Value: Decodable>(_ text: String, option: String) throws(GatewayError) -> Value
{
    guard let json = try? JSONValue(parsing: Array(text.utf8)) else {
        throw .malformed("\(option) is not valid JSON")
    }
    do throws(JSONMismatch) { return try json.decoded() } catch {
        throw .malformed("\(option): \(error)")
    }
}

/// Bounds of everything that could grow, and the times of the health checks, in nanoseconds.
///
/// The size of one request is bounded by the HTTP parser (16 MB, DynamoDB's own limit), that of one
/// response by what a connection may keep for its peer, and a client has one request under way at a
/// time.
public struct GatewayLimits: Sendable {
    public var clientsMax = 8192
    public var patience = ClientPatience()
    /// Bytes of later requests that a client may send ahead before it is no longer read.
    public var pipelinedBytesMax = 1 << 20
    /// Bytes waiting for a slow client before its next request is begun.
    public var clientBacklogBytesMax = 1 << 20
    /// Bytes of answers that may wait for all clients together, beyond their patience when idle.
    public var unreadBytesMax = 128 << 20
    /// Bytes of all clients' requests, whole or not; beyond it a long one that grows is refused.
    public var requestBytesMax = 1 << 30
    /// A request up to this length is taken whatever the others hold.
    public var shortRequestBytes = 32 << 10
    /// Many: a node lets short work pass long work, and the queue here does not.
    public var connectionsPerNodeMax = 1024
    /// Whether single-item requests share one connection per node.
    public var usesChannels = true
    /// One that has not been used for so long, or twice that, is closed.
    public var idleConnectionAge: UInt64 = 15_000_000_000
    /// Of a node's answers that are longer than this, so many are read at a time.
    public var shortAnswerBytes = 60 << 10
    public var longAnswersMax = 4
    /// Requests of a region that wait for a connection.
    public var waitingRequestsMax = 4096
    /// Requests of all regions that a fault has delayed and whose clients will get no response.
    public var lateRequestsMax = 4096
    public var lateRequestBytesMax = 64 << 20
    public var healthInterval: UInt64 = 200_000_000
    /// The interval in a region that has had no request for ``idleAfter``.
    public var idleHealthInterval: UInt64 = 500_000_000
    public var idleAfter: UInt64 = 2_000_000_000
    /// Between attempts to reach a node that is down.
    public var retryInterval: UInt64 = 50_000_000
    /// How long requests wait for a node that is still starting, instead of failing.
    public var startupGrace: UInt64 = 0
    /// The interval between attempts to reach a node during ``startupGrace``.
    var startupRetryInterval: UInt64 = 2_000_000
    /// A node without an answer for so long gets no more requests while others do answer.
    public var suspectAfter: UInt64 = 600_000_000
    /// A node without an answer for so long is given up, and what it was asked is answered with
    /// 500.
    public var downAfter: UInt64 = 3_000_000_000
    /// For so long a node may be drained by one order.
    public var drainMax: UInt64 = 3_600_000_000_000
    /// Requests of other services than DynamoDB that the supervisor has at a time.
    public var serviceCallsMax = 128
    /// Of the body of one, inflated.
    public var serviceCallBytesMax = 4 << 20
    public var serviceCallPatience: UInt64 = 60_000_000_000

    public init() {}
}

extension HTTPLimits {
    /// Whatever a node can send: items may be many times as long in JSON as they count.
    static let ofAnswers: HTTPLimits = {
        var limits = HTTPLimits()
        limits.bodyBytesMax = TCPConnection.outboundBytesMaxDefault
        return limits
    }()
}
