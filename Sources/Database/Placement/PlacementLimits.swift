/// Every bound of this target, in one place.
public enum PlacementLimits {
    /// Points of each node on its region's ring.
    ///
    /// The share of a node deviates from the mean by about one part in the root of this number: 6 %
    /// at 256.
    public static let tokensPerNode = 256
    /// Points that a caller may ask for.
    static let tokensPerNodeMax = 4_096
    /// Nodes of one ring.
    public static let membersMax = 4_096
    /// Partitions that one table may be split into.
    public static let partitionsPerTableMax = 1_024
    /// Replicas of one partition.
    public static let replicasMax = 7
}
