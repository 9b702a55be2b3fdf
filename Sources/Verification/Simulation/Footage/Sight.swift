public import Primitives

/// How a simulated cluster was at one moment.
public struct Sight: Sendable {
    public enum NodeState: String, Sendable {
        case ready, dead, frozen, silent, leaderless, refilling
        case isDiskFull = "disk full"
    }

    public enum LinkState: Sendable {
        case open, slow, lossy, partlyCut, cut, paused
    }

    /// The way from one region to another.
    public struct Way: Sendable {
        public var from: Int
        public var to: Int
        public var link: LinkState
        /// Changes that the destination lacks; nil when no leader is there to tell.
        public var behind: UInt64?
        /// Age of the oldest of them.
        public var oldest: Nanoseconds?
        /// Not every partition has a leader: there may be more.
        public var isPartial: Bool
    }

    public var at: Instant
    public var states: [NodeState]
    /// Partitions that each node leads.
    public var leads: [UInt64]
    /// By region: how a fault has its endpoint fail.
    public var outages: [String?] = []
    public var ways: [Way] = []
}
