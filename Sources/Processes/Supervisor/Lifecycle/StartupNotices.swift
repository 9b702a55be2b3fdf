import CommandKit
import Topology
import UserText

/// Reports how a start differs from what a user who returns to a stopped cluster may expect.
struct StartupNotices {
    let command: ParsedCommand
    let topology: StartupTopology
    /// The name of a folder's project file.
    let projectFile: String
    let console: Console

    private static let listedClustersMax = 3
    /// The part of a setup command that fits one line of a terminal.
    private static let shownCommandMax = 70

    private var directory: ClusterDirectory { ClusterDirectory(cluster: self.topology.cluster) }

    /// Whether another Atoll process has started this one, and has chosen the cluster itself.
    private var isSilent: Bool {
        ["--detached", "--local", "--die-with-parent"].contains(where: self.command.hasOption)
    }

    /// Prints the notices; call this before the start changes the cluster's directory.
    func print() {
        guard !self.isSilent else { return }
        let directory = self.directory
        if SetupRecord(directory: directory).isPending, !self.command.hasOption("--fresh") {
            self.console.printError(
                "the last setup of cluster \(self.topology.cluster) did not finish, so it starts "
                    + "again with empty data"
            )
        }
        if self.topology.isResumed {
            self.printUnappliedEdits()
            self.printUnusedProject()
            if let state = ClusterState.read(from: directory) {
                self.printOmittedOptions(of: state)
            }
        } else if !directory.holdsCluster {
            self.printStoppedClusters()
        }
    }

    /// Reports that the setup is about to run, or once that it has not run on the existing data.
    func printSetup(startsFresh: Bool) {
        guard !self.isSilent, let project = self.topology.project, let setup = project.setup
        else { return }
        let record = SetupRecord(directory: self.directory)
        if startsFresh {
            let line = TextEscaper.escapeForTerminal(setup, max: Self.shownCommandMax)
            self.console.printToStandardError("starting, with the setup: \(line)\n")
        } else if !record.hasSeen(setup) {
            self.console.printError(
                "the setup in \(project.source.topology.path) has not run on the data of "
                    + "cluster \(self.topology.cluster), and runs only on empty data",
                hint: "Run it yourself after eval \"$(atoll env\(self.command.clusterOption))\", "
                    + "or delete the data: " + StartCommand(self.command).freshStartLine
            )
        }
    }

    private func printUnappliedEdits() {
        let (source, project) = (self.topology.source, self.topology.project?.source)
        let isCurrent = self.topology.fileTexts.contains {
            $0 == source.bytes || TopologyEditor.isEditedCopy(source.bytes, of: $0)
        }
        guard !isCurrent else { return }
        // The cluster may last have run another file, such as a snapshot's.
        let path = (project ?? source).topology.path
        let argument = project == nil ? "" : " " + TextEscaper.quoteForShell(path)
        self.console.printError(
            "resuming cluster \(self.topology.cluster) without the later changes to " + path,
            hint: "Review them: atoll cluster plan" + argument + self.command.clusterOption
        )
    }

    /// Reports a project file beside a default cluster that is older than the file.
    private func printUnusedProject() {
        guard self.topology.cluster == StartCommand.defaultTopology, self.topology.project == nil,
            !self.command.hasOption("--cluster"), Files.exists(self.projectFile)
        else { return }
        self.console.printError(
            "resuming cluster \(self.topology.cluster), which does not use \(self.projectFile)",
            hint: "To use the file, stop this cluster and run: atoll up \(self.projectFile)"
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
