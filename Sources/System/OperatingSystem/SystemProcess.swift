import CLinux

/// Reads what the kernel reports about a process.
///
/// Every property reads the current state. It is nil or empty if the process has exited, or if this
/// user may not inspect it.
public struct SystemProcess: Sendable {
    public let pid: Int32
    private let folder: String

    public init(_ pid: Int32) { self.init(pid, folder: "/proc/\(pid)") }

    private init(_ pid: Int32, folder: String) { (self.pid, self.folder) = (pid, folder) }

    public static var current: Self { Self(getpid(), folder: "/proc/self") }

    public static var all: [Self] { self.numericEntries(in: "/proc").map { Self($0) } }

    // MARK: Identity

    /// The command line, starting with the program.
    public var arguments: [String] { KernelText.strings(in: self.read("cmdline")) }

    /// The `NAME=value` lines with which the process started.
    public var environment: [String] { KernelText.strings(in: self.read("environ")) }

    /// The program's short name, which a process keeps even without a command line.
    public var name: String? {
        self.read("comm").split(separator: 0x0A).first.map { String(decoding: $0, as: UTF8.self) }
    }

    public var executablePath: String? { linkTarget(self.folder + "/exe") }

    public var workingDirectory: String? { linkTarget(self.folder + "/cwd") }

    /// A value that is equal for processes that share their ports.
    public var networkNamespace: String? { linkTarget(self.folder + "/ns/net") }

    public var owner: UInt32? {
        var status = stat()
        return stat(self.folder, &status) == 0 ? status.st_uid : nil
    }

    /// Returns the nonempty arguments in the first `bytesMax` bytes of the command line.
    public func leadingArguments(bytesMax: Int) -> [String] {
        KernelText.strings(in: Array(self.read("cmdline").prefix(bytesMax))).filter { !$0.isEmpty }
    }

    // MARK: State

    public var status: ProcessStatus? { ProcessStatus(parsing: self.read("stat")) }

    /// This process, and all processes below it.
    public var withDescendants: [Self] {
        var (found, pending) = ([Self](), [self])
        while let process = pending.popLast() {
            found.append(process)
            pending += process.children.map { Self($0) }
        }
        return found
    }

    /// The proportional set size (PSS), which divides each shared page among its processes.
    ///
    /// Unlike resident sizes, these add up. The kernel walks the page tables to compute one, so it
    /// is too slow for frequent polls.
    public var proportionalBytes: UInt64? {
        let kilobytes = KernelText.words(in: self.read("smaps_rollup"), after: "Pss:").first
        return kilobytes.flatMap { UInt64($0) }.map { $0 * 1_024 }
    }

    /// An opaque value that changes when the process uses a processor.
    public var processorUse: [UInt8] {
        self.read("schedstat") + (self.status.map { Array(String($0.cpuTicks).utf8) } ?? [])
    }

    /// The nanoseconds for which the main thread has been ready to run without a processor.
    public var processorWait: UInt64? {
        KernelText.words(in: self.read("schedstat")).dropFirst().first.flatMap { UInt64($0) }
    }

    /// The nanoseconds for which the first thread has had a processor.
    public var firstThreadTime: UInt64? {
        KernelText.words(in: self.read("schedstat")).first.flatMap { UInt64($0) }
    }

    /// Whether any thread is running or waiting for a disk.
    public var hasActiveThread: Bool {
        self.threads.contains {
            let state = ProcessStatus(parsing: self.read("task/\($0)/stat"))?.state
            return state == .running || state == .uninterruptible
        }
    }

    public func catches(signal: Int32) -> Bool {
        let digits = KernelText.words(in: self.read("status"), after: "SigCgt:").first ?? ""
        return (UInt64(digits, radix: 16) ?? 0) >> (signal - 1) & 1 != 0
    }

    // MARK: Threads and children

    public var threads: [Int32] { Self.numericEntries(in: self.folder + "/task") }

    /// The processes that any thread has started; empty if ``childListProblem`` is not nil.
    public var children: [Int32] {
        self.threads.flatMap { KernelText.words(in: self.read("task/\($0)/children")) }
            .compactMap { Int32($0) }
    }

    /// Stops all processes below this one, and returns their IDs with parents before children.
    ///
    /// A process can fork or be adopted while the tree is read, so the search repeats until it
    /// finds no new one. `willStop` gets each ID just before its SIGSTOP.
    public func stopDescendants(willStop: (Int32) -> Void = { _ in }) -> [Int32] {
        var (stopped, seen) = ([Int32](), Set<Int32>())
        var count = -1
        while stopped.count > count {
            count = stopped.count
            var pending = self.children
            while let pid = pending.popLast() {
                if seen.insert(pid).inserted {
                    willStop(pid)
                    kill(pid, SIGSTOP)
                    stopped.append(pid)
                }
                pending += Self(pid).children
            }
        }
        return stopped
    }

    /// The reason why this system cannot list children, and what it lacks.
    public static var childListProblem: (cause: String, requirement: String)? {
        guard access("/proc/self/task/\(getpid())/children", F_OK) != 0 else { return nil }
        return (
            "this kernel does not list a process's children in /proc",
            "a kernel with CONFIG_PROC_CHILDREN"
        )
    }

    // MARK: Descriptors

    public var pathsOpenForWriting: [String] {
        self.descriptors.map(self.link).compactMap { link in
            var status = stat()
            let isWritable = lstat(link, &status) == 0 && status.st_mode & S_IWUSR != 0
            return isWritable ? linkTarget(link) : nil
        }
    }

    /// Returns a value that is equal for both ends of a pipe; nil if the descriptor is no pipe.
    public func pipeID(of descriptor: Int32) -> String? {
        linkTarget(self.link(to: descriptor)).flatMap { $0.hasPrefix("pipe:") ? $0 : nil }
    }

    public func isTCPSocket(_ descriptor: Int32) -> Bool {
        atoll_is_tcp_socket(self.link(to: descriptor))
    }

    var descriptors: [Int32] { Self.numericEntries(in: self.folder + "/fd") }

    func link(to descriptor: Int32) -> String { "\(self.folder)/fd/\(descriptor)" }

    func read(_ file: String) -> [UInt8] { readFileBytes("\(self.folder)/\(file)") ?? [] }

    private static func numericEntries(in folder: String) -> [Int32] {
        directoryEntries(folder).compactMap { Int32($0) }.sorted()
    }
}
