import HTTP

/// Tells of each split and merge once.
struct SuccessionNews {
    /// By region, the heirs of those that it named last.
    private var known: [String: [JSONValue]] = [:]

    /// Takes the latest ones that a region names; what it names first is from before.
    mutating func take(_ successions: [JSONValue], of region: String) -> [String] {
        let heirs = successions.map { $0["heirs"] ?? .null }
        guard let known = self.known.updateValue(heirs, forKey: region) else { return [] }
        return successions.filter { !known.contains($0["heirs"] ?? .null) }.map {
            "\(PartitionView.name($0)) in \(region): \(PartitionView.story($0))"
        }
    }
}
