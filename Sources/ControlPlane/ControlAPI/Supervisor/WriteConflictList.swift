import HTTP
public import JSON

extension SupervisorAPI {
    public static let conflicts = Route<ConflictsRequest, WriteConflictList>(
        .get,
        "/v1/conflicts",
        "Lists the latest writes that lost to another region's write."
    )
    public static let conflict = Route<ConflictRequest, WriteConflictInfo>(
        .get,
        "/v1/conflicts/{id}",
        "Reports one conflict."
    )

    public static let conflictCauses = Route<ConflictsRequest, ConflictCauses>(
        .get,
        "/v1/conflict-causes",
        "Groups the latest conflicts by the requests that lost."
    )

    public struct ConflictCauses: ControlAPIMessage {
        /// The causes as a run's report lists them, the most serious first.
        public var causes: [JSONValue] = []
        public var causeCount = 0
        /// The acknowledged versions that conflicts discarded; nil if their requests are unknown.
        public var discarded: Int?
        public var isDiscardedExact = false
        /// Sentences about what the causes leave out.
        public var notes: [String] = []
        public init() {}
    }

    public struct ConflictsRequest: ControlAPIMessage {
        /// The default is 50.
        @OmitIfNil public var limit: Int?
        /// Lists and counts only the conflicts of this table.
        @OmitIfNil public var table: String?
        /// Continues a list, from the `next` of its previous response.
        @OmitIfNil public var cursor: String?
        public init() {}
    }

    public struct ConflictRequest: ControlAPIMessage {
        public var id = ""
        public init() {}
    }

    public struct WriteConflictList: ControlAPIMessage {
        public var conflicts: [WriteConflictInfo] = []
        /// The number of losing versions, including those that can no longer be listed.
        public var total = 0
        /// The part of ``total`` that can be listed now.
        @OmitIfNil public var available: Int?
        /// Whether ``total`` has ``caveats``, or conflicts were dropped before they were read.
        @OmitIfNil public var isTotalEstimated: Bool?
        /// The reasons why ``total`` may include false conflicts or omit true ones.
        @OmitIfNil public var caveats: [String]?
        /// Whether the details of older conflicts were dropped.
        public var forgotten = false
        /// The regions whose conflict logs cannot all be read.
        public var silent: [String] = []
        /// The file in which the cluster records requests, if it does.
        @OmitIfNil public var recording: String?
        /// The cursor for the remaining conflicts, if the response was full before the limit.
        @OmitIfNil public var next: String?
        public init() {}
    }

    public struct WriteConflictInfo: ControlAPIMessage {
        public var id = ""
        public var table = ""
        public var key = JSONValue.null
        /// `concurrent` or `skew-inversion`.
        public var relation = ""
        public var decidedAtNs: UInt64 = 0
        public var decidedIn: [String] = []
        public var marginNs: UInt64 = 0
        public var winner = NodeAPI.WriteConflictInfo.Write()
        public var loser = NodeAPI.WriteConflictInfo.Write()
        public var differences: [AttributeDifference] = []
        public var wrongClock: RegionClockSkew?
        /// The reason why the conflict may be false.
        @OmitIfNil public var uncertainty: String?
        public init() {}

        /// An attribute's value in each item; null if the item lacks it.
        public struct AttributeDifference: ControlAPIMessage {
            public var attribute = ""
            public var won = JSONValue.null
            public var lost = JSONValue.null
            public init() {}
        }

        public struct RegionClockSkew: ControlAPIMessage {
            public var region: String?
            /// Empty means all nodes of the region.
            public var nodes: [String] = []
            public var leadNs = 0
            /// Whether ``leadNs`` is only a lower bound.
            public var isLeast = false
            public init() {}
        }
    }
}
