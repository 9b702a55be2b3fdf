import ClusterReports
import ControlAPI

/// Reports each split and merge exactly once.
struct SuccessionNews {
    /// By region: the children in its last report, and the earliest end time that still counts.
    private var known: [String: (heirs: [[UInt64]], since: UInt64)] = [:]

    /// Describes the new operations in a report; a region's first report only sets the baseline.
    mutating func take(_ successions: [NodeAPI.Succession], of region: String) -> [String] {
        func end(_ succession: NodeAPI.Succession) -> UInt64 { succession.endedAtNs ?? 0 }
        let heirs = successions.map(\.heirs)
        let since = max(self.known[region]?.since ?? 0, successions.first.map(end) ?? 0)
        guard let known = self.known.updateValue((heirs, since), forKey: region) else { return [] }
        // After a table is deleted, older operations of other tables reappear in the list.
        return successions.drop { end($0) < known.since }
            .filter { !known.heirs.contains($0.heirs) }
            .map {
                let name = PartitionView.name($0.table ?? "", index: $0.index ?? nil)
                return "\(name) in \(region): \(PartitionView.story($0))"
            }
    }
}
