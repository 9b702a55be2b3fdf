import ControlAPI
public import DNSFailover
public import EventLoop
public import HTTP
import JSON
public import Tracing

/// The regions, ports, nodes and options of a gateway.
public struct GatewayConfiguration: Sendable {
    public struct Node: Sendable {
        public var name: String
        public var port: UInt16
        /// Whether the node is draining permanently.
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
        /// The faults that are active at startup.
        public var faults = EndpointFaults.none

        public init(name: String, port: UInt16, nodes: [Node]) {
            self.name = name
            self.port = port
            self.nodes = nodes
        }
    }

    /// The configuration of the global endpoint, which only this machine can reach.
    public struct GlobalRouting: Sendable {
        var settings: RoutingSettings
        var regions: [RoutingTargetRegion]
        /// The port of the proxy at 127.0.0.1, and of each region at its own address.
        var port: UInt16
        var dnsPort: UInt16
        /// The routing controls at startup.
        var controls = GatewayAPI.RoutingRequest()

        public init(
            _ settings: RoutingSettings,
            regions: [RoutingTargetRegion],
            port: UInt16,
            dnsPort: UInt16
        ) {
            self.settings = settings
            self.regions = regions
            self.port = port
            self.dnsPort = dnsPort
        }

        /// Sets the routing controls from a `GatewayAPI.RoutingRequest` as JSON.
        public mutating func setRoutingControls(json text: String) throws(GatewayError) {
            self.controls = try decodeJSONOption(text, option: "--routes")
        }
    }

    /// The port for all regions; zero takes any free port.
    public var port: UInt16
    /// The regions to serve; the first one also handles unsigned requests.
    public var regions: [Region]
    /// The names of all regions by rank, including removed ones as `NAME#RANK`.
    public var namesByRank: [String]
    public var limits: GatewayLimits
    /// The address on which remote clients can connect.
    public var address = ListenAddress.loopback
    /// The certificate folder; if it is set, every port also accepts TLS.
    public var certificates: String?
    /// Whether only processes of the gateway's user may act as nodes or call its control API.
    public var isClosedInside = false
    /// The hosts of remote nodes, by port.
    public var hosts: [UInt16: String] = [:]
    /// Classifies operations as reads or writes, for the traffic metrics.
    public var operations = OperationNamesByKind()
    /// The supervisor's port for backups and for services other than DynamoDB.
    public var servicesPort: UInt16?
    /// The destination of trace spans, or nil if tracing is off.
    public var traces: TraceSettings?
    public var routes: GlobalRouting?
    /// Whether the first region also serves the AWS regions that the cluster lacks.
    public var servesAnyRegion = false
    /// Nil unless the gateway replaces DynamoDB Local.
    public var local: DynamoDBLocalSettings?
    /// Nil without `--like`.
    public var emulation: EmulationSettings?
    /// A second port for all regions, on `localhost` only.
    public var extraPort: UInt16?
    /// Rereads regions and routes for `POST /_atoll/reload`.
    public var reload: (@Sendable () throws(GatewayError) -> GatewayConfiguration)?

    /// The request faults that are active from the start; they have been validated.
    private(set) var requestRules: [RequestFaultSpec] = []

    public init(port: UInt16, regions: [Region], limits: GatewayLimits = GatewayLimits()) {
        precondition(!regions.isEmpty, "a gateway needs a region")
        self.port = port
        self.regions = regions
        self.namesByRank = regions.map(\.name)
        self.limits = limits
    }

    /// Sets the initial request faults from `RequestFaultSpecList` as JSON.
    public mutating func setRequestRules(_ text: String) throws(GatewayError) {
        let rules = (try decodeJSONOption(text, option: "--request-rules") as RequestFaultSpecList)
            .rules
        _ = try FaultRuleTable.validateRules(rules)
        self.requestRules = rules
    }

