import AWSServiceHosts
import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlServer
import Dashboard
import EventLoop
import Faults
import OperatingSystem
import Telemetry
import Timeline

/// Starts and stops the components that run a cluster, and routes control requests to them.
///
/// The supervisor decides nothing about data, and no component refers back to it.
@MainLoop final class Supervisor {
    let cluster: ClusterContext
    let processes: ClusterProcessManager
    let telemetry: Telemetry
    let faults: FaultController
    let timeline: Timeline
    let changes: ClusterChangeController
    let traffic: TrafficGenerator
    /// Lazy, because the hosts read the cluster's directory, which the start must prepare first.
    private(set) lazy var services = AWSServiceRouter.make(self.faults)
    private(set) var server: HTTPServer?
    let plugins: SupervisorPlugins
    let remote: RemoteAPISettings?
    private let project: (any StartupProject)?

    init(
        _ cluster: ClusterContext,
        remote: RemoteAPISettings?,
        project: (any StartupProject)?,
        plugins: SupervisorPlugins
    ) {
        (self.cluster, self.remote, self.plugins) = (cluster, remote, plugins)
        self.project = project
        self.processes = ClusterProcessManager(cluster)
        self.telemetry = Telemetry(self.processes)
        self.faults = FaultController(self.telemetry)
        self.timeline = Timeline(self.faults)
        self.traffic = TrafficGenerator(self.faults)
        let editor = MembershipEditor(faults: self.faults, timeline: self.timeline)
        self.changes = ClusterChangeController(of: editor)
    }

    /// Runs the cluster until it is asked to stop, and returns the exit status.
    func run() async -> Int32 {
        let cluster = self.cluster
        do throws(LoopError) {
            for number in InheritedProcessState.stopSignals {
                try cluster.loop.onSignal(number) { self.requestStop() }
            }
            if cluster.options.diesWithParent {
                try cluster.loop.terminateOnParentExit { self.requestStop() }
            }
        } catch {
            Console().printError(error.description)
            return ExitCode.failed
        }
        do throws(ClusterError) {
            try await self.start()
        } catch {
            let wasInterrupted = cluster.isStopping
            cluster.runState.stopWithError(error)
            await self.stop(phase: wasInterrupted ? .stopped : .failed)
            return ExitCode.failed
        }
        await cluster.runState.stopping.wait()
        cluster.logLine("stopping \(cluster.options.cluster) …")
        if cluster.runState.failure == nil {
            await HistoryFinalizer(telemetry: self.telemetry).endHistory()
            await self.telemetry.saveTotals()
        }
        await self.stop(phase: .stopped)
        cluster.logLine("stopped")
        return cluster.runState.failure == nil ? ExitCode.success : ExitCode.failed
    }

    /// Begins to stop; a second request kills the nodes at once.
    private func requestStop() {
        guard self.cluster.isStopping else { return self.cluster.runState.stopping.open() }
        for node in self.processes.nodes { node.sendSignal(SIGKILL) }
    }

    private func start() async throws(ClusterError) {
        let (cluster, processes) = (self.cluster, self.processes)
        let startup = ClusterStartup(faults: self.faults)
        try await startup.checkPorts()
        try self.openControlPort(startup)
        try await processes.attacher?.contactAgents()
        try SetupRecord(directory: cluster.directory).prepare(
            startsFresh: cluster.options.startupPlan.startsFresh,
            hasProject: self.project != nil,
            around: cluster.store.prepareDirectory
        )
        self.telemetry.clockSkews.load()
        self.traffic.outages.resumeAfterRestart()
        try cluster.options.recording?.createFiles()
        try processes.writeStateFile()
        try processes.gateway.start()
        let snapshot =
            cluster.options.startupPlan.startsFresh
            ? nil : StartupAfterSnapshotLoad(in: cluster.directory)
        self.telemetry.loadTotals(isAfterSnapshotLoad: snapshot != nil)
        for node in processes.members where processes.hosts == nil {
            try processes.startProcess(node, isTogether: snapshot != nil)
        }
        processes.saveStateOrWarn()
        processes.runTopologyDaxClusters()
        // The KMS host must exist before agents can deliver their keys.
        let services = self.services
        try await startup.waitUntilReady()
        try await services.dax.restartSavedClusters()
        try await processes.dax.waitUntilServing(processes.dax.clusters)
        if let snapshot {
            try await startup.finishSnapshotLoad(snapshot)
        } else {
            await self.faults.settings.sendAll(toNodes: Set(processes.nodes.indices))
        }
        startup.markRegionsBootstrapped()
        await processes.routes.enableHealthChecks()
        try await self.becomeReady(
            isAnnounced: snapshot?.isReset(under: cluster.options.lock) != true
        )
    }

