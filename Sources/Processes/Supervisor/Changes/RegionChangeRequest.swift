import ClusterProcesses
import CommandKit
import Topology
import UserText

/// A request to add or remove one region, as an edit of the cluster's copy of its topology file.
@MainLoop struct RegionChangeRequest {
    let region: String
    let cluster: ClusterContext

    private var state: ClusterMembership.RegionState? {
        let membership = self.cluster.membershipRecord
        return membership.regionIndex(named: self.region).map { membership.regions[$0].state }
    }

    /// Returns the file with the region; for a region that is leaving, this cancels the removal.
    func makeFileAdding(nodes: Int?, roundTrip: String?) throws(ClusterError) -> [UInt8] {
        let (file, membership) = (self.cluster.declaredTopology, self.cluster.membershipRecord)
        guard file.region(named: self.region) == nil else {
            throw ClusterError(
                "\(self.region) is already in the cluster",
                hint: membership.isChanging
                    ? "To follow the change in progress: atoll cluster wait"
                    : "To give it more nodes: atoll node add \(self.region)"
            )
        }
        let former = membership.regionIndex(named: self.region).map {
            membership.regions[$0].requestedZones.count
        }
        var editor = try self.makeEditor()
        editor.addRegion(
            self.region,
            nodes: former ?? nodes ?? file.regions[0].nodes.count,
            roundTrip: roundTrip
        )
        return Array(editor.text.utf8)
    }

    /// Returns the file without the region, which is the current one if the region is leaving.
    func makeFileRemoving() throws(ClusterError) -> [UInt8] {
        let file = self.cluster.declaredTopology
        guard let region = file.region(named: self.region) else {
            if self.state == .leaving { return self.cluster.membership.fileText }
            let names = file.regions.map(\.name)
            throw ClusterError(
                "there is no region \(TextEscaper.escapeForTerminal(self.region))",
                hint: SpellingSuggestion.nearest(to: self.region, among: names).map {
                    "Did you mean \($0)?"
                } ?? "Regions are \(names.joined(separator: ", "))."
            )
        }
        guard file.regions.count > 1 else {
            throw ClusterError(
                "\(self.region) is the cluster's last region",
                hint: "Add another one first: atoll region add REGION; or stop: atoll down"
            )
        }
        var editor = try self.makeEditor()
        editor.removeRegion(self.region, nodes: region.nodes.map { file.node($0).name })
        return Array(editor.text.utf8)
    }

    /// Explains why the edited file is invalid, without positions, because the user never sees it.
    func explain(_ error: TopologyError, isAdded: Bool) -> ClusterError {
        let name = TextEscaper.escapeForTerminal(self.region)
        let cause = error.diagnostics.first?.message ?? ""
        return ClusterError(
            "cannot \(isAdded ? "add" : "remove") \(name): \(cause)",
            hint: isAdded
                ? "--nodes sets its size, and --round-trip its distance from the other regions."
                : "Edit the topology file instead, and run: atoll cluster apply"
        )
    }

    private func makeEditor() throws(ClusterError) -> TopologyEditor {
        guard let editor = TopologyEditor(self.cluster.membership.fileText) else {
            throw ClusterError(
                "the cluster's copy of its topology cannot be read",
                hint: "Apply a file instead: atoll cluster apply FILE"
            )
        }
        return editor
    }
}
