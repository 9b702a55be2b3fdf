import OperatingSystem
import Primitives
import UserText
import YAML

/// The search path for topology files.
public struct TopologyFiles: Sendable {
    /// The folders, in search order.
    public var folders: [String]

    /// `topologies` below the current directory, then below `$ATOLL_HOME`, then the built-in ones.
    public static var standard: TopologyFiles {
        var folders = ["topologies"]
        if let home = getenv("ATOLL_HOME") {
            let path = String(cString: home)
            if !path.isEmpty { folders.append(path + "/topologies") }
        }
        folders.append(BuiltInFiles.topologies)
        return TopologyFiles(folders: folders)
    }

    public init(folders: [String]) { self.folders = folders }

    /// Resolves a path or a topology's name to a file.
    ///
    /// - Throws: an error that lists the available topologies.
    public func resolvePath(of nameOrPath: String) throws(TopologyError) -> String {
        if nameOrPath.isEmpty { throw self.notFoundError(nameOrPath) }
        if Self.isFolder(nameOrPath) == false { return nameOrPath }
        if nameOrPath.contains("/") || nameOrPath.hasSuffix(".yaml") || nameOrPath.hasSuffix(".yml")
        {
            let reason = Self.isFolder(nameOrPath) == true ? "is a folder" : "no such file"
            throw TopologyError(path: nameOrPath, reason + "; expected a topology name or file")
        }
        for folder in self.folders {
            let path = "\(folder)/\(nameOrPath).yaml"
            if Self.isFolder(path) == false { return path }
        }
        throw self.notFoundError(nameOrPath)
    }

    /// Names of all topologies in the folders, sorted, each once.
    public var names: [String] {
        var names: Set<String> = []
        for folder in self.folders {
            names.formUnion(BuiltInFiles.fileNames(in: folder).map { String($0.dropLast(5)) })
            guard let stream = opendir(folder) else { continue }
            defer { closedir(stream) }
            while let entry = readdir(stream) {
                let file = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                    String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
                }
                if file.hasSuffix(".yaml"), !file.hasPrefix(".") {
                    names.insert(String(file.dropLast(5)))
                }
            }
        }
        return names.sorted()
    }

    private func notFoundError(_ name: String) -> TopologyError {
        let names = self.names
        let folders = self.folders.joined(separator: ", ")
        let known = names.joined(separator: ", ")
        let hint = SpellingSuggestion.didYouMeanSuffix(for: name, among: names, otherwise: "")
        return TopologyError(
            path: "topology \(TopologyReader.quoted(name))",
            names.isEmpty
                ? "not found: there are no topologies in \(folders); specify a file"
                : "not found; specify a file or one of \(known)\(hint)"
        )
    }

    // MARK: Files

    /// Reads a topology file as UTF-8 with LF line endings.
    public static func readFile(at path: String) throws(TopologyError) -> [UInt8] {
        let limit = FileSizeLimit(
            "a topology",
            mebibytes: YAMLParserOptions.topology.bytesMax >> 20
        )
        do { return try TextFile(path, limit: limit).bytes } catch { throw TopologyError(error) }
    }

    /// Returns a short hash by which two copies of a file can be compared.
    public static func digest(_ bytes: [UInt8]) -> String {
        String(XXHash64.hash(bytes), radix: 16)
    }

    /// Whether a path is a folder; nil if it does not exist.
    private static func isFolder(_ path: String) -> Bool? {
        if BuiltInFiles.contains(path) { return false }
        var information = stat()
        guard stat(path, &information) == 0 else { return nil }
        return information.st_mode & S_IFMT == S_IFDIR
    }

}

extension Topology {
    /// Reads the topology that a name or path means.
    ///
    /// `defaultName` is for copies of a file, whose own name says nothing about the cluster.
    public static func load(
        nameOrPath: String,
        defaultName: String? = nil,
        files: TopologyFiles = .standard
    ) throws(TopologyError) -> Topology {
        try TopologySource(nameOrPath: nameOrPath, defaultName: defaultName, files: files).topology
    }
}

/// A topology with the text that it was read from.
public struct TopologySource: Sendable {
    public let topology: Topology
    public let bytes: [UInt8]

    public init(yaml: [UInt8], path: String, defaultName: String? = nil) throws(TopologyError) {
        self.topology = try Topology(yaml: yaml, path: path, defaultName: defaultName)
        self.bytes = yaml
    }

    /// As ``Topology/load(nameOrPath:defaultName:files:)``.
    public init(
        nameOrPath: String,
        defaultName: String? = nil,
        files: TopologyFiles = .standard
    ) throws(TopologyError) {
        let path = try files.resolvePath(of: nameOrPath)
        try self.init(
            yaml: try TopologyFiles.readFile(at: path),
            path: path,
            defaultName: defaultName
        )
    }
}
