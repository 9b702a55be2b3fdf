import Catalog
import Groups
import Placement
public import Primitives
public import Quorum

/// A strong table of which this region has a replica, or is the witness.
public struct StrongReport: Sendable {
    public var name: String
    public var voters: [RegionID]
    public var witness: RegionID?
    /// Voters that do not have the table any more.
    public var gone: [RegionID]
    /// By partition; nil where the region's voter does not run here.
    public var logs: [VoterStatus?]

    init?(
        _ table: TableRecord,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ peers: Peers,
        now: Instant
    ) {
        guard let global = table.global, let strong = global.strong else { return nil }
        self.name = table.name
        self.voters = strong.voters
        self.witness = strong.witness
        self.gone = strong.voters.filter { global[$0] == nil }
        self.logs = catalog.partitions(of: table.id).map { partition in
            guard let group = groups[partition.id], group.leads(peers, now: now) else { return nil }
            return group.voterStatus(now: now)
        }
    }
}
