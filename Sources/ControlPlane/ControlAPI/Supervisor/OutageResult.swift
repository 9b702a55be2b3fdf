public import JSON

/// What the cluster's clients experienced in one outage.
///
/// Faults and crashes belong to one outage if each begins before the earlier ones' result is final.
/// Times within an outage are in seconds from its start.
public struct OutageResult: ControlAPIMessage {
    public enum State: String, JSONEnum {
        /// A fault is active, or a crashed node is still down.
        case active
        /// All faults have ended, and the regions or the clients have yet to catch up.
        case recovering
        /// The figures no longer change.
        case final
    }

    /// One fault, or the crash of a node that no fault stopped.
    public struct Cause: ControlAPIMessage {
        /// The ID of the fault, such as `f1`; nil for a crash.
        public var fault: String?
        public var title = ""
        /// The regions that it touches.
        public var regions: [String] = []
        public var from = 0.0
        /// Nil if it had not ended when the outage was last measured.
        public var until: Double?
        public init() {}
    }

    /// The move of one region's clients to another endpoint.
    public struct Move: ControlAPIMessage {
        /// The home region of the clients.
        public var clients = ""
        public var from = ""
        public var to = ""
        /// When they first saw a request fail in the old region; nil if none failed.
        public var noticedAt: Double?
        public var at = 0.0
        public init() {}
    }

    /// A metric, with the same members as one of the `figures` in the report of a run.
    public struct Figure: ControlAPIMessage {
        /// One of `detection`, `rto`, `rpo`, `exposure`, `lost` and `converged`.
        public var name = ""
        /// For `rpo`, `by time` is the age of the oldest stranded write, and `writes` their number.
        public var scope: String?
        public var text = ""
        /// The worse of the bounds; nil if the metric is unknown.
        public var value: Double?
        public var bounds: Bounds?
        public var unit = Unit.seconds
        /// The reason why the value is not exact.
        public var why: String?
        public var definition = ""
        public init() {}
    }

    public enum Unit: String, JSONEnum { case seconds, count }

    public struct Bounds: ControlAPIMessage {
        public var unit = Unit.seconds
        public var min = 0.0
        /// Nil while the value can still grow.
        public var max: Double?
        /// Whether this is the time of a recovery that never came.
        public var never = false
        public init() {}
    }

    /// The replacement of a partition's leader whose node stopped.
    public struct Election: ControlAPIMessage {
        public var region = ""
        public var table = ""
        /// The partition's number in `atoll partitions`.
        public var partition = 0
        /// The node that stopped.
        public var from = ""
        /// The next leader; nil while there is none.
        public var to: String?
        /// How long the partition's keys had no leader; nil while there is none.
        public var unavailable: Double?
        public init() {}
    }

    /// The outages of a cluster are numbered from 1.
    public var number = 0
    public var state = State.active
    /// The start, in seconds since 1970.
    public var startedAt = 0.0
    /// The time that the figures cover.
    public var measuredUntil = 0.0
    public var causes: [Cause] = []
    /// The measured requests of the user's own clients; nil in the results of earlier releases.
    @OmitIfNil public var requests: Int?
    /// The measured requests of `atoll load`; nil in the results of earlier releases.
    @OmitIfNil public var generatedRequests: Int?
    /// The moves of generated clients, in time order.
    public var moves: [Move] = []
    public var figures: [Figure] = []
    /// Empty if a whole region stopped, because no node remained to elect.
    public var elections: [Election] = []
    /// Sentences about what the result leaves out.
    public var notes: [String] = []
    public init() {}
}
