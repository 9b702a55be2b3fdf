import CommandKit
import Experiments

/// The part of `atoll cluster plan` and `apply` that concerns the tables of a project's file.
struct ProjectTables {
    let project: ProjectFile
    let command: ParsedCommand
    let console: Console

    /// Names the tables that the cluster lacks.
    func plan(in cluster: ClusterState) throws(ClusterError) -> Int32 {
        let missing = try MainLoop.run { [project] loop throws(ClusterError) in
            try await project.findMissingTables(in: cluster, on: loop)
        }
        for name in missing { self.report("\"atoll cluster apply\" will create table \(name)") }
        return ExitCode.success
    }

    /// Creates the missing tables and replicas, and fails if a table differs from its definition.
    func apply(to cluster: ClusterState) throws(ClusterError) -> Int32 {
        let addsReplicas = !self.command.hasOption("--without-replicas")
        let update = try MainLoop.run { [project] loop in
            await project.updateTables(of: cluster, addsReplicas: addsReplicas, on: loop)
        }
        for change in update.changes { self.report(change) }
        for problem in update.problems { self.console.printError(problem) }
        return update.problems.isEmpty ? ExitCode.success : ExitCode.failed
    }

    private func report(_ line: String) {
        if self.command.hasOption("--json") {
            self.console.printToStandardError(line + "\n")
        } else {
            self.console.print(line + "\n")
        }
    }
}
