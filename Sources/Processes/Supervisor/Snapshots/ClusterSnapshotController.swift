import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Faults
import JSON
import OperatingSystem
import Topology

/// Saves a point-in-time copy of the cluster, or restarts it from files that a command has staged.
///
/// A request names a folder in `SnapshotInstaller.staging` by number, so a client with access only
/// to the port cannot make the supervisor write or load anything.
@MainLoop struct ClusterSnapshotController {
    let faults: FaultController
    let changes: ClusterChangeController
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    private static let pauseTimeout: UInt64 = 20_000_000_000
    /// The pause from which followers may start elections.
    private static let longPause: UInt64 = 1_000_000_000

    private var installer: SnapshotInstaller { SnapshotInstaller(in: self.cluster.directory) }

    func saveSnapshot(_ request: SnapshotRequest) async throws(APIError) -> SavedSnapshot {
        let folder = try self.stagingFolder(of: request) { Files.entryNames(in: $0).isEmpty }
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        var saved = try self.withReadyCluster { () throws(ClusterError) in
            try self.pauseAndCopy(into: folder)
        }
        guard saved.stoodStillNs >= Self.longPause else { return saved }
        let warning =
            "the snapshot paused all nodes for \(DisplayFormat.duration(saved.stoodStillNs)), so "
            + "leaders may have changed and requests may have failed; save while clients are idle"
        self.cluster.logEvent("warning: " + warning)
        saved.warning = warning
        return saved
    }

    /// Loads without waiting for `changeLock`: a load ends all faults, even one being verified.
    func loadSnapshot(_ request: SnapshotRequest) throws(APIError) -> LoadedSnapshot {
        let folder = try self.stagingFolder(of: request) {
            Files.exists($0 + "/" + StartupAfterSnapshotLoad.fileName)
        }
        return try self.withReadyCluster { () throws(ClusterError) in
            try self.restartFromSnapshot(in: folder)
        }
    }

    private func stagingFolder(of request: SnapshotRequest, isValid: (String) -> Bool)
        throws(APIError)
        -> String
    {
        let folder = "\(self.installer.staging)/\(request.folder)"
        if Files.isDirectory(folder), isValid(folder) { return folder }
        throw APIError(400, "the staging folder does not exist", hint: "See atoll snapshot --help.")
    }

    private func withReadyCluster<Response>(_ work: () throws(ClusterError) -> Response)
        throws(APIError)
        -> Response
    {
        guard self.cluster.phase == .ready, !self.cluster.isStopping else {
            throw APIError(409, "the cluster is starting or stopping", hint: "Wait: atoll status")
        }
        do throws(ClusterError) {
            try self.cluster.store.restoreConfigFiles()
            return try work()
        } catch {
            throw APIError(409, error.message, hint: error.hint)
        }
    }

    /// The IDs of all child processes: the gateway, nodes, DAX nodes and jobs.
    private var children: [Int32] {
        let own = getpid()
        return SystemProcess.all.filter { $0.status?.parent == own }.map(\.pid)
    }

    // MARK: Saving

    /// Copies the directory while every thread that writes is paused, including this one.
    ///
    /// The copy is crash-consistent: nodes recover from it as if all were killed at that instant.
    private func pauseAndCopy(into folder: String) throws(ClusterError) -> SavedSnapshot {
        guard self.changes.activeTitle == nil, !self.cluster.membershipRecord.isChanging else {
            throw ClusterError(
                "nodes or regions are being added or removed",
                hint: "Wait: atoll cluster wait"
            )
        }
        // A snapshot omits the watermark, without which the node would accept a short journal.
        if let node = self.processes.members.first(where: { $0.hasCorruptData && !$0.isErased }) {
            throw ClusterError(
                "the data of \(node.name) is corrupt",
                hint: "First \(node.recoveryHint)"
            )
        }
        let idle = [self.processes.gateway.pid] + self.processes.dax.nodes.map(\.pid)
        let writers = self.children.filter { !idle.contains($0) }
        let running = writers.filter { !ProcessTable.isStopped($0) }
        let began = self.cluster.loop.now
        for pid in running { kill(pid, SIGSTOP) }
        defer {
            for pid in running
            where !self.processes.nodes.contains(where: { $0.pid == pid && $0.isFrozen }) {
                kill(pid, SIGCONT)
            }
        }
        // A thread stops only after its current system call returns.
        for thread in writers.flatMap({ SystemProcess($0).threads }) {
            while ProcessTable.isAlive(thread), !ProcessTable.isStopped(thread) {
                guard self.cluster.loop.now < began + Self.pauseTimeout else {
                    throw ClusterError("thread \(thread) did not pause", hint: "Try again.")
                }
                usleep(500)
            }
        }
        do throws(FileError) {
            try SnapshotFileTree.copy(self.cluster.directory.path, into: folder)
        } catch {
            throw ClusterError(
                error.description,
                hint: "Nothing was saved; the cluster is still running."
            )
        }
        // Timed faults would soon expire, so only endless ones are saved.
        let endless = self.faults.scheduler.faults.filter {
            $0.schedule.isEndless && $0.ending == nil
        }
        let faults = endless.map { active in
            SavedSnapshot.Fault {
                ($0.title, $0.request) = (active.fault.title, JSONValue(encoding: active.request))
            }
        }
        return .init { ($0.faults, $0.stoodStillNs) = (faults, self.cluster.loop.now - began) }
    }

