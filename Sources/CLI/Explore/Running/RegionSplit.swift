import ClusterCommands
import CommandKit
import ControlAPI
import JSON
import TemporaryClusters

/// Makes tables global during a run, and holds their replication back until the run has ended.
@MainLoop final class RegionSplit {
    private let cluster: RunCluster
    private let tables: ClusterTables
    /// The region that can take over each table.
    private(set) var standbys: [ClusterTables.Name: String] = [:]
    private var pauses: [ClusterTables.Name: String] = [:]

    init(_ cluster: RunCluster, _ tables: ClusterTables) {
        (self.cluster, self.tables) = (cluster, tables)
    }

    func isHeld(_ name: ClusterTables.Name) -> Bool { self.pauses[name] != nil }

    /// Gives the table a replica with all its items, and with `holds` pauses replication.
    ///
    /// An MRSC table is never held, because it acknowledges only replicated writes.
    func add(_ name: ClusterTables.Name, isStrong: Bool, holds: Bool) async throws(ClusterError) {
        if self.standbys[name] == nil {
            self.standbys[name] = try await self.tables.standby(for: name, isStrong: isStrong)
        }
        guard holds, !self.isHeld(name), try await !self.tables.describe(name).isStrong else {
            return
        }
        let words = ["pause-replication", name.region, "--table=\(name.table)"]
        let request = try CommandCatalog.parseFault(words)
        self.pauses[name] = try await self.cluster.call(SupervisorAPI.injectFault, request).id
        try await self.deliverAll(name)
    }

    /// Lets the regions converge.
    func release() async throws(ClusterError) {
        for (name, id) in self.pauses {
            self.pauses[name] = nil
            // A heal returns before the changes have arrived.
            try await self.deliverAll(name)
            try await self.cluster.call(SupervisorAPI.heal, .init { $0.id = id })
        }
    }

    func forget(_ name: ClusterTables.Name) { self.standbys[name] = nil }

    /// Delivers the oldest change of a table that is held back.
    func deliverNext(of table: String) async throws(ClusterError) {
        try await self.cluster.call(
            SupervisorAPI.deliver,
            .init { ($0.next, $0.table) = (true, table) }
        )
    }

    private func deliverAll(_ name: ClusterTables.Name) async throws(ClusterError) {
        try await self.cluster.call(
            SupervisorAPI.deliver,
            .init { ($0.all, $0.table) = (true, name.table) }
        )
    }
}
