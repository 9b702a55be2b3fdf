import OperatingSystem

/// Finds a command's cluster if it was started in another folder.
///
/// Commands can stop a cluster or replace its data, so the search never guesses. It applies only
/// if the user has not set `ATOLL_DIR`, this folder has no such cluster, and exactly one matches.
/// Outside Atoll's container images and without `--cluster NAME`, it looks only at the project: the
/// nearest `.atoll` in this folder or above it, and the runs that are held there.
public enum ClusterLocator {
    /// The value that the container image gives `ATOLL_DIR`.
    private static let imageRoot = "/data"
    /// The file in a run's folder that marks the run as held for manual faults.
    public static let heldMarker = "held"

    /// Sets `ATOLL_DIR` for this process and its children if the cluster runs elsewhere.
    public static func locateCluster(_ command: ParsedCommand, _ console: Console) {
        // `up` and the internal commands use the option to name the cluster that they start.
        guard command.spec.name != "up", !command.spec.isInternal else { return }
        // A temporary cluster belongs to the test run or experiment that started it.
        let matches =
            self.clustersOfProject(for: command)
            ?? self.candidates(for: command).filter { !LocalClusterDiscovery.isTemporary($0.pid) }
        guard matches.count == 1 else { return }
        let root = Files.parentDirectory(of: matches[0].directory)
        setenv("ATOLL_DIR", root, 1)
        console.printError("using cluster \(matches[0].name) in \(root)")
    }

    /// Returns the running cluster of a folder above, or those of held runs; nil if there is none.
    private static func clustersOfProject(for command: ParsedCommand) -> [ClusterState]? {
        guard getenv("ATOLL_DIR").map({ $0.pointee == 0 }) ?? true,
            self.usesRunningCluster(command),
            !command.hasOption("--cluster"), !command.hasOption("--all")
        else { return nil }
        var folder = Files.currentDirectory
        while Files.isMissing(folder + "/.atoll") {
            guard let slash = folder.lastIndex(of: "/"), slash > folder.startIndex else {
                return nil
            }
            folder = String(folder[..<slash])
        }
        let root = folder + "/.atoll"
        let directories = { (root: String) in
            Files.entryNames(in: root).map { ClusterDirectory(path: "\(root)/\($0)") }
        }
        let running = { (root: String) in
            directories(root).compactMap { ClusterState.read(from: $0) }.filter {
                $0.isRunning && SystemProcess($0.pid).owner == geteuid()
            }
        }
        guard !directories(root).contains(where: DirectoryLock.isHeld) else {
            return root == ClusterDirectory.root ? nil : running(root)
        }
        // A held run ends with Ctrl-C, and its report is not in its cluster's folder.
        guard !["down", "report"].contains(command.spec.name) else { return nil }
        let held = directories(root + "/runs").filter {
            Files.exists("\($0.path)/\(self.heldMarker)")
        }
        .flatMap { running($0.path + "/cluster") }
        return held.isEmpty ? nil : held
    }

    /// Whether a command acts on a running cluster even without `--cluster`, unlike `atoll run`.
    private static func usesRunningCluster(_ command: ParsedCommand) -> Bool {
        command.spec.options.contains { "\($0.synopsis): \($0.help)" == CommonOptions.cluster }
    }

    private static func candidates(for command: ParsedCommand) -> [ClusterState] {
        let variable = getenv("ATOLL_DIR").map { String(cString: $0) } ?? ""
        let isContainer = ContainerEnvironment.isActive
        guard variable.isEmpty || isContainer && variable == self.imageRoot else { return [] }
        let name = command.optionValue("--cluster")
        guard isContainer else {
            guard let name, !command.hasOption("--all"),
                Files.isMissing(ClusterDirectory(cluster: name).path)
            else { return [] }
            return self.runningClusters(named: name)
        }
        guard name != nil || self.usesRunningCluster(command) else { return [] }
        let names = name.map { [$0] } ?? Files.entryNames(in: ClusterDirectory.root)
        if names.contains(where: { DirectoryLock.isHeld(ClusterDirectory(cluster: $0)) }) {
            return []
        }
        return LocalClusterDiscovery.running.filter {
            $0.name == name ?? $0.name && $0.otherNetworkError == nil
        }
    }

    /// Extra lines for a hint that list the clusters of this name in other folders, if any.
    static func hintForClustersInOtherFolders(for name: String) -> String {
        let lines = self.runningClusters(named: name).map {
            $0.shellCommand("status --cluster \(name)")
        }
        guard !lines.isEmpty else { return "" }
        return (["\n  Or use a cluster of that name in another folder:"] + lines.sorted())
            .joined(separator: "\n    ")
    }

    /// This user's running clusters of that name.
    ///
    /// Other network namespaces are skipped: here the same ports may belong to another cluster.
    private static func runningClusters(named name: String) -> [ClusterState] {
        LocalClusterDiscovery.running.filter { state in
            let process = SystemProcess(state.pid)
            return state.name == name && process.owner == geteuid()
                && process.networkNamespace == SystemProcess.current.networkNamespace
        }
    }
}
