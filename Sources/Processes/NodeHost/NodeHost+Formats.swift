import DynamoAPI
import NodeCore
import Primitives
import Topology

/// Keeps features unavailable while a node runs a binary that cannot read their data.
extension NodeHost {
    func makeFormatStore() -> PeerFormatStore? {
        self.options.membershipFile.map {
            PeerFormatStore(besideFile: $0, isShared: !self.topology.hasHosts)
        }
    }

    /// The error that names the first of `nodes` which cannot read `format`, if there is one.
    func outdatedNodeError(below format: UInt16, reason lack: String, among nodes: [Topology.Node])
        -> ServiceError?
    {
        self.firstOutdatedNode(among: nodes, belowFormat: format).map {
            .nodeNeedsUpgrade(self.describeOutdatedNode($0), that: lack)
        }
    }

    /// Reports an outdated node to the core before the core decides a change of a table.
    ///
    /// Only the core knows whether the operation gives the table's record a section.
    func notifyCoreOfOutdatedNode(before operation: DynamoAPI.Operation) {
        guard case .table = operation, !operation.isRead else { return }
        let node = self.firstOutdatedNode(
            among: self.topology.presentNodes,
            belowFormat: FormatVersions.recordSections
        )
        self.submitEvent(.outdatedNode(node.map { self.describeOutdatedNode($0) }))
    }

    /// Returns the subject of the error "Node … runs an Atoll that".
    private func describeOutdatedNode(_ node: Topology.Node) -> String {
        self.network.lastKnownFormat(of: node.id) != nil
            ? node.name : "\(node.name) has not connected yet (start its agent), and possibly"
    }

    private func firstOutdatedNode(among nodes: [Topology.Node], belowFormat format: UInt16)
        -> Topology.Node?
    {
        nodes.first { self.network.wouldLockOut($0.id, byWriting: format) }
    }
}
