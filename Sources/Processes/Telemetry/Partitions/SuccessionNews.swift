import ClusterReports
import JSON

/// Tells of each split and merge once.
struct SuccessionNews {
    /// By region: the heirs of those that it named last, and when the oldest ended that counts.
    private var known: [String: (heirs: [JSONValue], since: UInt64)] = [:]

    /// Takes the latest ones that a region names; what it names first is from before.
    mutating func take(_ successions: [JSONValue], of region: String) -> [String] {
        func end(_ succession: JSONValue) -> UInt64 { succession["endedAtNs"]?.uint64 ?? 0 }
        let heirs = successions.map { $0["heirs"] ?? .null }
        let since = max(self.known[region]?.since ?? 0, successions.first.map(end) ?? 0)
        guard let known = self.known.updateValue((heirs, since), forKey: region) else { return [] }
        // When a table is deleted, older ones of other tables take the place of its own.
        return successions.drop { end($0) < known.since }
            .filter { !known.heirs.contains($0["heirs"] ?? .null) }
            .map { "\(PartitionView.name($0)) in \(region): \(PartitionView.story($0))" }
    }
}
