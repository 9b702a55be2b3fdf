public import ClusterFiles
import ClusterProcesses
public import CommandKit
import ControlAPI
import EventLoop
import OperatingSystem
import Primitives
import Topology
import Tracing
import UserText

/// Runs `atoll up`, in the foreground or as a detached process.
public struct UpCommand {
    let command: ParsedCommand
    let console: Console
    let plugins: SupervisorPlugins
    let projects: any StartupProject.Type

    public init(
        command: ParsedCommand,
        console: Console,
        projects: any StartupProject.Type,
        plugins: SupervisorPlugins
    ) {
        (self.command, self.console) = (command, console)
        (self.projects, self.plugins) = (projects, plugins)
    }

    /// Rejects options that contradict a snapshot; call this before the snapshot is installed.
    public static func checkSnapshotOptions(of command: ParsedCommand) throws(UsageError) {
        guard command.hasOption("--snapshot"),
            let option = ShapeOptions.names.first(where: command.hasOption)
        else { return }
        throw UsageError(
            "\(option) cannot be combined with --snapshot",
            hint: "Omit it: a snapshot has its own regions and nodes."
        )
    }

    public func run(_ reader: OfflineNodeReader) throws(ClusterError) -> Int32 {
        let selected = try StartupTopology(self.command, projects: self.projects)
        let choices = try self.parseChoices()
        let (name, topology) = (selected.cluster, try self.applyingOptions(to: selected))
        let (offset, traces) = (try self.parsePortOffset(), try self.parseTraceSettings())
        _ = try ClusterPorts.makeValidated(topology, offset: offset)
        try ClusterDirectory.validate(clusterName: name)
        let directory = ClusterDirectory(cluster: name)
        let start = StartCommand(self.command)
        let beside = { start.commandForSecondCluster(name, topology: topology, offset: offset) }
        let lock: DirectoryLock
        do { lock = try DirectoryLock.acquire(directory, secondClusterCommand: beside) } catch {
            throw self.setupInProgressError(in: directory) ?? error
        }
        defer { lock.release() }
        try self.checkNotAlreadyRunning(in: directory, start: start, beside: beside)
        self.warnOfLostWrites(in: directory, topology: topology, start: start)
        do throws(FileError) {
            try SnapshotInstaller(in: directory).finishPendingInstall()
        } catch {
            throw ClusterError(error)
        }
        // The previous holder of the lock, or a snapshot, may have replaced the saved topology.
        let current = try StartupTopology(self.command, cluster: name, projects: self.projects)
        if !self.erasesData(in: directory) {
            try current.checkShapeIsUnchanged(start: start, beside: beside)
        }
        let chosen = try current.applying(choices, from: self.command)
        return try self.startCluster(chosen, lock: lock, traces: traces, reader)
    }

    private func startCluster(
        _ selected: StartupTopology,
        lock: DirectoryLock,
        traces: TraceSettings?,
        _ reader: OfflineNodeReader
    ) throws(ClusterError) -> Int32 {
        let (name, topology) = (selected.cluster, try self.applyingOptions(to: selected))
        let (directory, start) = (ClusterDirectory(cluster: name), StartCommand(self.command))
        let (offset, time) = (try self.parsePortOffset(), try self.parseTimeScale())
        // These checks must run before --fresh deletes anything.
        let recording = HistoryRecordingFiles(for: self.command)
        try recording?.checkIsEmpty()
        let address = try self.parseListenAddress()
        let remote = try RemoteAPISettings(self.command, topology, in: directory)
        let isErased = self.erasesData(in: directory)
        // A cluster with data starts even if it cannot get its tables, and reports them later.
        if isErased || !directory.holdsCluster {
            _ = try selected.project?.readTableNames(for: topology)
        }
        let notices = StartupNotices(
            command: self.command,
            topology: selected,
            projectFile: self.projects.fileName,
            console: self.console
        )
        notices.print()
        if !isErased, !topology.hasHosts {
            try self.prepareData(in: directory, for: selected.source.topology, reader)
        }
        let admission = try StartupPlan(
            topology,
            cluster: name,
            in: directory,
            isFresh: isErased,
            renewed: self.command.optionValues("--fresh-region"),
            reader
        )
        if recording != nil { try self.checkNoRegionIsLeaving(in: admission, start: start) }
        notices.printSetup(startsFresh: admission.startsFresh)
        var options = SupervisorOptions(
            cluster: name,
            startupPlan: admission,
            lock: lock,
            start: start,
            portOffset: offset
        )
        (options.recording, options.timeScale, options.traces) = (recording, time, traces)
        (options.address, options.topologyText) = (address, selected.source.bytes)
        self.copyFlags(to: &options)
        let ports = try ClusterPorts.makeValidated(
            topology.withMembership(admission.membership),
            offset: offset
        )
        if self.command.hasOption("--detach") {
            return try DetachedLauncher.launch(options: options, console: self.console)
        }
        // Only the option counts, not a value that this process has inherited.
        let keepsCredentials = self.command.hasOption("--keep-credentials")
        setenv(ClientEnvironment.triggersKeepCredentialsVariable, keepsCredentials ? "1" : "0", 1)
        return try self.runSupervisor(
            topology: topology,
            ports: ports,
            options: options,
            remote: remote,
            project: selected.project
        )
    }

