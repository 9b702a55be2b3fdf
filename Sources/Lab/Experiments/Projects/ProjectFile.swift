import CommandKit
import Primitives
public import Topology
import YAML

/// The part of an experiment file that describes a cluster: its topology, tables and setup.
///
/// `atoll up`, `atoll cluster apply` and pytest use it, and ignore the file's other keys.
public struct ProjectFile: Sendable {
    /// The file that commands use if none is named.
    public static let fileName = "atoll.yaml"

    /// The topology as a text of its own, with the path of this file.
    public let source: TopologySource
    let plan: ExperimentPlan

    public var setup: String? { self.plan.setup }

    /// Reads a file; returns nil for a plain topology, and for anything that is no YAML file.
    ///
    /// `defaultName` names the cluster unless the file does; nil uses the file's name.
    public static func load(_ path: String, defaultName: String?) throws(TopologyError)
        -> ProjectFile?
    {
        guard let root = self.readRoot(of: path), self.isProject(root, at: path) else { return nil }
        let loader = ExperimentLoader()
        var plan = try loader.readCluster(at: path)
        plan.directory = Files.absolutePath(plan.directory)
        do throws(UsageError) {
            try loader.readFunctions(of: &plan)
        } catch {
            throw self.makeError(in: path, error.message + ". " + error.hint)
        }
        guard !plan.topology.hasHosts else {
            throw self.makeError(in: path, "its topology lists hosts; name that topology instead")
        }
        let chosen = TopologyEditor.applying(plan.choices, to: plan.topologyText, former: nil)
        var topology = try ExperimentReader.parseYAML(chosen, path: path)
        if root["time"] != nil {
            topology.set("time", to: YAMLNode(line: 1, content: .scalar(plan.time.text)))
        }
        if root["topology"] != nil { topology.set("name", to: root["name"]) }
        let text = ExperimentReader.serialize(topology.entries)
        let source = try TopologySource(yaml: text, path: path, defaultName: defaultName)
        return ProjectFile(source: source, plan: plan)
    }

    /// Returns the topology of a name, a topology file or an experiment file.
    public static func loadTopology(
        _ nameOrPath: String,
        files: TopologyFiles
    ) throws(TopologyError) -> Topology {
        if let file = try self.load(nameOrPath, defaultName: nil) { return file.source.topology }
        return try Topology.load(nameOrPath: nameOrPath, files: files)
    }

    /// Returns the cluster's name for a folder's `atoll.yaml`, even if that is invalid or missing.
    public static func clusterName(in path: String) -> String {
        self.readRoot(of: path)?["name"]?.text ?? ExperimentReader.experimentName(forPath: path)
    }

    private static func readRoot(of path: String) -> YAMLNode? {
        // A pipe has no size, and reading it here would leave nothing for the next reader.
        guard Files.size(path) > 0 else { return nil }
        return try? ExperimentReader.parseYAML(ExperimentFiles.readFile(at: path), path: path)
    }

    private static func isProject(_ root: YAMLNode, at path: String) -> Bool {
        let hasOwnKey = root.entries.contains {
            ExperimentReader.keys.contains($0.key) && !Topology.keys.contains($0.key)
        }
        let hasProjectName = path.split(separator: "/").last == self.fileName[...]
        return hasOwnKey || hasProjectName && root["hosts"] == nil
    }

    private static func makeError(in path: String, _ message: String) -> TopologyError {
        TopologyError(diagnostics: [TopologyDiagnostic(path: path, message: message)])
    }
}
