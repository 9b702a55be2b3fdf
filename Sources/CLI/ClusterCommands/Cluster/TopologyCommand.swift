import CommandKit
import Experiments
import JSON
public import Topology

/// `atoll topology`: looks at topology files without starting anything.
public enum TopologyCommand {
    static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        let project = Files.exists(ProjectFile.fileName) ? ProjectFile.fileName : nil
        let name = command.positional(at: 0) ?? project ?? StartCommand.defaultTopology
        let result =
            command.spec.verb == "check"
            ? self.validateTopology(name)
            : self.renderTopology(name, asJSON: command.hasOption("--json"))
        console.print(result.output)
        return result.exitCode
    }

    /// Returns one line for a valid topology, or else its errors and exit code 1.
    public static func validateTopology(
        _ nameOrPath: String,
        files: TopologyFiles = .standard
    ) -> (output: String, exitCode: Int32) {
        self.loadAndRender(nameOrPath, files: files) { topology in
            let regions = DisplayFormat.pluralize(topology.regions.count, "region")
            let nodes = DisplayFormat.pluralize(topology.nodes.count, "node")
            return "\(topology.path): ok: \(regions), \(nodes), "
                + "replication factor \(topology.replicationFactor)\n"
        }
    }

    /// Returns the topology as a table or as JSON, or else its errors and exit code 1.
    public static func renderTopology(
        _ nameOrPath: String,
        asJSON: Bool,
        files: TopologyFiles = .standard
    ) -> (output: String, exitCode: Int32) {
        self.loadAndRender(nameOrPath, files: files) {
            asJSON ? $0.json.prettyPrinted() + "\n" : $0.table
        }
    }

    private static func loadAndRender(
        _ nameOrPath: String,
        files: TopologyFiles,
        render output: (Topology) -> String
    ) -> (output: String, exitCode: Int32) {
        do throws(TopologyError) {
            return (
                output(try ProjectFile.loadTopology(nameOrPath, files: files)), ExitCode.success
            )
        } catch {
            let count = error.diagnostics.count
            let total = count > 1 ? "\(count) errors\n" : ""
            return (error.description + "\n" + total, ExitCode.failed)
        }
    }
}
