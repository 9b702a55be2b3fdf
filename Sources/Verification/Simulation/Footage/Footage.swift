public import History
public import Primitives

/// What was seen of a run while it went on; films are made of it, and of the run's history.
///
/// All of it is in the order of time, and the same for the same scenario.
public struct Footage: Sendable {
    /// How the cluster was, every so often.
    public internal(set) var moments: [Sight] = []
    public internal(set) var faults: [FaultSpan] = []
    public internal(set) var incidents: [Incident] = []
    /// What nodes told each other, by the time of sending.
    public internal(set) var messages: [SentMessage] = []
    /// Of the messages the oldest, of which only the number is known.
    public internal(set) var forgotten = 0
    /// What each replica held of each key.
    public internal(set) var holdings: [Holding] = []
    /// When the run ended.
    public internal(set) var end = World.start

    /// Clients with numbers from here on are no clients: they remove what has expired.
    public static let firstSweeper = Clients.firstSweeper
    /// Time counts from here.
    public static let start = World.start

    /// A fault that was in force.
    public struct FaultSpan: Sendable {
        public var kind: FaultKind
        public var text: String
        public var from: Instant
        /// Nil when it was not healed before the run ended.
        public var to: Instant?
        /// When it was to end by itself.
        public var until: Instant?
        public var regions: [Int]
        public var nodes: [Int]
        /// Its place in the scenario's plan.
        var place: Int
    }

    /// Something that happened to the cluster at one time.
    public struct Incident: Sendable {
        public enum What: Sendable, Equatable {
            case starts, dies
            /// It leads a Raft group from now on.
            case leads(group: UInt64, term: UInt64)
            /// Of the run as a whole.
            case note(String)
        }

        public var at: Instant
        /// Nil for what concerns no node alone.
        public var node: Int?
        public var what: What
    }

    /// From then on a node's replica holds this.
    public struct Holding: Sendable {
        public var at: Instant
        public var node: Int
        public var key: KeyName
        /// Nil: nothing, or a tombstone.
        public var write: WriteName?
    }
}

/// How a run is filmed; none of it changes what happens.
public struct Filming: Sendable {
    /// Between two moments.
    public var every: Nanoseconds = .milliseconds(100)
    /// Hears at every moment how much virtual time has passed.
    public var progress: (@Sendable (Nanoseconds) -> Void)?
    /// The run ends there: its process is known to die soon after.
    public var ending: Ending?

    public struct Ending: Sendable {
        public var at: Instant
        /// What the process died of.
        public var text: String

        public init(at: Instant, text: String) {
            self.at = at
            self.text = text
        }
    }

    public init() {}

    /// Then every second moment goes, and the time between them doubles.
    static let momentsMax = 6_000
    /// Then the oldest go.
    static let messagesMax = 2_000_000
    static let incidentsMax = 100_000
    static let holdingsMax = 4_000_000
}
