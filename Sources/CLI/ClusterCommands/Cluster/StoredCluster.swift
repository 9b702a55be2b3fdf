import CommandKit
import OperatingSystem

/// A cluster's folder, whether or not the cluster runs.
struct StoredCluster {
    let name: String
    let directory: ClusterDirectory
    /// Nil before the first start has written it, or if the file is damaged.
    let state: ClusterState?

    /// The clusters of this project, by name.
    static var all: [StoredCluster] {
        Files.entryNames(in: ClusterDirectory.root).compactMap { StoredCluster(named: $0) }
    }

    /// Makes the nearest `.atoll` above this folder the root, unless there is one here.
    ///
    /// `ClusterLocator` does the same for running clusters only.
    static func useEnclosingProject() {
        guard getenv("ATOLL_DIR").map({ $0.pointee == 0 }) ?? true else { return }
        var folder = Files.currentDirectory
        while Files.isMissing(folder + "/.atoll") {
            let parent = Files.parentDirectory(of: folder)
            guard parent != folder else { return }
            folder = parent
        }
        setenv("ATOLL_DIR", folder + "/.atoll", 1)
    }

    /// Returns the cluster of that name, or an error that lists the others.
    static func find(named name: String) throws(ClusterError) -> StoredCluster {
        try ClusterDirectory.validate(clusterName: name)
        if let cluster = StoredCluster(named: name) { return cluster }
        let names = self.all.map(\.name).joined(separator: ", ")
        throw ClusterError(
            "there is no cluster \(name) in \(ClusterDirectory.root)",
            hint: names.isEmpty
                ? "\"atoll cluster list\" shows each cluster's folder." : "It has \(names)."
        )
    }
}

extension StoredCluster {
    /// Nil unless the folder has a cluster's files, or a cluster is starting in it.
    init?(named name: String) {
        guard (try? ClusterDirectory.validate(clusterName: name)) != nil else { return nil }
        let directory = ClusterDirectory(cluster: name)
        let state = ClusterState.read(from: directory)
        let hasData =
            Files.exists(directory.membershipFile) && Files.isDirectory(directory.nodesDirectory)
        guard state != nil || hasData || DirectoryLock.isHeld(directory) else { return nil }
        self.init(name: name, directory: directory, state: state)
    }

    enum Phase: String { case running, starting, stopped }

    var phase: Phase {
        if let state = self.state, state.isRunning, state.phase == .ready { return .running }
        let isActive = self.state?.isRunning == true || DirectoryLock.isHeld(self.directory)
        return isActive ? .starting : .stopped
    }

    /// The space that the folder takes; nil if some of it cannot be read.
    var diskBytes: UInt64? {
        var counter = FileSpaceCounter()
        let bytes = counter.countBytes(under: self.directory.path + "/.")
        return counter.isComplete ? bytes : nil
    }
}
