public import History
public import Primitives

/// The observations made during a run, from which its timeline is built together with its history.
///
/// Everything is in time order and deterministic for a scenario.
public struct RunRecording: Sendable {
    /// Periodic samples of the cluster's state.
    public internal(set) var samples: [SimulationSample] = []
    public internal(set) var faults: [FaultSpan] = []
    public internal(set) var incidents: [ClusterEvent] = []
    /// The messages between nodes, in sending order.
    public internal(set) var messages: [SentMessage] = []
    /// The number of old messages that were dropped from the recording.
    public internal(set) var droppedMessages = 0
    /// Every change of a key's value on a replica.
    public internal(set) var replicaValues: [ReplicaValue] = []
    /// When the run ended.
    public internal(set) var end = SimulatedCluster.start

    /// Client numbers from this one on denote TTL deletes.
    public static let firstTTLClientID = SimulatedClients.firstTTLClientID
    /// Time counts from here.
    public static let start = SimulatedCluster.start

    /// A fault that was in force.
    public struct FaultSpan: Sendable {
        public var kind: FaultKind
        public var text: String
        public var from: Instant
        /// The time of the heal, or nil if the run ended first.
        public var to: Instant?
        /// The scheduled end.
        public var until: Instant?
        public var regions: [Int]
        public var nodes: [Int]
        /// The fault's index in the scenario's plan.
        var planIndex: Int
    }

    /// Something that happened to the cluster at one time.
    public struct ClusterEvent: Sendable {
        public enum Kind: Sendable, Equatable {
            case starts, dies
            /// The node became the leader of a Raft group.
            case leads(group: UInt64, term: UInt64)
            /// A message about the entire run.
            case note(String)
        }

        public var at: Instant
        /// The node, or nil for an event that is not specific to one.
        public var node: Int?
        public var kind: Kind
    }

    /// The value that a node's replica holds from a given time on.
    public struct ReplicaValue: Sendable {
        public var at: Instant
        public var node: Int
        public var key: InternedKey
        /// The write, or nil for an absent item or a tombstone.
        public var write: InternedWriteID?
    }
}

/// The options for recording a run, none of which affect it.
public struct RunSamplingOptions: Sendable {
    /// The time between samples.
    public var interval: Nanoseconds = .milliseconds(100)
    /// Called at every sample with the elapsed virtual time.
    public var progress: (@Sendable (Nanoseconds) -> Void)?
    /// The point at which to stop, because the process is known to crash soon after.
    public var ending: ExpectedCrash?

    public struct ExpectedCrash: Sendable {
        public var at: Instant
        /// The cause of the crash.
        public var text: String

        public init(at: Instant, text: String) {
            self.at = at
            self.text = text
        }
    }

    public init() {}

    /// The limit at which every second sample is dropped and the interval doubles.
    static let samplesMax = 6_000
    /// The limit at which the oldest messages are dropped.
    static let messagesMax = 2_000_000
    static let incidentsMax = 100_000
    static let replicaValuesMax = 4_000_000
}
