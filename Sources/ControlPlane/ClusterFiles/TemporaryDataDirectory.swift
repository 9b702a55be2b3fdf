public import CommandKit
import OperatingSystem

/// The private folder that holds the cluster of `atoll local -inMemory` while it runs.
public enum TemporaryDataDirectory {
    private static let prefix = "atoll-in-memory."
    /// A container's /dev/shm has 64 MB by default, which the store would soon fill.
    private static let sharedMemoryBytesMin: UInt = 512 << 20

    /// Creates a folder, and deletes the folders that killed processes left behind.
    public static func create() throws(ClusterError) -> (path: String, isInMemory: Bool) {
        let memory = HostSystem.memoryFolder
        let variable = getenv("TMPDIR").map { String(cString: $0) } ?? ""
        let disk = variable.isEmpty ? "/tmp" : Files.absolutePath(variable)
        self.removeAbandoned(in: memory)
        var space = statvfs()
        let isInMemory =
            access(memory, W_OK) == 0 && statvfs(memory, &space) == 0
            && space.f_bavail * space.f_frsize >= self.sharedMemoryBytesMin
        if !isInMemory { self.removeAbandoned(in: disk) }
        let name = self.prefix + String(UInt64.random(in: 0...UInt64.max), radix: 36)
        let path = "\(isInMemory ? memory : disk)/\(name)"
        guard mkdir(path, 0o700) == 0 else {
            let error = FileError("create", path)
            let hint =
                ContainerEnvironment.hint(for: error) ?? "Choose another folder: TMPDIR=/path"
            throw ClusterError(error.description, hint: hint)
        }
        return (path, isInMemory)
    }

    /// Deletes the folder if it is a temporary root of this user, but keeps saved snapshots.
    public static func remove(_ path: String) {
        guard self.isTemporary(path) else { return }
        for name in Files.entryNames(in: path)
        where (try? ClusterDirectory.validate(clusterName: name)) != nil {
            // After a failure the next start tries again.
            try? Files.remove("\(path)/\(name)")
        }
        // Saving or loading any snapshot leaves an unpacked copy, which would hold memory.
        let snapshots = path + "/snapshots.d"
        for cache in ["unpacked", "staging"] { try? Files.remove("\(snapshots)/\(cache)") }
        rmdir(snapshots)
        rmdir(path)
    }

    private static func isTemporary(_ path: String) -> Bool {
        var status = stat()
        return path.split(separator: "/").last?.hasPrefix(self.prefix) == true
            && lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
            && status.st_uid == geteuid()
    }

    private static func removeAbandoned(in parent: String) {
        for root in Files.entryNames(in: parent).map({ "\(parent)/\($0)" }).filter(self.isTemporary)
        {
            let clusters = Files.entryNames(in: root).map {
                ClusterDirectory(path: "\(root)/\($0)")
            }
            // A process locks its cluster's directory before it writes the first file there.
            let hasStarted = clusters.contains { !Files.entryNames(in: $0.path).isEmpty }
            if hasStarted, !clusters.contains(where: DirectoryLock.isHeld) { self.remove(root) }
        }
    }
}
