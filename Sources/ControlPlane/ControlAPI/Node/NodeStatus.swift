import HTTP
public import JSON

extension NodeAPI {
    public static let status = Route<NoParameters, Status>(
        .get,
        "/_atoll/status",
        "Reports the node's health, replicas and peers."
    )

    public struct Status: ControlAPIMessage {
        public var node = ""
        public var region = ""
        public var zone = ""
        public var pid: Int32 = 0
        public var incarnation: UInt32 = 0
        public var uptimeMs: UInt64 = 0
        /// The node's wall clock, which a fault can skew.
        public var wallTimeNs: UInt64 = 0
        public var monotonicNs: UInt64 = 0
        /// The machine's wall-clock time at which ``monotonicNs`` was zero.
        @OmitIfNil public var exactZeroNs: UInt64?
        public var residentBytes: UInt64 = 0
        /// Nil while the node has no store.
        public var storeBytes: StoreMemoryUsage?
        public var logBytes: UInt64 = 0
        /// Absent while the node has no store.
        @OmitIfNil public var retainedBytes: RetainedBytes?
        public var cpuMicroseconds: UInt64 = 0
        public var ready = false
        public var program = BinaryVersionInfo()
        public var applyLogError: String?
        public var traces: TraceStatus?
        /// `ok`, `full` or `fails`.
        public var disk = ""
        public var diskError: String?
        public var clock = ClockSkew()
        public var greatestStampNs: UInt64 = 0
        /// Each is `REGION` or `REGION of TABLE`.
        public var pausedReplication: [String] = []
        public var catalog = Catalog()
        public var peers: [Peer] = []
        /// The nodes of any region to which this node has no connection.
        @OmitIfNil public var unreached: [String]?
        public var groups = RaftGroupCounts()
        public var tables: [Table] = []
        @OmitIfNil public var strongTables: [MRSCTableStatus]?
        public var ring: [HashRingShare] = []
        public init() {}

        public struct StoreMemoryUsage: ControlAPIMessage {
            public var memtables = 0
            public var blockCache = 0
            public var tableReaders = 0
            public init() {}
        }

        /// The size of the node's items, and estimates of its journal by what retains it.
        public struct RetainedBytes: ControlAPIMessage {
            public var items: UInt64 = 0
            public var replicationBacklog: UInt64 = 0
            public var stream: UInt64 = 0
            /// Global indexes, point-in-time recovery, splits and merges.
            public var otherReaders: UInt64 = 0
            public var followers: UInt64 = 0
            public var unflushed: UInt64 = 0
            public init() {}
        }

        public struct ClockSkew: ControlAPIMessage {
            public var offsetNs: Int64 = 0
            public var driftPpm: Int32 = 0
            public init() {}
        }

        public struct Catalog: ControlAPIMessage {
            public var leader: String?
            public var term: UInt64 = 0
            public var version: UInt64 = 0
            public init() {}
        }

        public struct Peer: ControlAPIMessage {
            public var node = ""
            public var connected = false
            public var clockOffsetNs: Int64?
            public var lastHeardMs: UInt64 = 0
            public init() {}
        }

        public struct RaftGroupCounts: ControlAPIMessage {
            public var total = 0
            public var leading = 0
            public init() {}
        }

        public struct Table: ControlAPIMessage {
            public var name = ""
            public var status = ""
            public var replicas: [String] = []
            public var waitsFor: [String] = []
            public var partitions: [Partition] = []
            /// Set while the replica lacks its replication permission or its key.
            @OmitIfNil public var denial: ReplicationDenialStatus?
            public init() {}
        }

        public struct ReplicationDenialStatus: ControlAPIMessage {
            public var leftMs: UInt64?
            public var isStrong = false
            public init() {}
        }

        public struct Partition: ControlAPIMessage {
            public var id: UInt64 = 0
            /// The position in the table, from 1.
            public var place = 0
            public var leader: String?
            public var role = ""
            public var term: UInt64 = 0
            public var commit: UInt64 = 0
            public var applied: UInt64 = 0
            public var items = 0
            public var bytes = 0
            @OmitIfNil public var tombstones: Int?
            public var members: [String] = []
            public init() {}
        }

        public struct HashRingShare: ControlAPIMessage {
            public var node = ""
            public var share = 0.0
            public init() {}
        }
    }

    /// A node's binary, and the format that it has agreed on with each peer.
    public struct BinaryVersionInfo: ControlAPIMessage {
        public var build = ""
        public var formats = FormatVersionInfo()
        public var agreed: [NegotiatedFormat] = []
        public var refusals = 0
        public var lastRefusal: String?
        public init() {}

        public struct FormatVersionInfo: ControlAPIMessage {
            public var oldest: UInt16 = 0
            public var written: UInt16 = 0
            public var newest: UInt16 = 0
            public init() {}
        }

        public struct NegotiatedFormat: ControlAPIMessage {
            public var node = ""
            public var format: UInt16 = 0
            public init() {}
        }
    }

    /// An MRSC table as one node sees it.
    public struct MRSCTableStatus: ControlAPIMessage {
        public var name = ""
        public var voters: [String] = []
        public var witness: String?
        public var gone: [String] = []
        public var leaving: [String] = []
        /// One per partition; nil if the voter of this region runs on another node.
        public var logs: [SharedLogStatus?] = []
        public init() {}

        /// A partition's log across regions; one that has ended has only `over`.
        public struct SharedLogStatus: ControlAPIMessage {
            @OmitIfNil public var over: Bool?
            @AbsentOrNullable public var leader: String??
            @OmitIfNil public var term: UInt64?
            @OmitIfNil public var commit: UInt64?
            @OmitIfNil public var applied: UInt64?
            @OmitIfNil public var heard: [String]?
            @OmitIfNil public var level: Bool?
            public init() {}
        }
    }

    /// The export of spans from a node or the gateway.
    public struct TraceStatus: ControlAPIMessage {
        public var address = ""
        public var sent: UInt64 = 0
        public var waiting: UInt64 = 0
        public var dropped: UInt64 = 0
        public var error: String?
        public init() {}
    }
}
