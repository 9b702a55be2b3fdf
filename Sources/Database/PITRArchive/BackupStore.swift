public import PartitionStore
public import Primitives

/// Read access to the table snapshots and log files of one archive or backup.
public protocol BackupStore: AnyObject {
    /// Returns the log files and their current sizes.
    func listLogFiles() throws(ArchiveError) -> [(file: ArchiveFile, bytes: Int)]

    /// Reads a byte range; the result is short at the end of the file and empty for a deleted file.
    func readArchiveBytes(_ file: ArchiveFile, _ range: Range<Int>) throws(ArchiveError) -> [UInt8]

    /// Returns the manifest of each completed snapshot, as ``TableBaseSnapshot/encoded``.
    func snapshotManifests() throws(ArchiveError) -> [[UInt8]]

    /// Opens one node's checkpoint in a snapshot.
    func openCheckpoint(_ name: String, inSnapshot copy: UInt64) throws(ArchiveError)
        -> any ReadableStore
}

/// The reason why a table cannot be restored to a given time.
public enum ArchiveError: Error, Equatable, Sendable {
    /// The time precedes the oldest snapshot.
    case tooEarly(earliest: WallTime)
    /// The archived logs do not reach the time yet.
    case unreached(latest: WallTime?)
    /// Stored data is corrupt or missing.
    case corrupt(String)
    case io(String)

    public init(_ error: StoreError) {
        switch error {
        case .corrupt(let text): self = .corrupt(text)
        case .io(let text), .noSpace(let text): self = .io(text)
        }
    }
}
