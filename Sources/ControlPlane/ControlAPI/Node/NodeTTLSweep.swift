import HTTP

extension NodeAPI {
    public static let advanceTTLSweep = Route<TTLSweepStep, TTLSweepStatus>(
        .post,
        "/_atoll/ttl-sweep",
        "Deletes the next expired items of the partitions that the node leads."
    )

    /// The caller repeats this to all nodes of a region, until each partition is complete on one.
    public struct TTLSweepStep: ControlAPIMessage {
        /// A new ID starts a new sweep.
        public var id: UInt64 = 0
        /// Whether to delete the items that another region would delete first, too.
        @ZeroIfAbsent public var includesOtherRegions = false
        /// Items that expire within this time are deleted too, as if that time had passed.
        @ZeroIfAbsent public var secondsAhead: UInt64 = 0
        public init() {}
    }

    public struct TTLSweepStatus: ControlAPIMessage {
        /// All partitions of the region's tables that have TTL enabled.
        public var partitions: [Partition] = []
        public init() {}

        public struct Partition: ControlAPIMessage {
            public var table = ""
            public var id: UInt64 = 0
            /// The items that this node has deleted since the sweep began.
            public var deleted = 0
            public var complete = false
            public init() {}
        }
    }
}
