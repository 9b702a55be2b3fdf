import ClusterCommands
import ClusterFiles
import CommandKit
import EventLoop
import Glibc
import JSON
import TestSupport
import Testing

@Suite("One start at a time in a cluster's directory") struct DirectoryLockTests {
    private static func place(_ name: String) -> String { "/tmp/atoll-\(name)-\(getpid())" }

    /// Waits until a released lock is free.
    ///
    /// A child process of another test shares the lock between its fork and its exec.
    private static func waitUntilFree(_ directory: ClusterDirectory) {
        let file = open(directory.path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        while flock(file, LOCK_SH) != 0, errno == EINTR {}
        flock(file, LOCK_UN)
        close(file)
    }

    @Test("a concurrent second start is rejected and leaves no files")
    func exclusive() throws {
        let place = Self.place("lock")
        defer { try? Files.remove(place) }
        let directory = ClusterDirectory(path: place + "/c")
        let lock = try DirectoryLock.acquire(directory) { "" }
        #expect(directory.isStarting)
        let error = try #require(throws: ClusterError.self) {
            try DirectoryLock.acquire(directory) { "atoll up mine.yaml --cluster c-2" }
        }
        #expect(error.message.contains("is already starting"), "\(error)")
        #expect(error.hint.hasSuffix("second cluster: atoll up mine.yaml --cluster c-2"))
        lock.release()
        #expect(!directory.isStarting && !Files.exists(place))
        try DirectoryLock.acquire(directory) { "" }.release()
    }

    @Test("a state file counts only while the lock that it names is held")
    func identity() throws {
        let place = Self.place("identity")
        defer { try? Files.remove(place) }
        let directory = ClusterDirectory(path: place + "/c")
        let first = try DirectoryLock.acquire(directory) { "" }
        var state = ClusterState("c", in: directory, .ready, pid: getpid())
        state.owner = SupervisorIdentity(holding: first)
        // An emulator reports another start time, and a container mounts the volume elsewhere.
        var foreign = state
        (foreign.pidStartTime, foreign.directory) = (1, "/elsewhere/c")
        try Files.write(foreign.text, to: directory.stateFile)
        #expect(ClusterState.read(from: directory)?.localPID == getpid())
        try Files.write(state.text, to: directory.stateFile)
        first.release()
        Self.waitUntilFree(directory)
        let second = try DirectoryLock.acquire(directory) { "" }
        defer { second.release() }
        #expect(state.localPID == nil && directory.isStarting && !second.continuesRun)
    }

    @Test("a detached supervisor holds the directory lock until it exits")
    func shared() throws {
        let place = Self.place("shared-lock")
        defer { try? Files.remove(place) }
        let directory = ClusterDirectory(path: place + "/c")
        let lock = try DirectoryLock.acquire(directory) { "" }
        try Files.write([1], to: directory.supervisorLog)
        let loop = try EventLoop()
        // Reads until its standard input ends.
        let command = ChildProcess.Command("/bin/cat", [], shared: lock.file)
        let child = try loop.spawn(command) { _, _ in }
        lock.release()
        #expect(directory.isStarting)
        child.closeInput()
        loop.run()
        #expect(!directory.isStarting)
    }
}

@Suite("A supervisor that is stopped") struct StandstillTests {
    @Test("a suspended supervisor gives an error with the command that resumes it")
    func stopped() throws {
        let loop = try EventLoop()
        let child = try loop.spawn(ChildProcess.Command("/bin/cat", [])) { _, _ in }
        let json: JSONValue = [
            "name": "c", "phase": "ready", "pid": .integer(child.pid), "controlPort": 1,
            "gatewayPort": 2, "regions": [], "nodes": [],
        ]
        let state = try #require(ClusterState(json: json))
        #expect(state.suspendedError == nil)
        try child.kill(SIGSTOP)
        #expect(loop.run { ProcessTable.isStopped(child.pid) })
        #expect(state.suspendedError?.hint == "Resume it: kill -CONT \(child.pid)")
        try child.kill(SIGKILL)
        loop.run()
        #expect(state.suspendedError == nil)
    }
}

