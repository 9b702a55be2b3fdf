import ClusterFiles
import CommandKit
import Emulators
import Gateway
import Topology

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
        let nodes = topology.replicationFactor
        self.topologyAdding = { region in
            guard var editor = (try? Files.read(path)).flatMap(TopologyEditor.init) else {
                return nil
            }
            editor.addUnmeasuredRoundTrips(from: region)
            editor.addRegion(region, nodes: nodes)
            return (path, editor.text)
        }
    }
}