    /// Sets the initial faults from a JSON array of `GatewayAPI.EndpointFaultSettings`.
    public mutating func setFaults(_ text: String) throws(GatewayError) {
        let entries: [GatewayAPI.EndpointFaultSettings] = try decodeJSONOption(
            text,
            option: "--endpoints"
        )
        for entry in entries {
            guard let index = self.regions.firstIndex(where: { $0.name == entry.region }) else {
                throw .unknownRegion(entry.region, known: self.regions.map(\.name))
            }
            self.regions[index].faults = try EndpointFaults(entry)
        }
    }
}

private func decodeJSONOption<Value: Decodable>(_ text: String, option: String) throws(GatewayError)
    -> Value
{
    guard let json = try? JSONValue(parsing: Array(text.utf8)) else {
        throw .malformed("\(option) is not valid JSON")
    }
    do throws(JSONDecodingError) { return try json.decoded() } catch {
        throw .malformed("\(option): \(error)")
    }
}

/// The gateway's resource limits and health check timings, with times in nanoseconds.
///
/// The HTTP parser limits the size of a request (16 MB, DynamoDB's own limit), and a connection's
/// outbound buffer limits that of a response. A client has one request in flight at a time.
public struct GatewayLimits: Sendable {
    public var clientsMax = 8192
    public var timeouts = HTTPClientTimeouts()
    /// The pipelined bytes that a client may send before the gateway stops reading.
    public var pipelinedBytesMax = 1 << 20
    /// The unsent response bytes above which a client's next request has to wait.
    public var clientBacklogBytesMax = 1 << 20
    /// The total unread response bytes above which clients past their idle timeout are
    /// disconnected.
    public var unreadBytesMax = 128 << 20
    /// The total buffered request bytes above which long, incomplete requests are rejected.
    public var requestBytesMax = 1 << 30
    /// Requests up to this length are exempt from ``requestBytesMax``.
    public var shortRequestBytes = 32 << 10
    /// The size limit of each node's connection pool.
    ///
    /// It is high because a node lets short requests overtake long ones, and the gateway's queue
    /// does not.
    public var connectionsPerNodeMax = 1024
    /// Whether single-item requests share one connection per node.
    public var usesChannels = true
    /// A node connection is closed after it has been unused for one to two times this interval.
    public var idleConnectionAge: UInt64 = 15_000_000_000
    /// The length above which a response is long; only ``longResponsesMax`` of those are read from
    /// a node at once.
    public var shortResponseBytes = 60 << 10
    public var longResponsesMax = 4
    /// The most requests per region that may wait for a connection.
    public var waitingRequestsMax = 4096
    /// Requests of all regions that a fault has delayed and whose clients will get no response.
    public var lateRequestsMax = 4096
    public var lateRequestBytesMax = 64 << 20
    public var healthInterval: UInt64 = 200_000_000
    /// The interval in a region that has had no request for ``idleAfter``.
    public var idleHealthInterval: UInt64 = 500_000_000
    public var idleAfter: UInt64 = 2_000_000_000
    /// The interval between attempts to reach a node that is down.
    public var retryInterval: UInt64 = 50_000_000
    /// How long requests wait for a node that is still starting, instead of failing.
    public var startupGrace: UInt64 = 0
    /// The interval between attempts to reach a node during ``startupGrace``.
    var startupRetryInterval: UInt64 = 2_000_000
    /// The silence after which a node gets no more requests, as long as other nodes respond.
    public var suspectAfter: UInt64 = 600_000_000
    /// The silence after which a node counts as down and its requests in flight fail with 500.
    public var downAfter: UInt64 = 3_000_000_000
    /// The request bytes in flight at which a silent node always gets ``downAfter`` to respond.
    public var busyNodeBytes = 1 << 20
    /// The longest drain that one request may set.
    public var drainMax: UInt64 = 3_600_000_000_000
    /// The most requests that may be in flight to the supervisor's services.
    public var serviceCallsMax = 128
    /// The maximum decompressed body size of a request to the supervisor's services.
    public var serviceCallBytesMax = 4 << 20
    public var serviceCallTimeout: UInt64 = 60_000_000_000
    /// How long a service copy's endpoint lasts without its run, which may have been killed.
    public var callerLease: UInt64 = 30_000_000_000
    /// The response bytes on links to service copies at which another response ends its connection.
    public var callerResponseBytesMax = 256 << 20

    public init() {}
}
