import CommandKit
import Topology

/// Taking on a later charter, or another file, while the cluster runs.
extension Supervisor {
    /// Puts both on disk, follows them here, and tells every process that answers.
    ///
    /// The caller holds ``changeTurn``. Nothing has changed when it throws.
    func adopt(_ charter: Charter, file: (topology: Topology, text: [UInt8])? = nil)
        async throws(ClusterError)
    {
        precondition(charter.continues(self.charter), "numbers are given for ever")
        let topology = (file?.topology ?? self.file).numbered(by: charter)
        let ports = try ClusterPorts.checked(topology, offset: self.options.portOffset)
        try self.prepareFiles()
        do throws(FileError) {
            // A former node of the name may have left its data.
            for node in topology.nodes.dropFirst(self.nodes.count) {
                try self.directory.discard(self.directory.nodeDirectory(node.name))
            }
            // From here on the change is done whatever becomes of this process.
            try self.keep(Array(charter.text.utf8), at: self.directory.charterFile)
        } catch {
            throw ClusterError(error)
        }
        if let file { (self.file, self.topologyText) = file }
        (self.charter, self.topology, self.ports) = (charter, topology, ports)
        self.revision += 1
        self.followTopology()
        await self.briefing.tellGateway()
        await self.dax.brief()
        await self.settings.sendAll(toNodes: Set(self.nodes.indices))
    }

    /// Makes a small change of the charter, as it is when its turn has come.
    func amendCharter(_ change: (inout Charter) -> Void) async throws(ClusterError) {
        await self.changeTurn.enter()
        defer { self.changeTurn.leave() }
        var charter = self.charter
        change(&charter)
        if charter != self.charter { try await self.adopt(charter) }
    }

    /// Ends nodes for good: processes, numbers and data, in this order.
    ///
    /// `retire` makes them gone in the charter, unless they are wanted again by the time when
    /// its turn has come.
    func dismiss(_ nodes: [NodeProcess], _ retire: (inout Charter) -> Void)
        async throws(ClusterError)
    {
        await self.changeTurn.enter()
        defer { self.changeTurn.leave() }
        var charter = self.charter
        retire(&charter)
        guard charter != self.charter, !self.isStopping else { return }
        let folders = nodes.map { self.directory.nodeDirectory($0.name) }
        await self.usage.collect()
        // Nothing that they have is needed any more.
        for node in nodes { await node.kill() }
        try await self.adopt(charter)
        self.briefing.portsFreedAt = self.revision
        // What is left is deleted at the next start.
        for folder in folders { try? self.directory.discard(folder) }
    }

    private func followTopology() {
        for (process, node) in zip(self.nodes, self.topology.nodes) {
            if node.isGone, !process.isGone { self.programs.forget(process.name) }
            process.node = node
            // Of a region that is taken away before it has served.
            if node.isGone { process.sendKill() }
        }
        for node in self.topology.nodes.dropFirst(self.nodes.count) {
            let process = NodeProcess(node, of: self.topology, self.ports)
            process.isNew = true
            self.nodes.append(process)
        }
        self.changes.nodes = self.nodes
        self.copies.nodes = self.nodes
        self.wrongClocks.follow(regions: self.members.map(\.region))
        self.scheduler.follow(self.topology)
        self.keepDeclaredDax()
        self.recastFilm()
        self.saveState()
    }
}
