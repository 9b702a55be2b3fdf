import Checkers
import History

/// The periods in which each region held each table.
struct ReplicaLifetimes {
    private struct Replica: Hashable {
        var table: UInt32
        var region: RegionRank
    }

    /// Each replica's creations and deletions, in time order.
    private var changes: [Replica: [(time: HistoryTime, exists: Bool)]] = [:]
    private let names: HistoryStringTable

    init(_ history: HistoryIndex) {
        self.names = history.names
        for (creation, _) in history.evidence.creations {
            let replica = Replica(table: creation.table.number, region: creation.region)
            self.changes[replica, default: []].append((creation.time, true))
        }
        // Without a creation record, the region had the table when the history began.
        for record in history.evidence.applied {
            let replica = Replica(
                table: self.names.tableNumber(of: record.key),
                region: record.region
            )
            if self.changes[replica] == nil { self.changes[replica] = [(0, true)] }
        }
        for deletion in history.evidence.replicaDeletions {
            let replica = Replica(table: deletion.table.number, region: deletion.region)
            var changes = self.changes[replica] ?? []
            let position = changes.partitionPoint { $0.time <= deletion.time }
            changes.insert((deletion.time, false), at: position)
            self.changes[replica] = position == 0 ? [(0, true)] + changes : changes
        }
    }

    /// Returns the end of the replica that a region had at a time, or nil if it had none.
    ///
    /// A replica that was never deleted ends at `.max`.
    func end(ofReplicaWith key: InternedKey, in region: RegionRank, at time: HistoryTime)
        -> HistoryTime?
    {
        let replica = Replica(table: self.names.tableNumber(of: key), region: region)
        let changes = self.changes[replica] ?? []
        let next = changes.partitionPoint { $0.time <= time }
        guard next > 0, changes[next - 1].exists else { return nil }
        return changes[next...].first { !$0.exists }?.time ?? .max
    }
}
