import EventLoop
import Glibc
import Topology

/// Where a cluster keeps its files: `.atoll/<cluster>/` in the working directory, or in
/// `$ATOLL_DIR/<cluster>/`.
///
/// ```
/// cluster.json        who runs where; what commands look for
/// charter             who is in the cluster, who joins and leaves, and under which numbers
/// starts              how often each node's data were started and stopped
/// topology.yaml       a copy of the file that was started or applied last
/// conflicts           the numbers of conflicts
/// clocks              whose clock was off, and when
/// supervisor.log      what a detached supervisor printed
/// gateway.log
/// keys.json, audit.jsonl, tls/, cluster.key, storage.keys   what `security` asks for
/// functions/          commands that triggers call by name, and what they printed
/// services/           alarms, scaling policies, templates of experiments, what backups there are
/// dax/                configurations and logs of DAX nodes
/// vault/              backups and archives, by region
/// buckets/            exports, and what is to be imported
/// jobs/               orders and output of the jobs that run
/// origin, snapshot.yaml, staging/, loading/, former/   see ``Replacement``
/// programs/           copies of the binaries that `atoll cluster upgrade` met
/// nodes/<name>/data/  nodes/<name>/node.log
/// ```
public struct ClusterDirectory: Equatable, Sendable {
    public var path: String

    public init(path: String) { self.path = path }

    public init(cluster: String) { self.path = Self.root + "/" + cluster }

    /// The directory that holds all clusters of this place.
    public static var root: String {
        guard let variable = getenv("ATOLL_DIR"), variable.pointee != 0 else {
            return Files.currentDirectory + "/.atoll"
        }
        return Files.absolute(String(cString: variable))
    }

    public var stateFile: String { self.path + "/cluster.json" }
    public var charterFile: String { self.path + "/charter" }
    public var starts: String { self.path + "/starts" }
    public var topologyFile: String { self.path + "/topology.yaml" }
    /// Who may ask, by which keys and under which policies.
    public var keysFile: String { self.path + "/keys.json" }
    public var auditFile: String { self.path + "/audit.jsonl" }
    /// By which nodes know each other; each start makes another.
    public var clusterKey: String { self.path + "/cluster.key" }
    /// What the data are encrypted with, and were.
    public var storageKeys: String { self.path + "/storage.keys" }
    /// The endpoints' certificate with its key, and `ca.pem` for clients.
    public var certificates: String { self.path + "/tls" }
    public var conflictNumbers: String { self.path + "/conflicts" }
    public var wrongClocks: String { self.path + "/clocks" }
    public var supervisorLog: String { self.path + "/supervisor.log" }
    public var gatewayLog: String { self.path + "/gateway.log" }

    public var functions: String { self.path + "/functions" }

    public var services: String { self.path + "/services" }
    public var dax: String { self.path + "/dax" }
    public var vault: String { self.path + "/vault" }
    public var buckets: String { self.path + "/buckets" }
    public var jobs: String { self.path + "/jobs" }
    public var programs: String { self.path + "/programs" }
    public var nodesDirectory: String { self.path + "/nodes" }
    public func nodeDirectory(_ node: String) -> String { self.nodesDirectory + "/" + node }
    public func dataDirectory(_ node: String) -> String { self.nodeDirectory(node) + "/data" }
    public func holdsData(of node: String) -> Bool {
        !Files.names(in: self.dataDirectory(node)).isEmpty
    }
    public func nodeLog(_ node: String) -> String { self.nodeDirectory(node) + "/node.log" }

    /// Refuses data that this user may not read: they would pass for lost, or for none.
    func checkAccess() throws(ClusterError) {
        var paths = [self.charterFile, self.nodesDirectory]
        for node in Files.names(in: self.nodesDirectory) {
            let data = self.dataDirectory(node)
            paths += [self.nodeDirectory(node), data]
            paths += Files.names(in: data).map { data + "/" + $0 }
        }
        for path in paths {
            let mode = Files.isDirectory(path) ? R_OK | W_OK | X_OK : R_OK
            guard access(path, mode) != 0, errno == EACCES else { continue }
            throw ClusterError(
                FileError(operation: "use", path: path, code: EACCES).description,
                hint: "Start it as the user who made it; or let this one have all of it: "
                    + "sudo chown -R \"$USER\" \(StartCommand.quoted(self.path))"
            )
        }
    }

    /// Deletes a folder of this directory in one step: an interruption leaves no half of it.
    public func discard(_ folder: String) throws(FileError) {
        let discarded = self.path + "/discarded"
        try Files.remove(discarded)
        // What is not there, or on another file system, cannot be moved.
        try? Files.move(folder, to: discarded)
        try Files.remove(folder)
        try Files.remove(discarded)
    }

    /// Deletes every node's data.
    func discardData() throws(FileError) {
        // Without it the nodes' own data still tell what they are.
        try Files.remove(self.charterFile)
        try Files.remove(self.conflictNumbers)
        try Files.remove(self.wrongClocks)
        // Triggers go with their tables, and what these called by name.
        try Files.remove(self.functions)
        try Files.remove(self.services)
        try Files.remove(self.dax)
        // Buckets stay: they hold what people have put there, or want to keep.
        try Files.remove(self.jobs)
        try self.discard(self.vault)
        try self.discard(self.nodesDirectory)
    }
}

