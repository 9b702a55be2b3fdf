import ClusterFiles
import CommandKit
import Topology

/// Records whether a cluster's tables and setup are complete.
///
/// The record is pending from before the cluster's first file until the setup has succeeded. A
/// cluster with a pending record has never been ready, so the next start replaces its data.
struct SetupRecord {
    private static let pendingText = Array("pending\n".utf8)

    let directory: ClusterDirectory

    /// The folder for the setup's output and temporary files.
    var folder: String { self.directory.path + "/setup" }
    var log: String { self.folder + "/log" }
    private var path: String { self.directory.path + "/setup.state" }
    private var text: [UInt8]? { try? Files.read(self.path) }

    /// Whether the data is that of an incomplete setup, and no snapshot has replaced it since.
    var isPending: Bool {
        self.text == Self.pendingText && StartupAfterSnapshotLoad(in: self.directory) == nil
    }

    /// Whether the last start with a project's file had this setup command.
    func hasSeen(_ setup: String) -> Bool { self.text == Self.digest(of: setup) }

    /// Updates the record around `prepareDirectory`, which deletes the old data if `startsFresh`.
    ///
    /// The record is pending whenever a kill would leave data that is not completely set up.
    func prepare(
        startsFresh: Bool,
        hasProject: Bool,
        around prepareDirectory: () throws(ClusterError) -> Void
    ) throws(ClusterError) {
        guard startsFresh, hasProject else {
            try prepareDirectory()
            if startsFresh || self.text == Self.pendingText { try self.complete(setup: nil) }
            return
        }
        StartupAfterSnapshotLoad.cleanUp(in: self.directory)
        do { try Files.write(Self.pendingText, to: self.path) } catch { throw ClusterError(error) }
        try prepareDirectory()
    }

    /// Ends a pending record; `setup` is nil for a cluster without one.
    func complete(setup: String?) throws(ClusterError) {
        do throws(FileError) {
            guard let setup else { return try Files.remove(self.path) }
            try Files.writeIfChanged(Self.digest(of: setup), to: self.path)
        } catch {
            throw ClusterError(error)
        }
    }

    /// A command can contain a secret, so the record has only its digest.
    private static func digest(of setup: String) -> [UInt8] {
        Array((TopologyFiles.digest(Array(setup.utf8)) + "\n").utf8)
    }
}
