import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import Telemetry
import Topology
import UserText

/// Gives a cluster that serves the tables of its project, and runs the setup if it is empty.
@MainLoop struct ProjectSetup {
    let project: any StartupProject
    let telemetry: Telemetry
    private var processes: ClusterProcessManager { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }
    private var record: SetupRecord { SetupRecord(directory: self.cluster.directory) }

    /// Far above the default lag, but bounded because a setup may have paused replication.
    private static let replicationWait: UInt64 = 20_000_000_000

    func run() async throws(ClusterError) {
        if self.cluster.options.startupPlan.startsFresh {
            try await self.setUp()
        } else {
            await self.updateTables()
        }
        guard !self.cluster.isStopping else { throw ClusterError("interrupted", hint: "") }
        try self.record.complete(setup: self.project.setup)
    }

    private func setUp() async throws(ClusterError) {
        do throws(ClusterError) {
            try await self.project.setUp(
                self.processes.state,
                topology: self.cluster.topology,
                in: self.record.folder,
                keepsCredentials: self.cluster.options.start.settings.contains(
                    "--keep-credentials"
                ),
                until: self.cluster.runState.stopping,
                on: self.cluster.loop
            )
        } catch {
            throw ClusterError(
                error.message + self.processes.readLogTail(self.record.log),
                hint: "The whole output: \(self.record.log)\n  "
                    + "Fix it and start again; the next start begins with empty data."
            )
        }
        // A client in any region expects the setup's items as soon as the cluster is ready.
        let report = await self.telemetry.compareRegions(
            ComparisonRequest(regions: Set(self.cluster.regionNames), wait: Self.replicationWait)
        )
        if !report.drained { self.warn("some writes of the setup have not reached every region") }
    }

    private func updateTables() async {
        let regions = self.cluster.options.startupPlan.membership.regions
        let leaving = regions.filter { $0.state == .leaving }.map(\.name)
        var state = self.processes.state
        state.regions.removeAll { leaving.contains($0.name) }
        // A membership change adds and removes replicas itself.
        let isChanging = !leaving.isEmpty || regions.contains { !$0.awaitedTables.isEmpty }
        let update = await self.project.updateTables(
            of: state,
            addsReplicas: !isChanging,
            on: self.cluster.loop
        )
        for change in update.changes { self.cluster.logLine("  " + change) }
        for problem in update.problems { self.warn(problem) }
    }

    private func warn(_ text: String) {
        self.cluster.logLine(
            self.cluster.style.yellow("warning: ") + TextEscaper.sanitizeOutput(text)
        )
    }
}
