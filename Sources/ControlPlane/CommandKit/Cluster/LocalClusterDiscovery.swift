import OperatingSystem
import UserText

/// Finds the clusters that run in any folder.
///
/// The process list only suggests where to look. A directory's lock decides who supervises it.
public enum LocalClusterDiscovery {
    /// The running clusters that are visible to this user.
    public static var running: [ClusterState] {
        SystemProcess.all.compactMap { self.findCluster(of: $0.pid) }
    }

    /// The cluster that a process supervises; nil for any other process.
    public static func findCluster(of pid: Int32) -> ClusterState? {
        self.candidateDirectories(of: SystemProcess(pid)).lazy
            .compactMap { ClusterState.read(from: ClusterDirectory(path: $0)) }
            .first { $0.localPID == pid }
    }

    /// Whether a supervisor stops with the process that started it.
    static func isTemporary(_ pid: Int32) -> Bool {
        SystemProcess(pid).arguments.contains("--die-with-parent")
    }

    private static func candidateDirectories(of process: SystemProcess) -> [String] {
        // An emulator or a loader puts its own arguments first, so positions mean nothing.
        let arguments = process.arguments
        guard arguments.contains("up") else { return [] }
        guard let directory = process.workingDirectory else {
            guard ContainerEnvironment.isActive else { return [] }
            // Another user's process shows only its arguments, even to root in a container.
            // `atoll local` passes a topology file that is in the cluster's directory.
            return arguments.filter { $0.hasPrefix("/") && $0.hasSuffix(".yaml") }
                .map(Files.parentDirectory)
        }
        let prefix = "ATOLL_DIR="
        let variable = process.environment.last { $0.hasPrefix(prefix) } ?? prefix
        let path = variable == prefix ? ".atoll" : String(variable.dropFirst(prefix.count))
        let root = path.hasPrefix("/") ? path : directory + "/" + path
        return Files.entryNames(in: root).map { root + "/" + $0 }
    }
}

extension ClusterState {
    /// How to run a command for this cluster from anywhere: `cd /tmp/tour && atoll down`.
    public func shellCommand(_ arguments: String) -> String {
        let parts = self.directory.split(separator: "/").dropLast()
        let isUsual = parts.last == ".atoll"
        let path = TextEscaper.quoteForShell(
            "/" + parts.dropLast(isUsual ? 1 : 0).joined(separator: "/")
        )
        return isUsual ? "cd \(path) && atoll \(arguments)" : "ATOLL_DIR=\(path) atoll \(arguments)"
    }
}
