import Primitives

/// Turns a YAML tree into a ``Topology`` and collects every fault on the way.
///
/// Reading never stops at the first fault: what cannot be understood takes its default, so that one
/// run reports all there is to mend. The result is used only when there was no fault.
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

    /// The same where only regions, and perhaps nodes, may be named.
    func regionClause(for word: String, or nodes: [String] = []) -> String {
        let names = self.regions.map(\.name)
        let list = "; regions are " + names.joined(separator: ", ")
        return self.clause(for: word, among: names + nodes, otherwise: list)
    }
}