@Suite("Ports that are not free", .serialized) struct PortCheckTests {
    @Test("a port conflict is reported unless the port's owner is exiting")
    func ports() throws {
        let (found, queries) = try MainLoop.run { loop -> ([[PortConflictChecker.Conflict]], Int) in
            var queries = 0
            guard let listener = try? loop.listen(port: 0, onAccept: { $0.abort() }) else {
                return ([], 0)
            }
            let ports = [(port: listener.port, purpose: "the gateway")]
            let stays = await PortConflictChecker(on: loop) { port in
                queries += 1
                return PortConflictChecker.isPortOwnerOrphaned(port)
            }.findConflicts(ports)
            loop.startTimer(afterNanoseconds: 200_000_000) { listener.close() }
            let goes = await PortConflictChecker(on: loop, isHolderExiting: { _ in true })
                .findConflicts(ports)
            return ([stays, goes], queries)
        }
        try #require(found.count == 2)
        // Asked again is waited for.
        #expect(queries <= 1)
        #expect(found[0].first?.text.contains("the gateway: port ") == true)
        #expect(found[0].first?.text.contains("is in use by process \(getpid())") == true)
        #expect(found[1].isEmpty)
    }

    @Test("a port whose owner cannot be found counts as orphaned")
    func gone() { #expect(PortConflictChecker.isPortOwnerOrphaned(1)) }
}

@Suite("Why a process ended") struct LastLineTests {
    @Test("the last log line excludes hints and the output of earlier processes")
    func lastLine() throws {
        let path = "/tmp/atoll-last-line-\(getpid())"
        defer { try? Files.remove(path) }
        #expect(Files.lastLine(path) == nil)
        try Files.write(Array("old\nno space left\n  Try: atoll up\n".utf8), to: path)
        #expect(Files.lastLine(path) == "no space left")
        #expect(Files.lastLine(path, after: 4) == "no space left")
        #expect(Files.lastLine(path, after: Files.size(path)) == nil)
    }
}

@Suite("A command that starts the same again") struct StartCommandTests {
    private func start(_ words: String...) throws -> StartCommand {
        let parser = ArgumentParser(commands: CommandCatalog.all)
        guard case .run(let command) = try parser.parse(["up"] + words) else {
            throw UsageError("help instead of a command", hint: "")
        }
        return StartCommand(command)
    }

    @Test("a suggested start command keeps the original topology and options")
    func line() throws {
        let start = try self.start("./my own.yaml", "--detach", "--fresh", "--port-offset", "500")
        #expect(
            start.commandLine(adding: [("--port-offset", "1500")])
                == "atoll up './my own.yaml' --detach --fresh --port-offset 1500"
        )
        #expect(
            start.commandLine(
                without: StartCommand.dataResetOptions,
                adding: [("--fresh-region", "us-east-1")]
            )
                == "atoll up './my own.yaml' --detach --port-offset 500 --fresh-region us-east-1"
        )
        #expect(try self.start().freshStartLine == "atoll up --fresh")
    }

    @Test("a suggested start command omits --record if the recording exists")
    func recording() throws {
        let path = "/tmp/atoll-record-\(getpid())"
        defer { try? Files.remove(path) }
        let start = try self.start("--record", path)
        #expect(start.commandLine() == "atoll up --record \(path)")
        try Files.createDirectory(path)
        try Files.write([1], to: HistoryRecordingFiles(path).clients)
        #expect(start.commandLine() == "atoll up")
    }

    @Test("a detached start passes its options on and reports the original command")
    func detached() throws {
        let words = try self.start("--detach", "--die-with-parent", "--cluster=c").detachedArguments
        #expect(words == ["up", "--cluster", "c", "--detached"])
        let start = try self.start("--cluster", "c", "--detached")
        #expect(start.isDetached && start.commandLine() == "atoll up --cluster c --detach")
    }

    @Test("a start in the background that failed is one error")
    func failure() {
        let printed = "a-1 ended\natoll: port 80 is in use\n       and 3 more\n  Stop that.\n\n"
        let error = ClusterError.failedStart(printed, log: "/log")
        #expect(error.message == "port 80 is in use\n       and 3 more\n  Stop that.")
        #expect(error.hint.isEmpty)
        let silent = ClusterError.failedStart("\n", log: "/log")
        #expect(silent == ClusterError("the cluster did not start", hint: "Its log: /log"))
    }
}
