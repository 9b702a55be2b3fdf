public import CommandKit
import EventLoop
import Glibc
import Primitives
import Topology
import Tracing

/// `atoll up`: in the foreground, or in a process of its own that outlives this one.
public struct UpCommand {
    let command: ParsedCommand
    let console: Console

    public init(command: ParsedCommand, console: Console) {
        self.command = command
        self.console = console
    }

    public func run(_ reader: DataReader) throws(ClusterError) -> Int32 {
        let file = try self.file()
        try self.checkCanRun(file)
        let time = try self.timeScale()
        let topology = try self.routed(self.delayed(file)).scaled(by: time)
            .immediate(if: self.command.has("--immediate"))
        let (offset, traces) = (try self.portOffset(), try self.traces())
        _ = try ClusterPorts.checked(topology, offset: offset)
        let name = self.command.value("--cluster") ?? topology.name
        try Self.check(clusterName: name)
        let directory = ClusterDirectory(cluster: name)
        let start = StartCommand(self.command)
        let beside = { start.beside(name, topology, offset: offset) }
        let lock = try DirectoryLock.take(directory, beside: beside)
        defer { lock.release() }
        try self.checkNothingRuns(in: directory, start, beside: beside)
        self.warnOfLosses(in: directory, topology, start)
        do throws(FileError) {
            try Replacement(in: directory).finish()
        } catch {
            throw ClusterError(error)
        }
        // Before --fresh deletes anything.
        let recording = Recording(for: self.command)
        try recording?.checkIsFree()
        if !start.isFresh, !topology.hasHosts { try reader.migrate(directory, file) }
        let admission = try Admission(
            topology,
            cluster: name,
            in: directory,
            isFresh: self.command.has("--fresh"),
            renewed: self.command.values("--fresh-region"),
            reader
        )
        if recording != nil,
            let region = admission.charter.regions.first(where: { $0.standing == .leaving })
        {
            throw ClusterError(
                "\(region.name) cannot leave while a history is recorded: a history has a fixed "
                    + "set of regions",
                hint: "Start once without recording: "
                    + start.line(without: ["--record", "--history"])
            )
        }
        let options = SupervisorOptions(
            cluster: name,
            admission: admission,
            lock: lock,
            start: start,
            portOffset: offset,
            program: Self.program,
            recording: recording,
            address: try self.address(),
            diesWithParent: self.command.has("--die-with-parent"),
            replication: self.command.has("--replication") ? topology.replication : nil,
            routing: self.command.value("--global-endpoint"),
            time: time,
            traces: traces,
            isImmediate: self.command.has("--immediate"),
            localWords: self.localWords
        )
        let ports = try ClusterPorts.checked(
            topology.numbered(by: admission.charter),
            offset: offset
        )
        if self.command.has("--detach") { return try Detachment.run(options, self.console) }
        return try self.supervise(topology, ports, options)
    }

    private var localWords: [String] {
        guard let origins = self.command.value("--local") else { return [] }
        return ["--local", origins] + ["--separate-databases"].filter(self.command.has)
    }

    private func file() throws(ClusterError) -> Topology {
        do throws(TopologyError) {
            return try Topology.load(
                nameOrPath: self.command.positional(0) ?? StartCommand.defaultTopology
            )
        } catch {
            throw ClusterError(
                "this topology cannot be started"
                    + error.faults.map { "\n  \($0.description)" }.joined(),
                hint: "Check a file: atoll topology check FILE; named topologies are in "
                    + TopologyFiles.standard.folders.joined(separator: " and ") + "/."
            )
        }
    }

