import OperatingSystem
import UserText

/// The files of a cluster, in `.atoll/<cluster>/` or `$ATOLL_DIR/<cluster>/`.
///
/// ```
/// cluster.json        processes and ports, by which commands find the cluster
/// charter             membership: current, joining and leaving members, and their ids
/// starts              each node's start and stop counter
/// topology.yaml       a copy of the file that was started or applied last
/// conflicts           the numbers of conflicts
/// clocks              the history of clock skew
/// supervisor.log      the output of a detached supervisor
/// gateway.log
/// keys.json, audit.jsonl, tls/, cluster.key, storage.keys   for `security`
/// functions/          commands that triggers call by name, and their output
/// services/           alarms, scaling policies, experiment templates, backup catalog
/// dax/                configurations and logs of DAX nodes
/// vault/              backups and archives, by region
/// buckets/            exports and import sources
/// jobs/               input and output of running jobs
/// origin, snapshot.yaml, staging/, loading/, former/   see `SnapshotInstaller`
/// programs/           binaries copied by `atoll cluster upgrade`
/// nodes/<name>/data/  nodes/<name>/node.log
/// ```
public struct ClusterDirectory: Equatable, Sendable {
    public var path: String

    public init(path: String) { self.path = path }

    public init(cluster: String) { self.path = Self.root + "/" + cluster }

    /// The directory that holds all clusters: `$ATOLL_DIR`, or `.atoll` in the working directory.
    public static var root: String {
        guard let variable = getenv("ATOLL_DIR"), variable.pointee != 0 else {
            return Files.currentDirectory + "/.atoll"
        }
        return Files.absolutePath(String(cString: variable))
    }

    public var stateFile: String { self.path + "/cluster.json" }
    public var membershipFile: String { self.path + "/charter" }
    public var starts: String { self.path + "/starts" }
    public var topologyFile: String { self.path + "/topology.yaml" }
    /// The file of principals, access keys and policies.
    public var keysFile: String { self.path + "/keys.json" }
    public var auditFile: String { self.path + "/audit.jsonl" }
    /// The key with which nodes authenticate each other, regenerated at each start.
    public var clusterKey: String { self.path + "/cluster.key" }
    /// The file of current and former encryption keys.
    public var storageKeys: String { self.path + "/storage.keys" }
    /// The endpoints' certificate with its key, and `ca.pem` for clients.
    public var certificates: String { self.path + "/tls" }
    public var conflictNumbers: String { self.path + "/conflicts" }
    public var clockSkewFile: String { self.path + "/clocks" }
    public var totalsFile: String { self.path + "/totals.json" }
    public var outagesFile: String { self.path + "/outages.json" }
    public var supervisorLog: String { self.path + "/supervisor.log" }
    public var gatewayLog: String { self.path + "/gateway.log" }

    public var functions: String { self.path + "/functions" }

    public var services: String { self.path + "/services" }
    public var dax: String { self.path + "/dax" }
    public var backupStore: String { self.path + "/vault" }
    public var buckets: String { self.path + "/buckets" }
    public var jobs: String { self.path + "/jobs" }
    public var programs: String { self.path + "/programs" }
    public var nodesDirectory: String { self.path + "/nodes" }
    public func nodeDirectory(_ node: String) -> String { self.nodesDirectory + "/" + node }
    public func dataDirectory(_ node: String) -> String { self.nodeDirectory(node) + "/data" }
    public func holdsData(of node: String) -> Bool {
        !Files.entryNames(in: self.dataDirectory(node)).isEmpty
    }
    public func nodeLogPath(_ node: String) -> String { self.nodeDirectory(node) + "/node.log" }

    /// Rejects data that this user cannot read, which would otherwise appear lost or absent.
    public func checkAccess() throws(ClusterError) {
        var paths = [self.membershipFile, self.nodesDirectory]
        for node in Files.entryNames(in: self.nodesDirectory) {
            let data = self.dataDirectory(node)
            paths += [self.nodeDirectory(node), data]
            paths += Files.entryNames(in: data).map { data + "/" + $0 }
        }
        for path in paths {
            let mode = Files.isDirectory(path) ? R_OK | W_OK | X_OK : R_OK
            guard access(path, mode) != 0, errno == EACCES else { continue }
            let error = FileError(operation: "use", path: path, code: EACCES)
            throw ClusterError(
                error.description,
                hint: ContainerEnvironment.hint(for: error)
                    ?? "Start it as the user who created it, or take ownership: "
                    + "sudo chown -R \"$USER\" \(TextEscaper.quoteForShell(self.path))"
            )
        }
    }

