public import Primitives

/// The heartbeat and lease timings that determine failover time.
public enum FailoverTiming {
    /// The interval between an active node's heartbeats to each node of its region.
    public static let heartbeat: Nanoseconds = .milliseconds(60)
    /// How long a follower promises not to elect another leader after a heartbeat.
    public static let lease: Nanoseconds = .milliseconds(450)
    /// The margin that a leader subtracts from its lease to allow for clock drift.
    public static let leaseMargin: Nanoseconds = .milliseconds(45)
    /// Silence after which a node counts as lost, when its connection did not break.
    public static let failureTimeout: Nanoseconds = .milliseconds(700)
    /// The interval between the ticks of a node that has pending work.
    public static let tick: Nanoseconds = .milliseconds(20)
}
