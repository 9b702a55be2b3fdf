public import Primitives

/// The times that make failover: how often nodes greet each other and how long they trust.
public enum NodeTiming {
    /// The interval between an active node's heartbeats to each node of its region.
    public static let heartbeat: Nanoseconds = .milliseconds(60)
    /// How long a follower that heard its leader's node promises to elect nobody else.
    public static let lease: Nanoseconds = .milliseconds(450)
    /// What a leader takes off the promise before it relies on it, against unequal clock rates.
    public static let leaseMargin: Nanoseconds = .milliseconds(45)
    /// Silence after which a node counts as lost, when its connection did not break.
    public static let silence: Nanoseconds = .milliseconds(700)
    /// The interval between the ticks of a node that has pending work.
    public static let tick: Nanoseconds = .milliseconds(20)
}
