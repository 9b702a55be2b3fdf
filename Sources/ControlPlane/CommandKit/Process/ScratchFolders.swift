import OperatingSystem
import Synchronization

/// The folders whose contents need not survive a power cut, and which ``Files`` never syncs.
///
/// A cluster in such a folder is temporary. The command that starts one names the folder in an
/// environment variable, which all of the cluster's processes inherit. Because the variable holds a
/// path, it cannot affect another cluster, or a file that is saved elsewhere.
public enum ScratchFolders {
    public static let variable = "ATOLL_SCRATCH"

    private static let folders = Mutex<[String]>(
        getenv(Self.variable).map { Self.prefixes(of: String(cString: $0)) } ?? []
    )

    /// Adds a folder for this process only.
    public static func add(_ folder: String) {
        let prefixes = self.prefixes(of: folder)
        self.folders.withLock { $0 += prefixes }
    }

    /// Whether a path is one of the folders, or is inside one.
    public static func contain(_ path: String) -> Bool {
        let path = Files.absolutePath(path) + "/"
        return self.folders.withLock { $0.contains(where: path.hasPrefix) }
    }

    /// Returns the two spellings with which paths inside a folder can begin.
    private static func prefixes(of folder: String) -> [String] {
        guard !folder.isEmpty else { return [] }
        return [Files.absolutePath(folder) + "/", Files.resolvingSymlinks(folder) + "/"]
    }
}
