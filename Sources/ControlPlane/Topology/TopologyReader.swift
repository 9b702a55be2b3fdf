import Primitives
import YAML

/// Converts a YAML tree to a ``Topology``, collecting all errors.
struct TopologyReader: YAMLConfigReader {
    let path: String
    /// The cluster's name if the file sets none.
    let defaultName: String
    var errors: [TopologyDiagnostic] = []
    var hasMoreErrors = false
    /// False if a region could not be read, which suppresses follow-up errors about unknown
    /// regions.
    var hasAllRegions = true
    var regions: [ParsedRegion] = []
    /// The DAX settings for regions that do not override them.
    var commonDax: DaxSettings?
    var network = ParsedNetwork(regionCount: 0)

    /// A hint at the region, or the node, that was meant.
    func suggestRegionOrNode(for word: String, nodes: [String] = []) -> String {
        let names = self.regions.map(\.name)
        let list = "; regions are " + names.joined(separator: ", ")
        return self.suggestionSuffix(for: word, among: names + nodes, otherwise: list)
    }

    /// Reports a key that names neither a region nor a node.
    mutating func reportUnknownTarget(_ entry: YAMLEntry, under key: String) {
        guard self.hasAllRegions else { return }
        let hint = self.suggestRegionOrNode(
            for: entry.key,
            nodes: self.regions.flatMap(\.nodeNames)
        )
        let found = Self.quoted(entry.key)
        self.reportError(
            line: entry.line,
            "\(found) under \(key) is neither a region nor a node\(hint)"
        )
    }
}
