public import JSON

/// A fault and its options, as commands, experiments, FIS, the dashboard and simulations name it.
///
/// A spec is not validated. `Fault` resolves it against a topology, and derives its effects.
public enum FaultSpec: Equatable, Sendable {
    case kill(Kill)
    case freeze(Freeze)
    case restart(Kill)
    case partition(Partition)
    case slow(Slow)
    case clock(Clock)
    case pauseReplication(PauseReplication)
    case denyReplication(DenyReplication)
    case endpoint(Endpoint)
    case regionDown(Endpoint)
    case emptyDNS(EmptyDNS)

    /// The name of a fault in commands and requests.
    public enum Kind: String, JSONEnum {
        case kill, freeze, restart, partition, slow, clock, endpoint
        case pauseReplication = "pause-replication"
        case denyReplication = "deny-replication"
        case regionDown = "region-down"
        case emptyDNS = "empty-dns"
        /// The deprecated name of `freeze`.
        case pause
    }

    public struct Kill: Message, Equatable {
        /// A region, zone, node, DAX cluster or DAX node.
        public var target = ""
        @Defaulted public var wipe = false
        /// Allows a wipe that loses data.
        @Defaulted public var force = false
        public init() {}
    }

    public struct Freeze: Message, Equatable {
        public var target = ""
        public init() {}
    }

    public struct Partition: Message, Equatable {
        /// Each side is a region, zone or node, or `rest` for all other nodes.
        public var a = ""
        public var b = ""
        @Defaulted public var oneWay = false
        public init() {}
    }

    public struct Slow: Message, Equatable {
        public var a = ""
        public var b = ""
        @Defaulted public var oneWay = false
        @Defaulted public var latencyUs: UInt64 = 0
        @Defaulted public var jitterUs: UInt64 = 0
        @Defaulted public var lossPpm: UInt64 = 0
        /// Bytes per second; zero is unlimited.
        @Defaulted public var bandwidth: UInt64 = 0
        public init() {}
    }

    public struct Clock: Message, Equatable {
        public var target = ""
        @Defaulted public var offsetNs: Int64 = 0
        @Defaulted public var driftPpm: Int64 = 0
        public init() {}
    }

    public struct PauseReplication: Message, Equatable {
        public var a = ""
        /// Nil means all other regions.
        @Omitted public var b: String?
        @Defaulted public var oneWay = false
        /// Empty means all tables.
        @Defaulted public var tables: [String] = []
        public init() {}
    }

    public struct DenyReplication: Message, Equatable {
        public var region = ""
        @Defaulted public var tables: [String] = []
        public init() {}
    }

    /// The outage of an endpoint, or of its whole region.
    public struct Endpoint: Message, Equatable {
        public var region = ""
        @Omitted public var shape: String?
        /// An error's name, or an HTTP status as a number or a string.
        @Omitted public var error: JSONValue?
        @Defaulted public var latencyUs: UInt64 = 0
        @Omitted public var inFlight: String?
        /// These three restrict an endpoint's errors to some requests.
        @Omitted public var operations: [String]?
        @Omitted public var table: String?
        @Omitted public var sharePpm: UInt64?
        /// Deprecated forms of the shapes `refuse` and `silent`.
        @Defaulted public var refuse = false
        @Defaulted public var blackhole = false
        public init() {}
    }

    public struct EmptyDNS: Message, Equatable {
        public var region = ""
        public init() {}
    }

    /// Decodes the options of a kind from the members of a request.
    init(_ kind: Kind, from decoder: any Decoder) throws {
        switch kind {
        case .kill: self = .kill(try .init(from: decoder))
        case .freeze, .pause: self = .freeze(try .init(from: decoder))
        case .restart: self = .restart(try .init(from: decoder))
        case .partition: self = .partition(try .init(from: decoder))
        case .slow: self = .slow(try .init(from: decoder))
        case .clock: self = .clock(try .init(from: decoder))
        case .pauseReplication: self = .pauseReplication(try .init(from: decoder))
        case .denyReplication: self = .denyReplication(try .init(from: decoder))
        case .endpoint: self = .endpoint(try .init(from: decoder))
        case .regionDown: self = .regionDown(try .init(from: decoder))
        case .emptyDNS: self = .emptyDNS(try .init(from: decoder))
        }
    }

    public var kind: Kind { self.parts.kind }

    var parts: (kind: Kind, options: any Message) {
        switch self {
        case .kill(let options): (.kill, options)
        case .freeze(let options): (.freeze, options)
        case .restart(let options): (.restart, options)
        case .partition(let options): (.partition, options)
        case .slow(let options): (.slow, options)
        case .clock(let options): (.clock, options)
        case .pauseReplication(let options): (.pauseReplication, options)
        case .denyReplication(let options): (.denyReplication, options)
        case .endpoint(let options): (.endpoint, options)
        case .regionDown(let options): (.regionDown, options)
        case .emptyDNS(let options): (.emptyDNS, options)
        }
    }
}
