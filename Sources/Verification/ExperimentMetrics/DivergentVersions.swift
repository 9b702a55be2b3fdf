import Checkers
import History

extension HistoryIndex {
    /// Groups a key's versions by the period of divergence in which they were written.
    ///
    /// A period ends when all regions that write the key hold the same version. Every later version
    /// descends from that one, so a group has both sides of its conflicts.
    func divergentVersions(of key: Int) -> [[HistoryTimestamp]] {
        let records = self.applied[key].map(self.replicaApplyRecord)
        let writers = Set(records.map(\.timestamp.region))
        var held: [RegionRank: HistoryTimestamp] = [:]
        var seen: Set<HistoryTimestamp> = []
        var groups: [[HistoryTimestamp]] = []
        var hasConverged = true
        for record in records {
            if seen.insert(record.timestamp).inserted {
                if hasConverged { groups.append([]) }
                groups[groups.count - 1].append(record.timestamp)
            }
            held[record.region] = max(held[record.region] ?? record.timestamp, record.timestamp)
            hasConverged = writers.allSatisfy { held[$0] == held[record.region] }
        }
        return groups
    }
}
