import OperatingSystem
import Testing

/// Compares the module's results with the results of POSIX calls.
@Suite("System calls") struct SystemCallTests {
    @Test func describesThisProcess() {
        let process = SystemProcess(getpid())
        #expect(process.status?.parent == getppid())
        #expect(process.status?.session == getsid(0))
        #expect(process.arguments == CommandLine.arguments)
        #expect(process.threads.contains(getpid()))
        #expect(process.executablePath != nil)
        #expect(process.executablePath == CurrentProcess.executablePath)
    }

    @Test func aMissingProcessHasNoState() {
        let process = SystemProcess(.max)
        #expect(process.status == nil)
        #expect(process.owner == nil)
        #expect(process.children.isEmpty)
        #expect(!process.catches(signal: SIGTERM))
    }

    @Test func distinguishesDescriptors() throws {
        var ends: [Int32] = [-1, -1]
        try #require(pipe(&ends) == 0)
        let (tcp, local) = (openSocket(AF_INET, blocking: false), openSocket(AF_UNIX))
        defer { for descriptor in ends + [tcp, local] { close(descriptor) } }
        let process = SystemProcess.current
        let id = try #require(process.pipeID(of: ends[0]))
        #expect([ends[1], tcp].map(process.pipeID) == [id, nil])
        #expect([tcp, local].map(process.isTCPSocket) == [true, false])
        #expect([tcp, local].map { fcntl($0, F_GETFL) & O_NONBLOCK } == [O_NONBLOCK, 0])
        #expect(fcntl(local, F_GETFD) == FD_CLOEXEC)
    }

    @Test func allocatesAndSyncsAFile() throws {
        let file = try #require(tmpfile())
        defer { fclose(file) }
        #expect(allocateFileSpace(fileno(file), bytes: 5_000) == 0)
        #expect(syncFileData(fileno(file)) == 0)
        #expect(readFileBytes(CurrentProcess.pathToReopen(fileno(file)))?.count == 5_000)
    }

    @Test func failuresSetErrno() {
        let results = [syncFileData(-1), errno, openReadabilityProxy(for: -1), errno]
        #expect(results == [-1, EBADF, -1, EBADF])
    }

    @Test func reservesANameOnce() throws {
        let name = "atoll-test-\(getpid())"
        let descriptor = try #require(reserveName(name))
        defer { close(descriptor) }
        #expect(reserveName(name) == nil)
    }

    /// Journal watermarks store a hash of the whole file.
    @Test func theBootIDLacksOnlyTheNewline() {
        let bytes = readFileBytes("/proc/sys/kernel/random/boot_id")
        #expect(bytes == Array("\(HostSystem.bootID)\n".utf8))
    }
}
