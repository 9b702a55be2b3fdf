import Catalog
import DynamoAPI
public import GlobalConsensus
import Placement
public import Primitives
import RaftGroups

/// A strong table of which this region has a replica, or is the witness.
public struct StrongReport: Equatable, Sendable {
    public enum Log: Equatable, Sendable {
        case shared(VoterStatus)
        /// It has ended, and the partition serves without the other regions.
        case over
    }

    public var name: String
    public var voters: [RegionID]
    public var witness: RegionID?
    /// Voters that do not have the table any more.
    public var gone: [RegionID]
    /// Voters that are being deleted.
    public var leaving: [RegionID]
    /// By partition; nil where the region's voter does not run here.
    public var logs: [Log?]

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
        // The survivor can end a log before its catalog is heard here.
        let isEnded = catalog.partitions(of: table.id).contains {
            groups[partition: $0.id]?.voterStatus(now: now) != nil
                && groups[partition: $0.id]?.takesSubmissions == false
        }
        let isDissolved = global.isLast(catalog.region)
        self.leaving = strong.voters.filter {
            global[$0]?.status == .deleting || $0 == catalog.region && isEnded && !isDissolved
        }
        self.logs = catalog.partitions(of: table.id).map { partition in
            guard let group = groups[partition: partition.id], group.leads(peers, now: now) else {
                return nil
            }
            if !group.isStrong, isDissolved { return .over }
            return group.voterStatus(now: now).map(Log.shared)
        }
    }
}
