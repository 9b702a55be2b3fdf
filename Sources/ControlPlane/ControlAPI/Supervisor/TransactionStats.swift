import HTTP

extension SupervisorAPI {
    public static let transactions = Route<NoParameters, TransactionStats>(
        .get,
        "/v1/transactions",
        "Reports transactions, and how long other regions saw only a part of them."
    )

    public struct TransactionStats: ControlAPIMessage {
        public var tables: [NodeAPI.TransactionStats.Table] = []
        public var held: [PendingIntents] = []
        public var ways: [PartialReplicationDurations] = []
        public var forgotten = false
        public var countedSinceNs: UInt64?
        /// The regions in which a node does not respond.
        public var silent: [String] = []
        public init() {}

        /// Items that stay locked until the partition `waitsFor` reports an outcome.
        public struct PendingIntents: ControlAPIMessage {
            public var region = ""
            public var partition = ""
            public var waitsFor = ""
            public var items = 0
            public var ageNs: UInt64?
            public init() {}
        }

        /// How long one region's transactions were partial in another.
        public struct PartialReplicationDurations: ControlAPIMessage {
            public var source = ""
            public var destination = ""
            public var count = 0
            public var p50Us: UInt64?
            public var p99Us: UInt64?
            public var maxUs: UInt64?
            /// The reads of partial transactions; a lower bound if ``moreReads`` is set.
            public var reads = 0
            public var moreReads = false
            /// The transactions that are still partial, and those for which that is unknown.
            public var apart = 0
            public var untold = 0
            public init() {}
        }
    }
}