    /// Deletes a subfolder atomically, so that an interruption leaves no part of it.
    public func removeAtomically(_ folder: String) throws(FileError) {
        let discarded = self.path + "/discarded"
        try Files.remove(discarded)
        // The move fails if the folder is missing or on another file system.
        try? Files.move(folder, to: discarded)
        try Files.remove(folder)
        try Files.remove(discarded)
    }

    /// Deletes every node's data, and the backups unless `keepingBackups` is set.
    public func discardData(keepingBackups: Bool) throws(FileError) {
        // This is safe to delete first: the nodes' data also holds the membership.
        try Files.remove(self.membershipFile)
        try Files.remove(self.conflictNumbers)
        try Files.remove(self.clockSkewFile)
        try Files.remove(self.totalsFile)
        try Files.remove(self.outagesFile)
        // Triggers are deleted with their tables, so delete their functions too.
        try Files.remove(self.functions)
        if keepingBackups {
            for name in Files.entryNames(in: self.services) where !name.hasPrefix("backups.json") {
                try Files.remove(self.services + "/" + name)
            }
        } else {
            try Files.remove(self.services)
        }
        try Files.remove(self.dax)
        // Keep the buckets, which hold the user's own files.
        try Files.remove(self.jobs)
        if !keepingBackups { try self.removeAtomically(self.backupStore) }
        try self.removeAtomically(self.nodesDirectory)
    }
}

extension ClusterDirectory {
    private static func checkNoClusterIsStarting(_ names: [String]) throws(ClusterError) {
        guard let name = names.first(where: { Self(cluster: $0).isStarting }) else { return }
        throw ClusterError(
            "cluster \(name) is starting or stopping",
            hint: "Try again in a moment."
        )
    }

    /// The cluster that `$ATOLL_CLUSTER` names, which commands use if several are running.
    public static var preferredName: String? { getenv("ATOLL_CLUSTER").map { String(cString: $0) } }

    /// All clusters that run here.
    public static var running: [ClusterState] {
        Files.entryNames(in: self.root).compactMap { ClusterState.read(from: Self(cluster: $0)) }
            .filter(\.isRunning)
    }

    /// Returns the named cluster, or else the only one that runs here.
    public static func runningCluster(named name: String?) throws(ClusterError) -> ClusterState {
        let state = try self.findRunningCluster(named: name)
        // With valid process IDs, `atoll down` can still send a signal.
        if !state.sharesProcessIDs, let error = state.otherNetworkError { throw error }
        state.applyInternalAccessPolicy()
        return state
    }

    private static func findRunningCluster(named name: String?) throws(ClusterError) -> ClusterState
    {
        // Another user's cluster is private, and would appear not to exist.
        let folder = name.map { Self(cluster: $0).path } ?? self.root
        if access(folder, X_OK) != 0, errno == EACCES {
            throw ClusterError(
                FileError(operation: "use", path: folder, code: EACCES).description,
                hint: "Run this command as the user who started the cluster."
            )
        }
        if let name {
            try self.checkNoClusterIsStarting([name])
            guard let state = ClusterState.read(from: ClusterDirectory(cluster: name)) else {
                throw ClusterError(
                    "there is no cluster \(name) in \(self.root)",
                    hint: "Start it: atoll up --cluster \(TextEscaper.quoteForShell(name))"
                        + ClusterLocator.hintForClustersInOtherFolders(for: name)
                )
            }
            guard state.isRunning else {
                throw ClusterError(
                    "cluster \(name) is not running",
                    hint: "Start it: \(state.startCommand)"
                        + ClusterLocator.hintForClustersInOtherFolders(for: name)
                )
            }
            return state
        }
        let states = self.running
        guard let state = states.first else {
            try self.checkNoClusterIsStarting(Files.entryNames(in: self.root))
            let others = LocalClusterDiscovery.running.map {
                "Cluster \($0.name) is running in another folder: \($0.shellCommand("status"))\n  "
            }
            throw ClusterError(
                "no cluster is running in \(self.root)",
                hint: others.isEmpty
                    ? "Start one: atoll up" : others.joined() + "Or start one here: atoll up"
            )
        }
        guard states.count == 1 else {
            if let chosen = states.first(where: { $0.name == self.preferredName }) { return chosen }
            let names = states.map(\.name).joined(separator: ", ")
            throw ClusterError(
                "several clusters are running: \(names)",
                hint: "Choose one: --cluster \(state.name)"
            )
        }
        return state
    }

    /// Returns the `--cluster` option that selects a cluster; empty if no other one runs here.
    public static func clusterCommandLineFlag(for name: String) -> String {
        self.running.contains { $0.name != name }
            ? " --cluster \(TextEscaper.quoteForShell(name))" : ""
    }
}