    private func copyFlags(to options: inout SupervisorOptions) {
        options.diesWithParent = self.command.hasOption("--die-with-parent")
        options.routing = self.command.optionValue("--global-endpoint")
        options.isImmediate = self.command.hasOption("--immediate")
        options.restartsNodes = self.command.hasOption("--restart-nodes")
        options.measuresOutages = !self.command.hasOption("--unmeasured")
        options.localArguments = self.localArguments
    }

    /// Whether the start deletes the existing data: on request, or that of an incomplete setup.
    private func erasesData(in directory: ClusterDirectory) -> Bool {
        self.command.hasOption("--fresh") || SetupRecord(directory: directory).isPending
    }

    private var repairs: Bool { self.command.hasOption("--repair") }

    /// Migrates and repairs existing data.
    private func prepareData(
        in directory: ClusterDirectory,
        for topology: Topology,
        _ reader: OfflineNodeReader
    ) throws(ClusterError) {
        try reader.migrate(directory, topology)
        // `atoll local` runs unattended with this option, so each of its databases repairs itself.
        guard self.repairs || self.command.hasOption("--restart-nodes") else { return }
        try reader.repair(directory, !self.repairs)
        // The state file would make a detached start report the interrupted run again.
        if self.repairs { try? Files.remove(directory.stateFile) }
    }

    /// Rejects a plan in which a region leaves, which a recorded history cannot represent.
    private func checkNoRegionIsLeaving(in plan: StartupPlan, start: StartCommand)
        throws(ClusterError)
    {
        guard let region = plan.membership.regions.first(where: { $0.state == .leaving }) else {
            return
        }
        throw ClusterError(
            "\(region.name) cannot leave while a history is recorded: a history has a fixed "
                + "set of regions",
            hint: "Start once without recording: "
                + start.commandLine(without: ["--record"])
        )
    }

    private var localArguments: [String] {
        ["--local", "--like", "--extra-port"]
            .flatMap { name in self.command.optionValue(name).map { [name, $0] } ?? [] }
            + ["--separate-databases", "--delay-indexes"].filter(self.command.hasOption)
    }

    /// Validates a topology, and returns it with the settings that options override.
    private func applyingOptions(to selected: StartupTopology) throws(ClusterError) -> Topology {
        let file = selected.source.topology
        let ownCopy = ClusterDirectory(cluster: selected.cluster).topologyFile
        try self.checkStartupPreconditions(file, ownCopy: ownCopy)
        let time = try self.parseTimeScale()
        return try self.applyingRouting(to: file)
            .withTimeScale(time)
            .withoutControlPlaneDelay(if: self.command.hasOption("--immediate"))
    }

    /// Rejects setups that would otherwise fail later with an obscure error.
    private func checkStartupPreconditions(_ topology: Topology, ownCopy: String)
        throws(ClusterError)
    {
        try MultiHostRestrictions.validateOptions(self.command, topology: topology)
        if self.command.hasOption("--like") { try topology.checkAllowsEmulation() }
        guard Files.size(topology.path) > 0 || topology.path == ownCopy else {
            throw ClusterError(
                "\(topology.path) is not a regular file, and the topology must be read more than "
                    + "once",
                hint: "Save the topology to a file and pass its path."
            )
        }
        // A node needs descriptors for its tables, and for its connections to each peer.
        let needed = UInt64(256 + 8 * topology.nodes.count)
        let limit = raiseFileDescriptorLimit()
        guard limit >= needed else {
            throw ClusterError(
                "the open file limit is \(limit), but each process of this cluster needs "
                    + "\(needed) plus one for each client",
                hint: "Raise the limit: ulimit -n 4096, in a shell that has not lowered it; for a "
                    + "container: --ulimit nofile=4096"
            )
        }
    }

    /// The error for a second start during a setup, whose cluster must not be reported as running.
    private func setupInProgressError(in directory: ClusterDirectory) -> ClusterError? {
        let record = SetupRecord(directory: directory)
        guard record.isPending, let state = ClusterState.read(from: directory), state.isRunning
        else { return nil }
        return ClusterError(
            "another \"atoll up\" is still setting up cluster \(state.name)",
            hint: "Its output: \(record.log)\n  Or stop it: atoll down"
                + ClusterDirectory.clusterCommandLineFlag(for: state.name)
        )
    }

