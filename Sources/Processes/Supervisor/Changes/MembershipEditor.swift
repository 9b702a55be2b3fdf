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
    var processes: ClusterProcessManager { self.faults.processes }
    var cluster: ClusterContext { self.faults.cluster }

    /// Stores a later membership, optionally with another topology file, and has all processes
    /// reload them.
    ///
    /// The caller holds `changeLock`. Nothing has changed when it throws.
    func commit(_ membership: ClusterMembership, file: (topology: Topology, text: [UInt8])? = nil)
        async throws(ClusterError)
    {
        precondition(
            membership.isSameOrLaterVersion(of: self.cluster.membershipRecord),
            "node and region numbers are permanent"
        )
        let topology = (file?.topology ?? self.cluster.declaredTopology).withMembership(membership)
        let ports = try ClusterPorts.makeValidated(
            topology,
            offset: self.cluster.options.portOffset
        )
        try self.cluster.store.restoreConfigFiles()
        do throws(FileError) {
            // A removed node of the same name may have left its data.
            for node in topology.nodes.dropFirst(self.processes.nodes.count) {
                try self.cluster.directory.removeAtomically(
                    self.cluster.directory.nodeDirectory(node.name)
                )
            }
            // This write commits the change, even if the supervisor dies next.
            try Files.writeIfChanged(
                Array(membership.text.utf8),
                to: self.cluster.directory.membershipFile
            )
        } catch {
            throw ClusterError(error)
        }
        self.cluster.membership.switchMembership(to: membership, file: file, ports: ports)
        self.applyTopology()
        await self.processes.reloader.reloadGateway()
        await self.processes.dax.reloadChangedNodes()
        await self.faults.settings.sendAll(toNodes: Set(self.processes.nodes.indices))
    }

    /// Waits for earlier changes, and then edits the membership.
    func updateMembership(_ change: (inout ClusterMembership) -> Void) async throws(ClusterError) {
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        var membership = self.cluster.membershipRecord
        change(&membership)
        if membership != self.cluster.membershipRecord { try await self.commit(membership) }
    }

    /// Removes nodes permanently: first their processes, then their numbers, then their data.
    ///
    /// `retire` marks them as gone, unless a later change needs them again.
    func removeNodes(_ nodes: [NodeProcess], retire: (inout ClusterMembership) -> Void)
        async throws(ClusterError)
    {
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        var membership = self.cluster.membershipRecord
        retire(&membership)
        guard membership != self.cluster.membershipRecord, !self.cluster.isStopping else { return }
        let folders = nodes.map { self.cluster.directory.nodeDirectory($0.name) }
        await self.telemetry.usage.collectUsageNow()
        // No partition needs these nodes, so a clean shutdown is unnecessary.
        for node in nodes { await node.kill() }
        try await self.commit(membership)
        self.processes.reloader.portsFreedAt = self.cluster.revision
        // The next start deletes any directory that this fails to delete.
        for folder in folders { try? self.cluster.directory.removeAtomically(folder) }
    }

    private func applyTopology() {
        self.processes.applyTopology()
        self.telemetry.applyTopology()
        self.faults.scheduler.updateTopology(self.cluster.topology)
        self.processes.runTopologyDaxClusters()
        self.timeline.updateMembers()
        self.processes.saveStateOrWarn()
    }
}