    /// Opens the cluster to commands, and reports it as ready once it has its project's data.
    private func becomeReady(isAnnounced: Bool) async throws(ClusterError) {
        let cluster = self.cluster
        let banner = StartupBanner(faults: self.faults, remote: self.remote, project: self.project)
        if isAnnounced, self.project == nil { await banner.printBanner() }
        await self.changes.resumeAfterRestart()
        (cluster.runState.phase, cluster.runState.isSettingUp) = (.ready, self.project != nil)
        // `atoll up --detach` waits for this write, or for the one after the setup.
        try self.processes.writeStateFile()
        if isAnnounced, let text = cluster.options.start.localBanner {
            cluster.logLine(String(text.dropLast()))
        }
        self.startPeriodicWork()
        guard let project = self.project else { return }
        try await ProjectSetup(project: project, telemetry: self.telemetry).run()
        if isAnnounced { await banner.printBanner() }
        cluster.runState.isSettingUp = false
        try self.processes.writeStateFile()
    }

    private func startPeriodicWork() {
        let (cluster, processes, services) = (self.cluster, self.processes, self.services)
        StartupAfterSnapshotLoad.cleanUp(in: cluster.directory)
        self.timeline.sampler.addEvent(
            .note,
            DisplayFormat.pluralize(cluster.regionNames.count, "region") + " ready"
        )
        self.timeline.loadStatus = { [traffic = self.traffic] in traffic.status }
        self.timeline.sampler.run { cluster.isStopping }
        self.traffic.outages.start()
        self.startMonitors()
        services.startTicking { cluster.isStopping }
        self.telemetry.start()
        if cluster.options.restartsNodes {
            MainLoop.startTask { await self.faults.starter.restartCrashedNodesUntilStopped() }
        }
        cluster.loop.startAlignedTimer(everyNanoseconds: 1_000_000_000) {
            if !cluster.isStopping { processes.reconcile() }
        }
        // Reports allocate in bursts, and the allocator would keep the pages of the largest.
        let trimInterval: UInt64 = 10_000_000_000
        cluster.loop.startAlignedTimer(everyNanoseconds: trimInterval) {
            CurrentProcess.releaseFreeHeap()
        }
    }

    /// Starts the monitors that log warnings.
    private func startMonitors() {
        MainLoop.startTask {
            await DroppedSpanMonitor(cluster: self.cluster, processes: self.processes).run()
        }
        MainLoop.startTask { await StalledReplicaMonitor(self.telemetry).run() }
        MainLoop.startTask { await TombstoneClockMonitor(self.telemetry).run() }
    }

    /// Opens the control port; of two simultaneous starts, one fails here before it touches data.
    private func openControlPort(_ startup: ClusterStartup) throws(ClusterError) {
        let (loop, port) = (self.cluster.loop, self.cluster.ports.control)
        loop.acceptsOwnUserOnly =
            self.cluster.store.securitySetup.isClosedInside && PeerSocketUser.isSupported
        let router = self.makeRouter()
        do throws(LoopError) {
            self.server = try HTTPServer(loop, port: port, remote: self.remote?.access) {
                await self.respond(to: $0, router: router)
            }
        } catch {
            if let address = self.remote?.address, error.code == -EADDRNOTAVAIL {
                throw ClusterError(
                    "--api-listen \(address.text) is not an address of this machine",
                    hint: "\"ip -brief address\" lists them; 0.0.0.0 stands for all."
                )
            }
            throw ClusterError(error.description, hint: startup.portConflictHint([port]))
        }
        self.cluster.runState.holdsControlPort = true
    }

    /// Stops every process, and returns when all have exited.
    private func stop(phase: ClusterState.Phase) async {
        await self.processes.dax.stop()
        if self.cluster.phase == .ready { await self.services.backups.stop() }
        await self.processes.stopNodesAndGateway()
        self.timeline.sampler.addEvent(.end, "the cluster was stopped")
        self.server?.close()
        if self.cluster.runState.holdsControlPort { self.traffic.outages.removeTraces() }
        self.cluster.runState.phase = phase
        self.processes.saveStateOrWarn()
    }
}
