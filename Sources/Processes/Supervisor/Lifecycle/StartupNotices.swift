import CommandKit
import Topology
import UserText

/// Reports how a start differs from what a user who returns to a stopped cluster may expect.
struct StartupNotices {
    let command: ParsedCommand
    let topology: StartupTopology
    let console: Console

    private static let listedClustersMax = 3

    /// Prints the notices; call this before the start changes the cluster's directory.
    func print() {
        // Another Atoll process passes these options, and has chosen the cluster itself.
        guard
            !["--detached", "--local", "--die-with-parent"].contains(where: self.command.hasOption)
        else { return }
        let directory = ClusterDirectory(cluster: self.topology.cluster)
        if self.topology.isResumed {
            self.printUnappliedEdits()
            if let state = ClusterState.read(from: directory) {
                self.printOmittedOptions(of: state)
            }
        } else if !directory.holdsCluster {
            self.printStoppedClusters()
        }
    }

    private func printUnappliedEdits() {
        let source = self.topology.source
        if let file = try? TopologyFiles.readFile(at: source.topology.path),
            file == source.bytes || TopologyEditor.isEditedCopy(source.bytes, of: file)
        {
            return
        }
        self.console.printError(
            "resuming cluster \(self.topology.cluster) without the later changes to "
                + source.topology.path,
            hint: "Review them: atoll cluster plan" + self.command.clusterOption
        )
    }

    private func printOmittedOptions(of state: ClusterState) {
        let former = state.options + (state.portOffset == 0 ? [] : ["--port-offset"])
        let omitted = former.filter { $0.hasPrefix("--") && !self.command.hasOption($0) }
        guard !omitted.isEmpty else { return }
        self.console.printError(
            "resuming cluster \(self.topology.cluster) without these options of its last run: "
                + omitted.joined(separator: ", "),
            hint: "To use them again, stop it and run: \(state.startCommand)"
        )
    }

    private func printStoppedClusters() {
        let stopped = Files.entryNames(in: ClusterDirectory.root).sorted().filter { name in
            let directory = ClusterDirectory(cluster: name)
            return directory.holdsCluster && ClusterState.read(from: directory)?.isRunning != true
        }
        guard let first = stopped.first else { return }
        self.console.printError(
            "starting a new cluster, \(self.topology.cluster), beside the stopped "
                + (stopped.count == 1 ? "cluster " : "clusters ")
                + NameListFormatter.format(stopped, max: Self.listedClustersMax),
            hint: "To resume \(first): atoll up --cluster \(TextEscaper.quoteForShell(first))"
        )
    }
}