    // MARK: Loading

    /// Replaces this process with a new `atoll up`, so that no in-memory state of the old data
    /// survives.
    private func restartFromSnapshot(in folder: String) throws(ClusterError) -> LoadedSnapshot {
        guard !self.cluster.runState.isSettingUp else {
            throw ClusterError(
                "a snapshot cannot be loaded during the cluster's setup, which the load would end",
                hint: "Start from the snapshot instead: atoll up --snapshot SNAPSHOT"
            )
        }
        let program = try self.processes.binaries.prepareExecutable(for: .own)
        // If the files are identical, `atoll cluster apply` keeps reading the user's own file.
        let text = try? TopologyFiles.readFile(at: folder + "/" + SnapshotInstaller.topologyName)
        let isSame =
            text != nil
            && text == (try? TopologyFiles.readFile(at: self.cluster.declaredTopology.path))
        let topology = isSame ? self.cluster.declaredTopology.path : self.installer.topology
        let arguments = self.cluster.options.start.restartArguments(
            topology: topology,
            cluster: self.cluster.options.cluster
        )
        let past = self.cluster.options.recording.flatMap { recording in
            let folder = Files.resolvingSymlinks(recording.folder)
            return (1...).lazy.map { "\(folder).\($0)" }.first { !Files.exists($0) }
        }
        do throws(FileError) {
            if let past { try Files.createDirectory(past) }
            try self.installer.commit(staged: folder)
        } catch {
            throw ClusterError(error)
        }
        self.cluster.runState.phase = .starting
        self.processes.saveStateOrWarn()
        // The delay lets the response go out before the port closes.
        self.cluster.loop.startTimer(afterNanoseconds: 2_000_000) {
            if !self.cluster.isStopping {
                self.replaceProcess(with: program, arguments: arguments, keepingRecordingIn: past)
            }
        }
        return LoadedSnapshot { $0.recording = past }
    }

    private func replaceProcess(
        with program: String,
        arguments: [String],
        keepingRecordingIn past: String?
    ) {
        let children = self.children
        for pid in children {
            // Killing the process group also kills the functions that a node has invoked.
            kill(-pid, SIGKILL)
            kill(pid, SIGKILL)
        }
        for pid in children { while waitpid(pid, nil, 0) < 0, errno == EINTR {} }
        do throws(FileError) {
            try self.installer.finishPendingInstall()
            // A history cannot go back in time.
            if let past, let recording = self.cluster.options.recording {
                for part in recording.parts {
                    try Files.move(part, to: past + part.dropFirst(recording.folder.count))
                }
            }
            self.cluster.options.lock.keepAcrossExec()
            execv(program, ([program] + arguments).map { strdup($0) } + [nil])
            throw FileError("run", program)
        } catch {
            (self.cluster.runState.phase, self.cluster.runState.failure) = (
                .failed, error.description
            )
            self.processes.saveStateOrWarn()
            Console().printError(
                error.description,
                hint: "Start it again: \(self.processes.state.startCommand)"
            )
            exit(ExitCode.failed)
        }
    }
}
