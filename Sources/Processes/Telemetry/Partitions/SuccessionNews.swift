import ClusterReports
import ControlAPI

/// Tells of each split and merge once.
struct SuccessionNews {
    /// By region: the heirs of those that it named last, and when the oldest ended that counts.
    private var known: [String: (heirs: [[UInt64]], since: UInt64)] = [:]

    /// Takes the latest ones that a region names; what it names first is from before.
    mutating func take(_ successions: [NodeAPI.Succession], of region: String) -> [String] {
        func end(_ succession: NodeAPI.Succession) -> UInt64 { succession.endedAtNs ?? 0 }
        let heirs = successions.map(\.heirs)
        let since = max(self.known[region]?.since ?? 0, successions.first.map(end) ?? 0)
        guard let known = self.known.updateValue((heirs, since), forKey: region) else { return [] }
        // When a table is deleted, older ones of other tables take the place of its own.
        return successions.drop { end($0) < known.since }
            .filter { !known.heirs.contains($0.heirs) }
            .map {
                let name = PartitionView.name($0.table ?? "", index: $0.index ?? nil)
                return "\(name) in \(region): \(PartitionView.story($0))"
            }
    }
}
