import CommandKit
import OperatingSystem
import Topology
import UserText
import YAML

/// The search path for experiments.
public struct ExperimentFiles {
    /// The folders, in search order.
    var folders: [String]

    /// `scripts/experiments` below the current directory, then below `$ATOLL_HOME`, then built in.
    public static var standard: ExperimentFiles {
        let home = getenv("ATOLL_HOME").map { [String(cString: $0) + "/"] } ?? []
        let folders = ([""] + home).map { $0 + "scripts/experiments" }
        return ExperimentFiles(folders: folders + [BuiltInFiles.experiments])
    }

    /// Resolves a path or an experiment's name to a file.
    func resolvePath(of word: String) throws(TopologyError) -> String {
        if Files.exists(word), !Files.isDirectory(word) { return word }
        let candidates = self.folders.map { "\($0)/\(word).yaml" }.filter {
            !$0.hasPrefix(ScenarioCatalog.folder)
        }
        if let path = candidates.first(where: { Files.exists($0) }) { return path }
        let list = "; built-in experiments are " + self.names.joined(separator: ", ")
        let hint = SpellingSuggestion.didYouMeanSuffix(
            for: word,
            among: self.names,
            otherwise: list
        )
        let diagnostic = TopologyDiagnostic(
            path: word,
            message: "no such file or built-in experiment\(hint)"
        )
        throw TopologyError(diagnostics: [diagnostic])
    }

    /// Reads an experiment or an FIS template as UTF-8 with LF line endings.
    static func readFile(at path: String) throws(TopologyError) -> [UInt8] {
        let limit = FileSizeLimit("an experiment", mebibytes: 1)
        do { return try TextFile(path, limit: limit).bytes } catch { throw TopologyError(error) }
    }

    /// Rejects a pipe, which is empty by the time that the file's kind is known.
    static func requireFile(_ path: String) throws(TopologyError) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFIFO else { return }
        throw TopologyError(InputError(path, "is a pipe", hint: "Save the experiment to a file."))
    }

    /// Returns an experiment's title; empty if it has none or cannot be read.
    public func title(of name: String) -> String {
        let bytes = try? Self.readFile(at: self.resolvePath(of: name))
        let root = bytes.flatMap { try? YAMLParser.parseDocument(in: $0) }
        return root?["title"]?.text ?? ""
    }

    /// All experiments, sorted.
    public var names: [String] {
        let files = self.folders.flatMap { Files.entryNames(in: $0) }.filter {
            $0.hasSuffix(".yaml")
        }
        return Set(files.map { String($0.dropLast(5)) }).sorted()
    }
}
