public import Primitives

/// The state of a simulated cluster at one instant.
public struct SimulationSample: Sendable {
    public enum NodeState: String, Sendable {
        case ready, dead, frozen, silent, leaderless, rebuilding = "refilling"
        case isDiskFull = "disk full"
    }

    public enum LinkState: Sendable {
        case open, slow, lossy, partlyCut, cut, paused
    }

    /// The link and the replication backlog from one region to another.
    public struct RegionLink: Sendable {
        public var from: Int
        public var to: Int
        public var link: LinkState
        /// The number of changes that the destination lacks, or nil if no leader reports it.
        public var behind: UInt64?
        /// The age of the oldest unreplicated change.
        public var oldest: Nanoseconds?
        /// Whether some partition has no leader, so that the backlog may be larger.
        public var isPartial: Bool
    }

    public var at: Instant
    public var states: [NodeState]
    /// The number of partitions that each node leads.
    public var leads: [UInt64]
    /// Each region's endpoint fault, if any.
    public var endpointFaults: [SimulatedEndpointFault?] = []
    public var links: [RegionLink] = []
}
