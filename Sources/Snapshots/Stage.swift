import CommandKit
import Fleet
import HTTP
import Topology

/// A snapshot's files as they are to lie in one cluster's directory, put together beside those that
/// they replace.
struct Stage {
    let scratch: Scratch
    let topology: Topology
    /// What triggers would have run or written to, each as a line for people.
    private(set) var withheld: [String] = []

    /// - Parameters:
    ///   - copy: of the snapshot.
    ///   - directory: the cluster's.
    ///   - arrival: what the start is to do.
    ///   - trusts: whether a stranger's functions are wanted.
    ///   - reader: looks into the data.
    /// - Throws: what a start would refuse, while the cluster still has its own data.
    init(
        _ copy: SnapshotStore.Copy,
        in directory: ClusterDirectory,
        _ arrival: Arrival,
        trusts: Bool,
        _ reader: DataReader
    ) throws(ClusterError) {
        let scratch = try Scratch(in: Replacement(in: directory).staging)
        let staged = ClusterDirectory(path: scratch.path)
        let origin = copy.manifest.cluster
        self.scratch = scratch
        try attempt { try FileTree.copy(copy.path, into: staged.path) }
        do throws(TopologyError) {
            self.topology = try Topology.load(nameOrPath: staged.topologyFile, defaultName: origin)
        } catch {
            throw ClusterError(
                "this Atoll cannot start the snapshot's topology"
                    + error.faults.map { "\n  " + CellText.line($0.message) }.joined(),
                hint: "Load it with the Atoll version that saved it."
            )
        }
        _ = try Manifest.charter(in: staged.path)
        try staged.checkOpens(with: directory)
        _ = try Admission(self.topology, cluster: origin, in: staged, isFresh: false, reader)
        let keepsFunctions = trusts || copy.isOwn
        if !keepsFunctions { self.withheld = Self.functions(in: staged.functions) }
        try attempt {
            if !keepsFunctions { try Files.remove(staged.functions) }
            // What the snapshot lacks must not stay as it is now.
            for folder in FileTree.folders.map({ staged.path + "/" + $0 }) + [staged.jobs] {
                try Files.createDirectory(folder)
            }
            var files = FileTree.files.filter { !Files.exists(staged.path + "/" + $0) }
                .map { ($0, [UInt8]()) }
            files.append((Replacement.originName, Array(origin.utf8)))
            files.append((Replacement.topologyName, try Files.read(staged.topologyFile)))
            files.append((Arrival.fileName, arrival.json.serialized()))
            for (name, bytes) in files { try Files.write(bytes, to: staged.path + "/" + name) }
        }
    }

    private static func functions(in folder: String) -> [String] {
        Files.names(in: folder).compactMap { name in
            let json = try? JSONValue(parsing: Files.read(folder + "/" + name))
            switch json.flatMap({ FunctionDefinition($0) }) {
            case .command(let words, let directory, let path):
                let command = words.map(StartCommand.quoted).joined(separator: " ")
                return "runs \(command) in \(directory), with PATH=\(path)"
            case .file(let file): return "appends to \(file)"
            case nil: return nil
            }
        }.map(CellText.line)
    }
}
