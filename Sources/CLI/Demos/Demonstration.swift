import CommandKit

/// A short story about two regions, told with a cluster of its own.
///
/// Everything that it shows was read from that cluster a moment ago; nothing is made up.
@MainLoop protocol Demonstration: AnyObject, Sendable {
    nonisolated static var playbill: Playbill { get }

    init()

    /// What there is to see now.
    func picture(_ stage: Stage) async -> Picture

    func play(on stage: Stage) async throws(ClusterError)
}

/// The cluster that a demonstration needs: two regions and a table in both.
struct Scenery: Sendable {
    /// Nodes of each region, which also is how many copies there are.
    var nodes = 1
    /// What each item counts.
    var number: String
    var partitions = 1
    /// More keys of a topology.
    var settings: [String] = []

    var topology: String {
        let regions = ["us-east-1", "eu-west-1"].map { "{name: \($0), nodes: \(self.nodes)}" }
        let lines = [
            "name: demo", "regions: [\(regions.joined(separator: ", "))]",
            "replication-factor: \(self.nodes)", "partitions-per-table: \(self.partitions)",
        ]
        return (lines + self.settings).map { $0 + "\n" }.joined()
    }
}
