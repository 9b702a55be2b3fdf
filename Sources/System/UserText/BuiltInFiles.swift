import Primitives

/// The topologies and experiments embedded in the binary, addressed as read-only files.
///
/// A path such as `built-in:/topologies/local.yaml` is valid in every Atoll process, so it can be
/// stored or passed on a command line like the path of a real file.
public enum BuiltInFiles {
    private static let root = "built-in:/"
    public static let topologies = root + "topologies"
    public static let experiments = root + "experiments"

    public static func contains(_ path: String) -> Bool {
        path.hasPrefix(self.root) && EmbeddedFiles.names.contains(self.embeddedName(forPath: path))
    }

    /// The file's contents, or nil if the path does not name a built-in file.
    public static func bytes(at path: String) -> [UInt8]? {
        self.contains(path) ? EmbeddedFiles.bytes(of: self.embeddedName(forPath: path)) : nil
    }

    /// The files directly inside a built-in folder; any other folder has none.
    public static func fileNames(in folder: String) -> [String] {
        guard folder.hasPrefix(self.root) else { return [] }
        let prefix = self.embeddedName(forPath: folder) + "/"
        return EmbeddedFiles.names.filter { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }.filter { !$0.contains("/") }
    }

    private static func embeddedName(forPath path: String) -> String {
        String(path.dropFirst(self.root.count))
    }
}
