import CommandKit
import OperatingSystem
import UserText

/// `atoll cluster delete`: removes the folder of a stopped cluster.
///
/// The command holds the lock of `atoll up` and renames the folder before it removes any file. A
/// concurrent or later start therefore finds either the whole cluster or none of it.
enum DeleteClusterCommand {
    /// The folders beside the clusters that hold results, even if a cluster has the same name.
    private static let sharedFolders = ["runs", "findings", "campaigns"]
    /// Other commands hold the lock for a moment, only to test it.
    private static let lockTimeout: UInt64 = 1_000_000_000

    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        let name = command.positionals[0]
        try ClusterDirectory.validate(clusterName: name)
        let discarded = "\(ClusterDirectory.root)/.\(name).deleting"
        if let lock = try self.lock(discarded, of: name) {
            defer { close(lock) }
            try self.remove(discarded)
            console.print("deleted \(discarded), which an interrupted deletion had left\n")
            if StoredCluster(named: name) == nil { return ExitCode.success }
        }
        try self.checkIsDeletable(try StoredCluster.find(named: name))
        let lock = try self.lock(ClusterDirectory(cluster: name).path, of: name)
        defer { if let lock { close(lock) } }
        // Another deletion may have finished in the meantime.
        let cluster = try StoredCluster.find(named: name)
        guard lock != nil else { throw self.busyError(name) }
        let summary = self.describe(cluster)
        guard rename(cluster.directory.path, discarded) == 0 else {
            throw ClusterError(FileError("delete", cluster.directory.path))
        }
        try self.remove(discarded)
        console.print(summary)
        return ExitCode.success
    }

    private static func checkIsDeletable(_ cluster: StoredCluster) throws(ClusterError) {
        let (name, path) = (cluster.name, cluster.directory.path)
        switch cluster.phase {
        case .running:
            throw ClusterError(
                "cluster \(name) is running, so nothing was deleted",
                hint: "Stop it first: atoll down --cluster \(name)"
            )
        case .starting: throw self.busyError(name)
        case .stopped: break
        }
        guard !self.sharedFolders.contains(name) else {
            throw ClusterError(
                "\(path) is also the folder of Atoll's \(name), so nothing was deleted",
                hint: "Move out what you need, and remove the folder yourself."
            )
        }
        var status = stat()
        guard lstat(path, &status) != 0 || status.st_mode & S_IFMT != S_IFLNK else {
            throw ClusterError(
                "\(path) is a symbolic link, so nothing was deleted",
                hint: "Remove the link and its target yourself: "
                    + TextEscaper.quoteForShell(Files.resolvingSymlinks(path))
            )
        }
    }

    /// Locks a folder and returns its descriptor; nil if the folder does not exist or has moved.
    private static func lock(_ path: String, of name: String) throws(ClusterError) -> Int32? {
        let file = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else {
            if errno == ENOENT { return nil }
            throw ClusterError(FileError("open", path))
        }
        let isLocked = try MainLoop.poll(for: self.lockTimeout, every: 20) {
            flock(file, LOCK_EX | LOCK_NB) == 0 ? true : nil
        }
        if isLocked == true, DirectoryLock.descriptor(file, matches: path) { return file }
        close(file)
        guard isLocked == true else { throw self.busyError(name) }
        return nil
    }

    private static func busyError(_ name: String) -> ClusterError {
        ClusterError(
            "cluster \(name) is starting, stopping or being deleted, so nothing was deleted",
            hint: "Try again in a moment, or stop it first: atoll down --cluster \(name)"
        )
    }

    private static func remove(_ path: String) throws(ClusterError) {
        do throws(FileError) {
            try Files.remove(path)
        } catch {
            throw ClusterError(error.description, hint: "Fix that, and repeat this command.")
        }
    }

    /// Names what the folder holds, for the message after its deletion.
    private static func describe(_ cluster: StoredCluster) -> String {
        let directory = cluster.directory
        let nodes = Files.entryNames(in: directory.nodesDirectory).count(where: directory.holdsData)
        let folders = [(directory.backupStore, "backups"), (directory.buckets, "S3 buckets")]
        var contents = nodes == 0 ? [] : ["the data of \(DisplayFormat.pluralize(nodes, "node"))"]
        contents += folders.filter { !Files.entryNames(in: $0.0).isEmpty }.map(\.1)
        if Files.exists(directory.keysFile) { contents.append("access keys") }
        if Files.exists(directory.storageKeys) { contents.append("encryption keys") }
        let size = cluster.diskBytes.map { " (\(DisplayFormat.bytes($0)))" } ?? ""
        let remote =
            cluster.state?.isAttached == true ? "  its nodes keep their data on their hosts\n" : ""
        return "deleted cluster \(cluster.name): \(directory.path)\(size)\n"
            + "  it held \((contents + ["settings"]).joined(separator: ", ")) and logs\n" + remote
    }
}
