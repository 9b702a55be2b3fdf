import ClusterFiles
public import CommandKit
public import Emulators
public import EventLoop
import OperatingSystem
public import Topology

/// A cluster on free ports, which is removed when this process exits, even if it is killed.
@MainLoop public struct TemporaryCluster {
    public let cluster: TestClusterHandle
    /// The cluster's `ATOLL_DIR`.
    public let root: String
    private let topology: Topology
    private let emulator: ThirdPartyEmulator?
    private let pythonHooks: PythonHooks

    /// Starts a cluster in immediate mode that records no history.
    public init(yaml: String, name: String, like emulator: ThirdPartyEmulator?, on loop: EventLoop)
        async throws(ClusterError)
    {
        let root = try Self.createRootDirectory(name, on: loop)
        let (bytes, path) = (Array(yaml.utf8), "\(root)/\(name).yaml")
        guard let topology = try? Topology(yaml: bytes, path: path) else {
            preconditionFailure("a built-in topology is invalid")
        }
        do throws(FileError) {
            try Files.write(bytes, to: path)
        } catch {
            throw ClusterError(error)
        }
        try await self.init(
            topology,
            root: root,
            isImmediate: true,
            isRecorded: false,
            like: emulator,
            measuresOutages: false,
            on: loop
        )
    }

    public init(
        _ topology: Topology,
        root: String,
        isImmediate: Bool,
        isRecorded: Bool,
        like emulator: ThirdPartyEmulator?,
        extraPort: UInt16? = nil,
        keepsCredentials: Bool = false,
        measuresOutages: Bool = true,
        on loop: EventLoop
    )
        async throws(ClusterError)
    {
        var launch = ClusterLaunchOptions(
            topologyFile: topology.path,
            name: "tests",
            root: root,
            log: root + "/up.log",
            record: root + "/record",
            isRecorded: isRecorded,
            isImmediate: isImmediate,
            // Leave the default ports free, and stay below the kernel's ephemeral range.
            firstPortOffset: Int.random(in: 2..<44) * 500
        )
        launch.options = ["--instant"]
        if let emulator { launch.options += ["--like", emulator.rawValue] }
        if let extraPort { launch.options += ["--extra-port", "\(extraPort)"] }
        if keepsCredentials { launch.options.append("--keep-credentials") }
        if !measuresOutages { launch.options.append("--unmeasured") }
        (self.topology, self.root, self.emulator) = (topology, root, emulator)
        self.pythonHooks = try PythonHooks(installingIn: root)
        do throws(ClusterError) {
            self.cluster = try await TestClusterHandle.start(topology, options: launch, on: loop)
        } catch {
            try? Files.remove(root)
            throw error
        }
    }

    /// Whether a program can be started with ``clientEnvironment(keepsCredentials:)``.
    public nonisolated static func canRunProgram(
        _ program: String,
        emulating emulator: ThirdPartyEmulator?
    ) -> Bool {
        let searchPath = ClientEnvironment.current.searchPath
        return program == "atoll" || program == "java" && emulator == .dynamoDBLocal
            || Files.isProgram(program, searchPath: searchPath, directory: ".")
    }

    /// The environment in which AWS SDKs and `atoll` use this cluster.
    public func clientEnvironment(keepsCredentials: Bool) -> ClientEnvironment {
        ExecEnvironment(
            topology: self.topology,
            state: self.cluster.state,
            keepsCredentials: keepsCredentials
        ).makeEnvironment(root: self.root).removingVariable("ATOLL_EXEC").removingVariable(
            "ATOLL_LIKE"
        )
        .settingVariables(self.emulator.map { ["ATOLL_LIKE": $0.rawValue] } ?? [:])
    }

    /// Adds the variables that load Python's hooks, if the command needs them.
    public func addingPythonHooks(to environment: ClientEnvironment, for command: [String])
        -> ClientEnvironment
    {
        if self.emulator == .moto {
            return self.pythonHooks.addMotoVariables(to: environment, for: command)
        }
        let isConfined = environment[ClientEnvironment.confinedVariable] != nil
        return isConfined ? self.pythonHooks.addSearchPath(to: environment) : environment
    }

    /// Whether the cluster replaces moto and no Python process has loaded the hooks.
    public var hasUnusedPythonHooks: Bool { self.emulator == .moto && !self.pythonHooks.wasLoaded }

    /// The ports at which the cluster serves DynamoDB.
    public var ports: [UInt16] {
        let state = self.cluster.state
        let global = UInt16(clamping: Int(self.topology.globalPort) + state.portOffset)
        return [state.gatewayPort, global] + state.regions.map(\.port) + state.nodes.map(\.port)
    }

    /// Puts `java` on the command's `PATH` if the cluster replaces DynamoDB Local.
    public func installJavaShim(ports: [UInt16]) throws(ClusterError) {
        guard self.emulator == .dynamoDBLocal else { return }
        try JavaCommandShim.install(in: self.root + "/bin", clusterPorts: ports)
    }

    /// Returns the list of requests that only `--like` has accepted, as text; empty if none.
    public func stop() async -> String {
        await self.cluster.stop()
        defer { try? Files.remove(self.root) }
        return ClusterDirectory(path: self.cluster.state.directory).toleratedSummary
    }

    /// Creates a directory that has `atoll` in its folder `bin`.
    public static func createRootDirectory(_ name: String, on loop: EventLoop) throws(ClusterError)
        -> String
    {
        let root = try Files.createTemporaryDirectory(name)
        self.removeAfterExit(root, on: loop)
        guard mkdir(root + "/bin", 0o755) == 0,
            symlink(AtollBinary.ownPath, root + "/bin/atoll") == 0
        else { throw ClusterError(FileError("write", root + "/bin")) }
        return root
    }

    /// Starts a watchdog that deletes the directory when this process exits.
    ///
    /// If the directory still exists then, this process was killed, and the command's descendants
    /// get SIGTERM. They share the caller's process group, so their environment identifies them.
    private static func removeAfterExit(_ directory: String, on loop: EventLoop) {
        let search = ProcessSupervision.shellSearch(forEnvironment: #""ATOLL_DIR=$0""#)
        // Nodes that are still stopping can create files, so one attempt may not be enough.
        // A process in the middle of execve shows no environment, so the search repeats too.
        let script = """
            [ -e "$0" ] || exit
            signaled=
            terminate() {
              for pid in $(\(search)); do
                case "$signaled " in *" $pid "*) continue ;; esac
                kill -TERM "$pid"
                signaled="$signaled $pid"
              done
            }
            terminate
            for attempt in 1 2 3 4 5 6 7 8 9 10; do
              [ -e "$0" ] || break
              rm -rf "$0"
              sleep 1
              terminate
            done
            """
        _ = loop.startWatchdog(script, argument: directory)
    }
}
