import CommandKit
import EventLoop
import Glibc

/// Another process of `atoll sim` or `atoll replay`, and the pipes to it.
///
/// It ends each of its reports with a record separator on a line of its own.
public struct SimProcess {
    private let loop: EventLoop
    private let child: ChildProcess
    private let exit: Exit
    /// Its standard input; nil when nothing is told to it.
    private let input: Int32?
    private let output: Int32
    private let errors: Int32
    /// What it wrote and what was not yet taken.
    private var buffer: [UInt8] = []
    /// So much of it has no end of a report.
    private var searched = 0
    /// What it complained of.
    private var complaints: [UInt8] = []
    /// It has not closed its output.
    public private(set) var isOpen = true

    /// How it ended, once it was waited for.
    private final class Exit {
        var status: (status: Int64, signal: Int32)?
    }

    /// More complaints of one process are not kept.
    private static let complaintsMax = 1 << 16

    /// Starts a command with these words; nil when the system has no room for it.
    public init?(_ words: [String], of command: String = "sim", isTold: Bool = false) {
        // A process that dies shall say why, and not look for the lines of its stack for seconds.
        setenv("SWIFT_BACKTRACE", "enable=no", 0)
        var pipes: [(reading: Int32, writing: Int32)] = []
        for _ in 0..<(isTold ? 3 : 2) {
            var ends: [Int32] = [0, 0]
            guard pipe(&ends) == 0 else {
                for pipe in pipes { close(pipe.reading); close(pipe.writing) }
                return nil
            }
            // Closed in the children: the end of a pipe shows when its last writer is gone.
            for file in ends { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
            pipes.append((ends[0], ends[1]))
        }
        // This very program, even when a build has replaced the file since.
        var process = ChildProcess.Command(
            "/proc/self/exe",
            [command] + words,
            output: pipes[0].writing
        )
        process.errors = pipes[1].writing
        process.input = isTold ? pipes[2].reading : STDIN_FILENO
        process.ownSession = false
        let exit = Exit()
        let loop = try? EventLoop()
        let child = try? loop?.spawn(process) { exit.status = ($0, $1) }
        // A loop ignores it, and then seeds would run on for a reader who has gone.
        if !isTold { Glibc.signal(SIGPIPE, SIG_DFL) }
        close(pipes[0].writing)
        close(pipes[1].writing)
        if isTold { close(pipes[2].reading) }
        guard let loop, let child else {
            for file in [pipes[0].reading, pipes[1].reading] { close(file) }
            if isTold { close(pipes[2].writing) }
            return nil
        }
        self.loop = loop
        self.child = child
        self.exit = exit
        self.output = pipes[0].reading
        self.errors = pipes[1].reading
        self.input = isTold ? pipes[2].writing : nil
    }

    private func closeAll() {
        for file in [self.output, self.errors, self.input ?? -1] where file >= 0 { close(file) }
    }

    // MARK: Talking

    /// Writes to its standard input; what a process that died is told is lost.
    func tell(_ bytes: [UInt8]) {
        if let input = self.input { Files.write(bytes, to: input) }
    }

    /// The next whole report.
    public mutating func takeRecord() -> String? {
        guard let end = self.buffer[self.searched...].firstIndex(of: 0x1E) else {
            self.searched = self.buffer.count
            return nil
        }
        self.searched = 0
        let record = String(decoding: self.buffer[..<end], as: UTF8.self)
        self.buffer.removeFirst(min(self.buffer.count, end + 2))
        return record
    }

    /// Waits until some process has written something, and takes it.
    public static func read(_ processes: inout [SimProcess], milliseconds: Int32 = -1) {
        var polled: [pollfd] = []
        for process in processes {
            let files = process.isOpen ? [process.output, process.errors] : [-1, -1]
            polled += files.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        }
        guard poll(&polled, UInt(polled.count), milliseconds) > 0 else { return }
        for index in processes.indices {
            if polled[2 * index + 1].revents != 0 { _ = processes[index].takeComplaints() }
            guard polled[2 * index].revents != 0 else { continue }
            let bytes = Self.bytes(from: processes[index].output)
            processes[index].buffer += bytes
            guard bytes.isEmpty else { continue }
            // It ended; what it said last may still be in the pipe.
            while processes[index].takeComplaints() {}
            processes[index].isOpen = false
        }
    }

    /// Whether there were any.
    private mutating func takeComplaints() -> Bool {
        let bytes = Self.bytes(from: self.errors)
        self.complaints += bytes.prefix(Self.complaintsMax - self.complaints.count)
        return !bytes.isEmpty
    }

    /// What a pipe holds, or what comes next; nothing once its writer is gone.
    private static func bytes(from file: Int32) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 1 << 16) { buffer, count in
            count = max(0, Glibc.read(file, buffer.baseAddress, buffer.count))
        }
    }

    // MARK: The end

    /// Ends the process if it has not ended.
    public func end() {
        guard self.exit.status == nil else { return }
        // One that is about to end by itself is let do so.
        if self.isOpen { try? self.child.kill(SIGTERM) }
        // Returns once nothing is left that could call back.
        while self.exit.status == nil { self.loop.run() }
        self.closeAll()
    }

    /// The signal that ended it, if one did.
    var signal: Int32? { self.exit.status.flatMap { $0.signal == 0 ? nil : $0.signal } }

    /// How it ended.
    public var ending: String {
        self.signal.map { "its process was killed by signal \($0)" }
            ?? "its process exited with status \(self.exit.status?.status ?? 0)"
    }

    /// The complaint that tells why.
    public var cause: String? {
        let lines = String(decoding: self.complaints, as: UTF8.self).split(separator: "\n")
        let cause =
            lines.first { $0.contains("Fatal error") || $0.contains("fatalError") }
            ?? lines.last { !$0.allSatisfy(\.isWhitespace) }
        return cause.map(String.init)
    }
}
