import ClusterFiles
public import CommandKit
import EventLoop
import OperatingSystem
import Primitives
import Topology

/// Publishes the processes and their ports in `cluster.json`.
extension ClusterProcessManager {
    /// The contents of `cluster.json`.
    public var state: ClusterState {
        let pid = getpid()
        let isSettingUp = self.cluster.phase == .ready && self.cluster.runState.isSettingUp
        var state = ClusterState(
            self.cluster.options.cluster,
            in: self.cluster.directory,
            isSettingUp ? .starting : self.cluster.phase,
            pid: pid
        )
        state.owner = SupervisorIdentity(holding: self.cluster.options.lock)
        state.controlPort = self.cluster.ports.control
        state.gatewayPort = self.cluster.ports.gateway
        state.gatewayPid = self.gateway.pid
        state.portOffset = self.cluster.options.portOffset
        state.topology = Files.resolvingSymlinks(self.cluster.topology.path)
        state.regions = self.cluster.topology.presentRegions.map {
            ClusterState.Region(name: $0.name, port: self.cluster.ports.regions[Int($0.id.rank)])
        }
        state.nodes = self.members.map {
            ClusterState.Node(
                name: $0.name,
                region: $0.region,
                zone: $0.node.zone,
                port: $0.port,
                pid: $0.localPid
            )
        }
        state.failure = self.cluster.runState.failure
        state.historyGap = self.cluster.runState.historyGap
        state.dax = self.dax.clusters.map(\.state)
        state.globalPort = self.cluster.topology.routing == nil ? nil : self.cluster.ports.global
        state.dnsPort = self.cluster.topology.routing == nil ? nil : self.cluster.ports.dns
        state.options = self.cluster.options.start.settings
        state.localCommand = self.cluster.options.start.localCommand
        state.unplannedExits = self.cluster.runState.unplannedExits
        return state
    }

    /// More than a report names; a process that keeps crashing must not make the file grow.
    private static let unplannedExitsMax = 50

    /// Publishes an exit that nothing ordered, so that runs on this cluster can name it.
    public func recordUnplannedExit(of process: String, cause: String) {
        let state = self.cluster.runState
        let exit = UnplannedExit(of: process, cause: cause, at: self.cluster.loop.now)
        state.unplannedExits = (state.unplannedExits + [exit]).suffix(Self.unplannedExitsMax)
        self.saveStateOrWarn()
    }

    /// Writes `cluster.json`, by which commands find the cluster.
    public func writeStateFile() throws(ClusterError) {
        guard !self.cluster.store.hasLostDirectory else {
            throw self.cluster.store.directoryLostError
        }
        let state = self.state
        let text = self.serializedState.flatMap { $0.state == state ? $0.text : nil } ?? state.text
        self.serializedState = (state, text)
        do throws(FileError) {
            try Files.writeIfChanged(text, to: self.cluster.directory.stateFile)
        } catch {
            throw ClusterError(error)
        }
    }

    /// Writes `cluster.json`; a failure is logged once, and the cluster runs without the file.
    public func saveStateOrWarn() {
        // A rejected start must not create a directory, or write to another cluster's.
        guard self.cluster.runState.holdsControlPort, !self.cluster.store.hasLostDirectory else {
            return
        }
        do throws(ClusterError) {
            try self.writeStateFile()
            self.isStateSaved = true
        } catch {
            if self.isStateSaved, self.cluster.runState.failure == nil {
                self.cluster.logLine(self.cluster.style.yellow("warning: ") + error.message)
            }
            self.isStateSaved = false
        }
    }
}