    /// Refuses what would fail later, and for no reason that anybody could see.
    private func checkCanRun(_ topology: Topology) throws(ClusterError) {
        try AttachedLimits.check(self.command, topology)
        guard Files.size(topology.path) > 0 else {
            throw ClusterError(
                "\(topology.path) is not a regular file, and the topology must be read more than "
                    + "once",
                hint: "Save the topology to a file and pass its path."
            )
        }
        // A node's tables, and streams and questions for each other node.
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

    private func checkNothingRuns(
        in directory: ClusterDirectory,
        _ start: StartCommand,
        beside: () -> String
    ) throws(ClusterError) {
        guard let state = ClusterState.read(from: directory) else { return }
        // After a snapshot was loaded it is this very process.
        if state.isRunning, state.pid != getpid() { throw state.runsAlready(beside: beside()) }
        if state.phase == .copied, !start.isFresh {
            throw ClusterError(
                "\(directory.path) was copied while its cluster ran, so its data may be "
                    + "inconsistent",
                hint: "Stop the cluster in \(state.directory) and copy again.\n  If nothing was "
                    + "written during the copy, accept it: rm "
                    + "\(StartCommand.quoted(directory.stateFile))"
            )
        }
    }

    /// Nobody else can tell that something is missing: the nodes' disks are whole in themselves.
    private func warnOfLosses(
        in directory: ClusterDirectory,
        _ topology: Topology,
        _ start: StartCommand
    ) {
        guard topology.durability == .process, !start.isFresh, !topology.hasHosts,
            ClusterState.read(from: directory)?.wasCutOff == true
        else { return }
        self.console.error(
            "this cluster was not stopped before the machine went down: writes from the last few "
                + "seconds may be lost",
            hint: "\"durability: disk\" in \(topology.path) prevents this but slows writes."
        )
    }

    private func supervise(
        _ topology: Topology,
        _ ports: ClusterPorts,
        _ options: SupervisorOptions
    ) throws(ClusterError) -> Int32 {
        let style = self.console.style
        defer { if self.command.has("--local") { TemporaryRoot.remove(ClusterDirectory.root) } }
        return try MainLoop.run { loop in
            await Supervisor(topology, ports, options, style: style, on: loop).run()
        }
    }

    private func delayed(_ topology: Topology) throws(ClusterError) -> Topology {
        guard let text = self.command.value("--replication") else { return topology }
        do throws(QuantityError) {
            return topology.replicating(after: try ReplicationDelay(text: text))
        } catch {
            throw ClusterError(
                "--replication \(text) is not a valid delay",
                hint: "Use aws, none, a delay (400ms) or a delay with jitter (400ms+300ms), at "
                    + "most 60s."
            )
        }
    }

    private func routed(_ topology: Topology) throws(ClusterError) -> Topology {
        guard let text = self.command.value("--global-endpoint") else { return topology }
        do throws(TopologyError) {
            return try topology.routing(by: text)
        } catch {
            throw ClusterError(
                error.faults.map(\.message).joined(separator: "\n  "),
                hint: "For example: --global-endpoint '{policy: latency, interval: 1s, ttl: 5s}'"
            )
        }
    }

    private func traces() throws(ClusterError) -> TraceSettings? {
        do throws(UsageError) {
            return try self.command.traces()
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private func timeScale() throws(ClusterError) -> TimeScale? {
        do throws(UsageError) {
            return try self.command.timeScale()
        } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
    }

    private func portOffset() throws(ClusterError) -> Int {
        guard let text = self.command.value("--port-offset") else { return 0 }
        guard let offset = Int(text), (-65_535...65_535).contains(offset) else {
            throw ClusterError(
                "--port-offset \(text) is not a number from -65535 to 65535",
                hint: "For example: --port-offset 1000"
            )
        }
        return offset
    }

    /// Where others are let in.
    private func address() throws(ClusterError) -> ListenAddress {
        guard let text = self.command.value("--listen") else { return .loopback }
        guard let address = ListenAddress(text) else {
            throw ClusterError(
                "--listen \(text) is not an IPv4 address",
                hint: "Use an address of this machine, or 0.0.0.0 for all of them."
            )
        }
        return address
    }

    /// Refuses what cannot be the name of a cluster and its directory.
    public static func check(clusterName name: String) throws(ClusterError) {
        let isName =
            !name.isEmpty && name.utf8.count <= TopologyLimits.clusterNameBytesMax
            && name.utf8.allSatisfy { byte in
                (0x61...0x7A).contains(byte) || (0x30...0x39).contains(byte) || byte == 0x2D
            }
        guard isName else {
            throw ClusterError(
                "\"\(name)\" is not a valid cluster name",
                hint: "Use lower-case letters, digits and hyphens, at most 40."
            )
        }
    }

    /// This binary, with which the nodes and the gateway are started.
    public static var program: String {
        linkTarget("/proc/self/exe") ?? Files.absolute(CommandLine.arguments[0])
    }
}

/// Starts `atoll up` again in a session of its own and waits until it serves.
public enum Detachment {
    static func run(
        _ options: SupervisorOptions,
        _ console: Console
    ) throws(ClusterError) -> Int32 {
        let directory = ClusterDirectory(cluster: options.cluster)
        do throws(FileError) {
            try Files.createDirectory(directory.path)
            try Files.write([], to: directory.supervisorLog)
        } catch {
            throw ClusterError(error)
        }
        let log = open(directory.supervisorLog, O_WRONLY | O_APPEND | O_CLOEXEC)
        defer { close(log) }
        let child = ChildProcess.Command(
            options.program,
            options.start.detachedWords,
            output: log,
            shared: options.lock.file
        )
        let state = try MainLoop.run { loop in await self.wait(for: child, directory, loop) }
        let text = (try? Files.read(directory.supervisorLog)) ?? []
        let output = String(decoding: text, as: UTF8.self)
        guard let state else {
            // On a full disk it could not even say why.
            if output.isEmpty, !Files.write([0x0A], to: log) {
                let path = directory.supervisorLog
                throw ClusterError(FileError("write", path))
            }
            throw self.failure(output, log: directory.supervisorLog)
        }
        console.print(output)
        console.print(
            console.style.dim(
                "  process \(state.pid) runs in the background; its log is "
                    + "\(directory.supervisorLog)\n"
            )
        )
        return ExitCode.done
    }

    /// The error of a start in the background, by what it printed: its own, if it named one.
    public static func failure(_ output: String, log: String) -> ClusterError {
        var text = output
        while text.last?.isWhitespace == true { text.removeLast() }
        let sign = "atoll: "
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard let start = lines.lastIndex(where: { $0.hasPrefix(sign) }) else {
            return ClusterError(
                "the cluster did not start" + (text.isEmpty ? "" : ": " + text),
                hint: "Its log: \(log)"
            )
        }
        // The hint is among these lines already.
        let error = lines[start...].joined(separator: "\n").dropFirst(sign.count)
        return ClusterError(String(error), hint: "")
    }

    /// The state of the started supervisor once it is ready, or nil when it ended before.
    @MainLoop private static func wait(
        for command: ChildProcess.Command,
        _ directory: ClusterDirectory,
        _ loop: EventLoop
    ) async -> ClusterState? {
        // Who interrupts a start wants no cluster, and would not learn that there is one: signals
        // are listened for before there is.
        var isWanted = true
        var child: ChildProcess?
        for number in Inheritance.stopSignals {
            _ = try? loop.onSignal(number) {
                isWanted = false
                try? child?.kill(SIGTERM)
            }
        }
        var hasEnded = false
        child = try? loop.spawn(command, onExit: { _, _ in hasEnded = true })
        guard let pid = child?.pid else { return nil }
        while !hasEnded {
            if isWanted, let state = ClusterState.read(from: directory), state.pid == pid,
                state.phase == .ready
            {
                return state
            }
            await loop.sleep(milliseconds: 20)
        }
        return nil
    }
}
