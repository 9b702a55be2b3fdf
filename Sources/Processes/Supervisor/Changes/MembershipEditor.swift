import ClusterFiles
import ClusterProcesses
import CommandKit
import Faults
import Telemetry
import Timeline
import Topology

/// Changes the membership of a running cluster, and updates every component.
@MainLoop struct MembershipEditor {
    let faults: FaultController
    let timeline: Timeline
    var telemetry: Telemetry { self.faults.telemetry }
    var processes: Processes { self.faults.processes }
    var cluster: ClusterContext { self.faults.cluster }

    /// Stores a later charter, optionally with another file, and has all processes reload them.
    ///
    /// The caller holds `changeTurn`. Nothing has changed when it throws.
    func adopt(_ charter: Charter, file: (topology: Topology, text: [UInt8])? = nil)
        async throws(ClusterError)
    {
        precondition(
            charter.continues(self.cluster.charter),
            "node and region numbers are permanent"
        )
        let topology = (file?.topology ?? self.cluster.file).numbered(by: charter)
        let ports = try ClusterPorts.checked(topology, offset: self.cluster.options.portOffset)
        try self.cluster.store.prepareFiles()
        do throws(FileError) {
            // A removed node of the same name may have left its data.
            for node in topology.nodes.dropFirst(self.processes.nodes.count) {
                try self.cluster.directory.discard(self.cluster.directory.nodeDirectory(node.name))
            }
            // This write commits the change, even if the supervisor dies next.
            try self.cluster.store.keep(
                Array(charter.text.utf8),
                at: self.cluster.directory.charterFile
            )
        } catch {
            throw ClusterError(error)
        }
        self.cluster.membership.advance(to: charter, file: file, ports: ports)
        self.followTopology()
        await self.processes.briefing.tellGateway()
        await self.processes.dax.brief()
        await self.faults.settings.sendAll(toNodes: Set(self.processes.nodes.indices))
    }

    /// Waits for earlier changes, and then edits the charter.
    func amendCharter(_ change: (inout Charter) -> Void) async throws(ClusterError) {
        await self.cluster.changeTurn.enter()
        defer { self.cluster.changeTurn.leave() }
        var charter = self.cluster.charter
        change(&charter)
        if charter != self.cluster.charter { try await self.adopt(charter) }
    }

    /// Removes nodes permanently: first their processes, then their numbers, then their data.
    ///
    /// `retire` marks them as gone, unless a later change needs them again.
    func dismiss(_ nodes: [NodeProcess], _ retire: (inout Charter) -> Void)
        async throws(ClusterError)
    {
        await self.cluster.changeTurn.enter()
        defer { self.cluster.changeTurn.leave() }
        var charter = self.cluster.charter
        retire(&charter)
        guard charter != self.cluster.charter, !self.cluster.isStopping else { return }
        let folders = nodes.map { self.cluster.directory.nodeDirectory($0.name) }
        await self.telemetry.usage.collect()
        // No partition needs these nodes, so a clean shutdown is unnecessary.
        for node in nodes { await node.kill() }
        try await self.adopt(charter)
        self.processes.briefing.portsFreedAt = self.cluster.revision
        // The next start deletes any directory that this fails to delete.
        for folder in folders { try? self.cluster.directory.discard(folder) }
    }

    private func followTopology() {
        self.processes.followTopology()
        self.telemetry.followTopology()
        self.faults.scheduler.follow(self.cluster.topology)
        self.processes.keepDeclaredDax()
        self.timeline.recastFilm()
        self.processes.saveState()
    }
}