    private func checkNotAlreadyRunning(
        in directory: ClusterDirectory,
        start: StartCommand,
        beside: () -> String
    ) throws(ClusterError) {
        guard let state = ClusterState.read(from: directory) else { return }
        // After a snapshot load, the recorded process is this one.
        if state.isRunning, state.localPID != getpid() {
            throw state.alreadyRunningError(beside: beside())
        }
        if state.phase == .copied, !start.isFresh, !self.repairs {
            throw ClusterError(
                "\(directory.path) was copied while its cluster ran, so its data may be "
                    + "inconsistent",
                hint: "Stop the cluster in \(state.directory) and copy again.\n  If nothing was "
                    + "written during the copy, accept it: rm "
                    + "\(TextEscaper.quoteForShell(directory.stateFile))"
                    + "\n  Or make the copy consistent: \(start.repairLine)"
            )
        }
    }

    /// Warns of what may be missing if the last run did not stop.
    private func warnOfLostWrites(
        in directory: ClusterDirectory,
        topology: Topology,
        start: StartCommand
    ) {
        // The command that started a detached process has warned already.
        guard !self.command.hasOption("--detached"), !self.erasesData(in: directory), !self.repairs,
            !topology.hasHosts,
            let state = ClusterState.read(from: directory),
            state.phase == .starting || state.phase == .ready
        else { return }
        let repair = { (advice: String) in
            start.localCommand == nil ? "\n  \(advice): \(start.repairLine)" : ""
        }
        if topology.durability == .process, state.wasInterruptedByReboot {
            self.console.printError(
                "this cluster was not stopped before the machine went down: after a power cut, "
                    + "writes from the last few seconds may be lost",
                hint: "To prevent this, remove \"durability: process\" from \(topology.path)."
                    + repair("If a node does not start, repair the data")
            )
        } else if let inode = state.inode, inode != Files.inode(directory.path) {
            self.console.printError(
                "\(directory.path) is a copy of a cluster that was not stopped",
                hint: "If the cluster ran during the copy, its nodes may disagree."
                    + repair("Make the nodes agree")
            )
        } else if state.phase == .ready, start.localCommand == nil {
            self.console.printError(
                "the last run was killed, so its lag samples and its last second of transaction "
                    + "and trigger counts may be missing",
                hint: "The tables are not affected."
            )
        }
    }

    private func runSupervisor(
        topology: Topology,
        ports: ClusterPorts,
        options: SupervisorOptions,
        remote: RemoteAPISettings?,
        project: (any StartupProject)?
    ) throws(ClusterError) -> Int32 {
        let (style, plugins) = (self.console.style, self.plugins)
        defer {
            if self.command.hasOption("--local") {
                TemporaryDataDirectory.remove(ClusterDirectory.root)
            }
        }
        let directory = ClusterDirectory(cluster: options.cluster)
        try? Files.remove(directory.toleratedFile)
        defer { Files.write(Array(directory.toleratedSummary.utf8), to: STDERR_FILENO) }
        return try MainLoop.run { loop in
            let cluster = ClusterContext(topology, ports, options, style: style, on: loop)
            return await Supervisor(
                cluster,
                remote: remote,
                project: project,
                plugins: plugins
            )
            .run()
        }
    }

    private func parseChoices() throws(ClusterError) -> TopologyChoices {
        do throws(UsageError) {
            return try self.command.parseTopologyChoices()
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private func applyingRouting(to topology: Topology) throws(ClusterError) -> Topology {
        guard let text = self.command.optionValue("--global-endpoint") else { return topology }
        do throws(TopologyError) {
            return try topology.overridingRouting(with: text)
        } catch {
            throw ClusterError(
                error.diagnostics.map(\.message).joined(separator: "\n  "),
                hint: "For example: --global-endpoint '{policy: latency, interval: 1s, ttl: 5s}'"
            )
        }
    }

    private func parseTraceSettings() throws(ClusterError) -> TraceSettings? {
        do throws(UsageError) {
            return try self.command.parseTraceSettings()
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private func parseTimeScale() throws(ClusterError) -> TimeScale? {
        do throws(UsageError) {
            return try self.command.parseTimeScale()
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private func parsePortOffset() throws(ClusterError) -> Int {
        guard let text = self.command.optionValue("--port-offset") else { return 0 }
        guard let offset = Int(text), (-65_535...65_535).contains(offset) else {
            throw ClusterError(
                "--port-offset \(text) is not a number from -65535 to 65535",
                hint: "For example: --port-offset 1000"
            )
        }
        return offset
    }

    /// Parses `--listen`, the address on which clients can connect.
    private func parseListenAddress() throws(ClusterError) -> ListenAddress {
        let text =
            self.command.optionValue("--listen")
            ?? ContainerEnvironment.defaultListenAddress(for: self.command)
        guard let address = ListenAddress(text) else {
            throw ClusterError(
                "--listen \(text) is not an IPv4 address",
                hint: "Use an address of this machine, or 0.0.0.0 for all of them."
            )
        }
        return address
    }

}