/// What `cluster.json` records: enough for a command to find the supervisor and for the next start
/// to know which nodes have a past.
public struct ClusterState: Equatable, Sendable {
    /// How far the supervisor is.
    public enum Phase: String, Sendable {
        case starting, ready, stopped, failed
        /// Never written: this is a copy, made of a cluster that had not been stopped.
        case copied
    }

    public struct Node: Equatable, Sendable {
        public var name: String
        public var region: String
        public var zone: String
        public var port: UInt16
        public var pid: Int32?
    }

    public struct Region: Equatable, Sendable {
        public var name: String
        public var port: UInt16
    }

    /// A DAX cluster.
    public struct Cache: Equatable, Sendable {
        public var name: String
        public var region: String
        /// Where any of its nodes answers.
        public var port: UInt16
        public var nodes: [Node]
    }

    public var name: String
    /// The cluster's directory, without links.
    public var directory: String
    public var phase: Phase
    /// The supervisor's process.
    public var pid: Int32
    /// What that process was started at, so that another process with a reused id is not taken for
    /// it.
    public var pidStartTime: UInt64
    /// The machine's start that the process belongs to; empty where the system does not tell.
    public var boot = ProcessTable.boot
    public var controlPort: UInt16
    public var gatewayPort: UInt16
    public var gatewayPid: Int32?
    public var portOffset: Int
    /// What the operator named.
    public var topology: String
    public var regions: [Region]
    public var nodes: [Node]
    /// Why the start failed, when it did.
    public var failure: String?
    /// Why the history that was recorded has no final states, when it has none.
    public var historyGap: String?
    /// Of its directory, which keeps it when it is moved; a copy has another.
    public var inode: String?
    public var dax: [Cache] = []
    /// Of the global endpoint's proxy and name server, if there is one.
    public var globalPort: UInt16?
    public var dnsPort: UInt16?
    /// The words of its `atoll up` without which it would go on as another cluster.
    public var options: [String] = []
}

/// A cluster that a command cannot use, with what to do about it.
public struct ClusterError: Error, Equatable, Sendable {
    public var message: String
    public var hint: String

    public init(_ message: String, hint: String) {
        self.message = message
        self.hint = hint
    }

    /// A plan that is not carried out: every reason, each with its way out.
    init(_ headline: String, _ refusals: [TopologyPlan.Refusal], file: String) {
        let lines = refusals.map { "\n  \($0.reason)\n    \($0.wayOut(file: file))" }
        self.init(headline + lines.joined(), hint: "")
    }

    /// The system has no room for another loop.
    init(_ error: LoopError) { self.init(error.description, hint: "See ulimit -a.") }

    /// The cluster's directory cannot be written.
    init(_ error: FileError) {
        self.init(error.description, hint: Self.hint(for: error.code))
    }

    /// What to do about a system call that failed while a cluster was set up.
    static func hint(for code: Int32) -> String {
        let elsewhere = "another place: ATOLL_DIR=/path atoll up"
        switch code {
        case EMFILE, ENFILE, EAGAIN, ENOMEM: return "See ulimit -a."
        case ENOSPC, EDQUOT: return "Make room there; or choose " + elsewhere
        case EISDIR, ENOTDIR: return "Move away what lies in its place; or choose " + elsewhere
        case ENOENT: return "Put it back; or choose " + elsewhere
        default: return "Choose " + elsewhere
        }
    }
}

/// Whether a process is there.
public enum ProcessTable {
    /// True while the process exists and is not a zombie, and started when it should have.
    public static func isAlive(_ pid: Int32, startTime: UInt64? = nil) -> Bool {
        guard pid > 0, kill(pid, 0) == 0 || errno == EPERM else { return false }
        guard let fields = self.fields(of: pid) else { return true }
        if fields.state == "Z" { return false }
        if let startTime, startTime != 0, let actual = fields.startTime {
            return actual == startTime
        }
        return true
    }

    /// Ticks since the machine's start at which a process began; zero where `/proc` is absent.
    public static func startTime(of pid: Int32) -> UInt64 { self.fields(of: pid)?.startTime ?? 0 }

    /// Whether the process is stopped by a signal.
    public static func isStopped(_ pid: Int32) -> Bool { self.fields(of: pid)?.state == "T" }

    /// Names the time since the machine was started.
    public static let boot: String = {
        guard let bytes = try? Files.read("/proc/sys/kernel/random/boot_id") else { return "" }
        return String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
    }()

    public static func parent(of pid: Int32) -> Int32? { self.fields(of: pid)?.parent }

    private static func fields(
        of pid: Int32
    ) -> (state: String, parent: Int32?, startTime: UInt64?)? {
        guard let bytes = try? Files.read("/proc/\(pid)/stat") else { return nil }
        // The second field is the program's name in parentheses and may hold blanks.
        guard let close = bytes.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let words = bytes[(close + 1)...].split(separator: UInt8(ascii: " ")).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard words.count > 19 else { return nil }
        return (words[0], Int32(words[1]), UInt64(words[19]))
    }
}

extension TopologyPlan.Refusal {
    /// With the path of a file where it says `FILE`.
    func wayOut(file: String) -> String {
        self.wayOut.split(separator: " ").map { word in
            word == "FILE" ? StartCommand.quoted(file) : String(word)
        }.joined(separator: " ")
    }
}
