import ClusterFiles
import CommandKit
import Emulators
import Gateway
import JSON
import Topology
import YAML

extension EmulationSettings {
    /// Reads the options of `atoll gateway`; nil without `--like`.
    init?(_ command: ParsedCommand, _ topology: Topology) throws(UsageError) {
        guard let emulator = try command.parseEmulator() else { return nil }
        self.init(like: emulator)
        let path = topology.path
        let directory = ClusterDirectory(path: Files.parentDirectory(of: path))
        self.delaysIndexes = command.hasOption("--delay-indexes")
        self.saveTolerated = { try? Files.write($0, to: directory.toleratedFile) }
        // A recorded history has a fixed set of regions.
        guard emulator == .moto, HistoryRecordingFiles(for: command) == nil else { return }
        let nodes = JSONValue.integer(topology.replicationFactor)
        self.topologyAdding = { region in
            guard let root = try? YAMLParser.parseDocument(in: Files.read(path)) else { return nil }
            var file = JSONValue(root)
            let added: JSONValue = ["name": .string(region), "nodes": nodes]
            file["regions"] = .array(file.arrayMember("regions") + [added])
            return (path, file.prettyPrinted() + "\n")
        }
    }
}

extension JSONValue {
    /// Converts YAML to JSON, which the topology reader accepts with strings for all scalars.
    fileprivate init(_ node: YAMLNode) {
        switch node.content {
        case .scalar(let text): self = node.isNull ? .null : .string(text)
        case .sequence(let elements): self = .array(elements.map { JSONValue($0) })
        case .mapping(let entries):
            self = .object(entries.map { Member($0.key, JSONValue($0.value)) })
        }
    }
}
