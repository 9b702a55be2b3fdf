import HTTP
public import JSON

extension NodeAPI {
    public static let setLinks = Route<LinkFaultsRequest, Acknowledgment>(
        .post,
        "/_atoll/links",
        "Sets the node's inbound links."
    )
    public static let setClock = Route<ClockSkewRequest, WallClockReading>(
        .post,
        "/_atoll/clock",
        "Skews the node's wall clock."
    )
    public static let setReplication = Route<PauseReplicationRequest, PauseReplicationResponse>(
        .post,
        "/_atoll/replication",
        "Pauses or denies replication."
    )
    public static let setDisk = Route<DiskFaultRequest, DiskState>(
        .post,
        "/_atoll/disk",
        "Makes the node's disk slow, failing or full."
    )
    public static let setDeliveryRules = Route<RequestFaultSpecList, FaultRuleStatusList>(
        .post,
        "/_atoll/delivery-rules",
        "Replaces the rules that deliver a trigger's batch twice."
    )
    public static let deliveryHits = Route<NoParameters, FaultRuleStatusList>(
        .get,
        "/_atoll/delivery-rules",
        "Reports the batches that were delivered twice."
    )
    public static let heal = Route<NoParameters, PauseReplicationResponse>(
        .post,
        "/_atoll/heal",
        "Removes the effects of all faults."
    )
    public static let probe = Route<LatencyProbeRequest, LatencyProbeResult>(
        .post,
        "/_atoll/probe",
        "Measures round trips to another node."
    )
    public static let load = Route<LinkLoadTestRequest, LinkLoadTestRun>(
        .post,
        "/_atoll/load",
        "Sends a burst of frames to another node."
    )
    public static let arrivals = Route<LinkProbeStatsRequest, LinkProbeStats>(
        .get,
        "/_atoll/arrivals",
        "Reports what arrived of a probe or burst."
    )

    public struct LinkFaultsRequest: ControlAPIMessage {
        @OmitIfNil public var links: [InboundLinkFault]?
        /// The nodes that this node cannot reach; nil leaves them unchanged.
        @OmitIfNil public var outboundCut: [String]?
        public init() {}
    }

    /// The link from another node; a nil member means no impairment.
    public struct InboundLinkFault: ControlAPIMessage {
        public var from = ""
        @OmitIfNil public var latencyUs: UInt64?
        @OmitIfNil public var jitterUs: UInt64?
        @OmitIfNil public var lossPpm: UInt64?
        /// In bytes per second.
        public var bandwidth: UInt64?
        @OmitIfNil public var cut: Bool?
        public init() {}
    }

    public struct ClockSkewRequest: ControlAPIMessage {
        @OmitIfNil public var offsetNs: Int64?
        @OmitIfNil public var driftPpm: Int64?
        public init() {}
    }

    /// Replaces the faults of the disk; an empty request removes them.
    public struct DiskFaultRequest: ControlAPIMessage {
        /// The delay of each commit.
        @ZeroIfAbsent public var latencyUs: UInt64 = 0
        /// Writes fail with an I/O error.
        @ZeroIfAbsent public var failing = false
        /// Writes fail for lack of space.
        @ZeroIfAbsent public var full = false
        public init() {}
    }

    public struct DiskState: ControlAPIMessage {
        /// The result of a test write: its duration, and its error if it failed.
        public var writeUs: UInt64 = 0
        public var error: String?
        public init() {}
    }

    public struct WallClockReading: ControlAPIMessage {
        public var wallTimeNs: UInt64 = 0
        public init() {}
    }

    /// Replaces all earlier pauses and denials.
    public struct PauseReplicationRequest: ControlAPIMessage {
        /// The destination regions that are paused for all tables.
        @OmitIfNil public var paused: [String]?
        @OmitIfNil public var tables: [TablePause]?
        @OmitIfNil public var denied: ReplicationDenialScope?
        @OmitIfNil public var keys: [KeyPause]?
        @OmitIfNil public var indexes: [IndexPause]?
        /// The tables whose streams are paused.
        @OmitIfNil public var streams: [String]?
        public init() {}

        /// Pauses the items that match a key pattern; a nil table means all tables.
        public struct KeyPause: ControlAPIMessage {
            @OmitIfNil public var table: String?
            public var to = ""
            public var key = ""
            public init() {}
        }

        /// A nil index means all global indexes of the table.
        public struct IndexPause: ControlAPIMessage {
            public var table = ""
            @OmitIfNil public var index: String?
            public init() {}
        }

        public struct TablePause: ControlAPIMessage {
            public var table = ""
            public var to = ""
            public init() {}
        }
    }

    /// The tables that have lost their replication permission: `"all"` or a list of names.
    public enum ReplicationDenialScope: Codable, Sendable {
        case all
        case named([String])

        public init(from decoder: any Decoder) throws {
            let json = try JSONValue(from: decoder)
            self = json == "all" ? .all : .named(try json.decoded(as: [String]?.self) ?? [])
        }

        public func encode(to encoder: any Encoder) throws {
            guard case .named(let names) = self else { return try "all".encode(to: encoder) }
            try names.encode(to: encoder)
        }
    }

    public struct PauseReplicationResponse: ControlAPIMessage {
        public var paused: [String] = []
        public init() {}
    }

    public struct LatencyProbeRequest: ControlAPIMessage {
        public var to = ""
        @OmitIfNil public var count: Int?
        @OmitIfNil public var timeoutMs: Int?
        public init() {}
    }

    public struct LatencyProbeResult: ControlAPIMessage {
        public var to = ""
        public var sent = 0
        public var roundTripsUs: [UInt64] = []
        public var oneWayUs: [UInt64] = []
        public var lost = 0
        public var run: UInt64 = 0
        /// The real network delay to a node on another host.
        public var distanceUs: UInt64?
        /// The ``LinkProbeStats/delayLimitNs`` of the link on which the replies arrived.
        @OmitIfNil public var delayLimitNs: UInt64?
        public init() {}
    }

    public struct LinkLoadTestRequest: ControlAPIMessage {
        public var to = ""
        @OmitIfNil public var frames: Int?
        @OmitIfNil public var bytes: Int?
        @OmitIfNil public var spanMs: Int?
        public init() {}
    }

    public struct LinkLoadTestRun: ControlAPIMessage {
        public var run: UInt64 = 0
        public var frames = 0
        public init() {}
    }

    public struct LinkProbeStatsRequest: ControlAPIMessage {
        public var from = ""
        public var run: UInt64 = 0
        @OmitIfNil public var latencyUs: UInt64?
        public init() {}
    }

    public struct LinkProbeStats: ControlAPIMessage {
        public var arrived = 0
        /// The frames that were retransmitted, of the ``among`` for which that can be determined.
        public var lost = 0
        public var among = 0
        /// The longest delay that the receiver's settings add; nil if they set no bound.
        @OmitIfNil public var delayLimitNs: UInt64?
        public var bytesPerSecond: UInt64?
        /// How long the sender's latest frame had to queue behind a shared bandwidth limit.
        @OmitIfNil public var queuedUs: UInt64?
        public init() {}
    }
}
