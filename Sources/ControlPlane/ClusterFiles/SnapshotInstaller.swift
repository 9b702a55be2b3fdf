public import CommandKit

/// Atomically replaces a cluster's files with those of a snapshot.
///
/// One rename is the commit point. The next start completes a committed replacement, and the old
/// files are deleted only after the new ones have served.
public struct SnapshotInstaller: Sendable {
    private let directory: ClusterDirectory

    /// The file with the name of the cluster that created the data, which the data keeps.
    public static let originName = "origin"
    /// The snapshot's topology, for starts that name no other.
    public static let topologyName = "snapshot.yaml"

    public init(in directory: ClusterDirectory) { self.directory = directory }

    /// The folder in which commands stage files, in a subfolder per process id.
    public var staging: String { self.directory.path + "/staging" }
    public var topology: String { self.directory.path + "/" + Self.topologyName }
    public var replacedFilesPath: String { self.directory.path + "/former" }
    private var committedPath: String { self.directory.path + "/loading" }

    public var origin: String? {
        let bytes = try? Files.read(self.directory.path + "/" + Self.originName)
        return bytes.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Commits the staged folder: its entries will replace those of the same name, even after a
    /// crash.
    public func commit(staged: String) throws(FileError) {
        try Files.remove(self.committedPath)
        try Files.remove(self.replacedFilesPath)
        try Files.move(staged, to: self.committedPath)
    }

    /// Completes a committed replacement, if any; no process may be using the files.
    public func finishPendingInstall() throws(FileError) {
        guard Files.exists(self.committedPath) else { return }
        try Files.createDirectory(self.replacedFilesPath)
        // The commit must be durable before any of the moves below.
        try Files.sync(self.directory.path)
        for name in Files.entryNames(in: self.committedPath) {
            let target = self.directory.path + "/" + name
            if Files.exists(target) {
                try Files.remove(self.replacedFilesPath + "/" + name)
                try Files.move(target, to: self.replacedFilesPath + "/" + name)
            }
            try Files.move(self.committedPath + "/" + name, to: target)
        }
        try Files.remove(self.committedPath)
        try Files.sync(self.directory.path)
    }
}
