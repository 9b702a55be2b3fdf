import Primitives
import YAML

/// Turns a YAML tree into a ``Topology`` and collects every fault on the way.
struct TopologyReader: FileReader {
    let path: String
    /// The cluster's name unless the file says one.
    let defaultName: String
    var faults: [TopologyFault] = []
    var isFull = false
    /// False when a region could not be read: words that name none are then no fault of their own.
    var hasAllRegions = true
    var regions: [RegionDraft] = []
    /// Of every region that says nothing else.
    var commonDax: DaxSettings?
    var network = NetworkDraft(regionCount: 0)

    /// A hint at the region, or the node, that was meant.
    func regionClause(for word: String, or nodes: [String] = []) -> String {
        let names = self.regions.map(\.name)
        let list = "; regions are " + names.joined(separator: ", ")
        return self.clause(for: word, among: names + nodes, otherwise: list)
    }

    /// An entry's key should have named a region or a node.
    mutating func reportUnknown(_ entry: YAMLEntry, under key: String) {
        guard self.hasAllRegions else { return }
        let hint = self.regionClause(for: entry.key, or: self.regions.flatMap(\.nodeNames))
        let found = Self.quoted(entry.key)
        self.report(entry.line, "\(found) under \(key) is neither a region nor a node\(hint)")
    }
}
