import ClusterFiles
import CommandKit
import Emulators
import EventLoop
import LabKit
import OperatingSystem
import Topology

/// `atoll exec`: runs a command against a temporary cluster and returns the command's exit status.
///
/// The command shares this process's terminal and standard streams. The cluster and its directory
/// are removed when this process exits, even if it is killed.
@MainLoop final class ExecCommand {
    nonisolated static let specification = """
        exec: run a command against a temporary cluster and return its exit status
        [TOPOLOGY]: a file or a built-in name (default three-regions; with --like, local)
        -- COMMAND …: the command; AWS SDKs and atoll find the cluster through its environment
        --like EMULATOR: run a suite that was written for moto or dynamodb-local
        --port PORT: also serve localhost:PORT (default with --like dynamodb-local: 8000)
        --no-immediate: do not turn on immediate mode: tables need waiters, reads can be stale
        --keep-credentials: let the command use your AWS credentials and reach AWS
        \(LanguageAdapter.option)
        $ atoll exec -- npm test # three regions
        $ atoll exec local -- go test ./... # one node that serves every region name
        $ atoll exec --like dynamodb-local -- npm test # a suite that expects port 8000
        """

    /// The exit status that shells use for a missing command.
    private nonisolated static let notFound: Int32 = 127

    private let command: ParsedCommand
    private let console: Console
    private let loop: EventLoop
    private var child: ChildProcess?

    private init(_ command: ParsedCommand, _ console: Console, on loop: EventLoop) {
        self.command = command
        self.console = console
        self.loop = loop
    }

