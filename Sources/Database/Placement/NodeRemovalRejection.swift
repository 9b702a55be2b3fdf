/// The reason why nodes cannot be removed from a region.
public enum NodeRemovalRejection: Equatable, Sendable {
    case lastNode
    case tooFewZones(left: Int, needed: Int)

    /// Returns nil if the remaining nodes keep a partition's replicas in separate zones.
    ///
    /// A region with fewer nodes than the replication factor has one replica on each.
    public init?(from before: [RingMember], to after: [RingMember], replicationFactor: Int) {
        let copies = min(replicationFactor, before.count, after.count)
        let needed = min(copies, Set(before.map(\.zone)).count)
        let zones = Set(after.map(\.zone)).count
        if after.isEmpty {
            self = .lastNode
        } else if zones < needed {
            self = .tooFewZones(left: zones, needed: needed)
        } else {
            return nil
        }
    }
}