    nonisolated static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        guard let program = command.program.first else {
            throw UsageError(
                "\"atoll exec\" needs a command after --",
                hint: "For example: atoll exec -- npm test"
            )
        }
        let emulator = try command.parseEmulator()
        let port = try command.parsePort("--port") ?? emulator?.fixedPort
        guard TemporaryCluster.canRunProgram(program, emulating: emulator) else {
            console.printError(
                "there is no program \(program)",
                hint: "Name a program on the PATH, or an executable file: -- ./test.sh"
            )
            return self.notFound
        }
        let adapter = try LanguageAdapter.select(
            named: command.optionValue("--adapter"),
            for: command.program
        )
        let defaultName = emulator == nil ? StartCommand.defaultTopology : "local"
        let source = try TopologySource.resolve(
            nameOrPath: command.positional(at: 0) ?? defaultName
        )
        if emulator != nil { try source.topology.checkAllowsEmulation() }
        guard !source.topology.hasHosts else {
            throw ClusterError(
                "\(source.topology.path) lists hosts, but \"atoll exec\" runs all nodes here",
                hint: "Choose a topology without 'hosts'."
            )
        }
        return try MainLoop.run { loop throws(ClusterError) in
            try await ExecCommand(command, console, on: loop).run(
                on: source.topology,
                like: emulator,
                port: port,
                adapter: adapter
            )
        }
    }

    private func run(
        on topology: Topology,
        like emulator: ThirdPartyEmulator?,
        port: UInt16?,
        adapter: LanguageAdapter?
    )
        async throws(ClusterError) -> Int32
    {
        for number in InheritedProcessState.stopSignals {
            _ = try? self.loop.onSignal(number) { self.handle(signal: number) }
        }
        let temporary = try await self.startCluster(topology, emulating: emulator, port: port)
        let cluster = temporary.cluster
        try temporary.installJavaShim(ports: [cluster.state.gatewayPort, port].compactMap { $0 })
        let keepsCredentials = self.command.hasOption("--keep-credentials")
        var variables = temporary.clientEnvironment(keepsCredentials: keepsCredentials)
        if self.allowsPythonHooks {
            variables = temporary.addingPythonHooks(to: variables, for: self.command.program)
        }
        let before = await cluster.requestCount()
        // With real credentials, a request to AWS may be intended.
        let redirects = !keepsCredentials || self.command.hasOption("--adapter")
        let installed = try (redirects ? adapter : nil).map { kind throws(ClusterError) in
            try InstalledLanguageAdapter(kind, in: temporary.root)
        }
        let added =
            installed?.environmentVariables(ownPorts: temporary.ports + [port].compactMap { $0 })
            ?? [:]
        let isLimited = installed != nil && !self.command.hasOption("--adapter")
        let limit = isLimited ? InstalledLanguageAdapter.emulatorPortsOnly : [:]
        let status = await self.runProgram(
            (installed?.launcher ?? []) + self.command.program,
            with: variables.settingVariables(["ATOLL_EXEC": "1"]).settingVariables(added)
                .settingVariables(limit)
        )
        for notice in installed?.notices ?? [] { self.console.printError("warning: " + notice) }
        // A status above 128 means that a signal interrupted the command.
        if status <= 128 {
            let isUnused = await cluster.hasNoRequests(since: before)
            if isUnused || status != 0, let region = await cluster.lastUnknownRegion() {
                self.console.warnOfUnknownRegion(region)
            } else if isUnused {
                self.console.warnOfNoRequests()
            } else if let emulator, status != 0 {
                self.console.warnOfEmulatorDifferences(from: emulator)
                if emulator == .moto { self.explainMotoFailure(on: temporary, with: variables) }
            }
        }
        Files.write(Array(await temporary.stop().utf8), to: STDERR_FILENO)
        return status
    }

    private var allowsPythonHooks: Bool { self.command.optionValue("--adapter") != "none" }

    private func explainMotoFailure(on cluster: TemporaryCluster, with variables: ClientEnvironment)
    {
        if self.allowsPythonHooks, cluster.hasUnusedPythonHooks {
            self.console.warnOfUnusedPythonHooks()
        }
        // A single supplied variable only repeats the user's other one.
        let supplied = variables.suppliedRegionSettings
        if supplied.count > 1 { self.console.warnOfSuppliedRegion(supplied[0]) }
    }

    private func startCluster(
        _ topology: Topology,
        emulating emulator: ThirdPartyEmulator?,
        port: UInt16?
    )
        async throws(ClusterError) -> TemporaryCluster
    {
        try await self.checkPortIsFree(port)
        do throws(ClusterError) {
            return try await TemporaryCluster(
                topology,
                root: try TemporaryCluster.createRootDirectory("exec", on: self.loop),
                isImmediate: !self.command.hasOption("--no-immediate"),
                // A recording would keep further regions from starting.
                isRecorded: emulator != .moto,
                like: emulator,
                extraPort: port,
                keepsCredentials: self.command.hasOption("--keep-credentials"),
                on: self.loop
            )
        } catch {
            // Another program may have taken the port during the start.
            try await self.checkPortIsFree(port)
            throw error
        }
    }

    private func checkPortIsFree(_ port: UInt16?) async throws(ClusterError) {
        guard let port,
            let taken = await PortConflictChecker(on: self.loop).findConflicts([(port, "--port")])
                .first
        else { return }
        throw ClusterError(taken.text, hint: "Free the port, or choose another with --port.")
    }

    /// Returns the exit status as a shell would report it.
    private func runProgram(_ arguments: [String], with variables: ClientEnvironment) async -> Int32
    {
        var program = ChildProcess.Command(arguments[0], Array(arguments.dropFirst()))
        program.environment = variables.lines
        program.input = STDIN_FILENO
        program.ownSession = false
        program.terminateWithParent(signal: "TERM")
        return await withCheckedContinuation { continuation in
            do throws(LoopError) {
                self.child = try self.loop.spawn(program) { status, signal in
                    continuation.resume(returning: signal == 0 ? Int32(status) : 128 + signal)
                }
            } catch {
                self.console.printError(error.description)
                continuation.resume(returning: Self.notFound)
            }
        }
    }

    private func handle(signal number: Int32) {
        guard let child = self.child else { exit(128 + number) }
        // A terminal delivers Ctrl-C to the command too.
        if number == SIGINT, Self.isInForeground { return }
        try? child.kill(number)
    }

    /// Whether this process is in the foreground process group of a terminal.
    private static var isInForeground: Bool {
        let terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard terminal >= 0 else { return false }
        defer { close(terminal) }
        return tcgetpgrp(terminal) == getpgrp()
    }
}
