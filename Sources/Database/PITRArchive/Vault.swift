public import PartitionStore
public import Primitives

/// The files of one archive or of one backup, wherever they lie: copies of a table, and logs.
public protocol Vault: AnyObject {
    /// The files of logs, each with the bytes that it has now.
    func logs() throws(ArchiveError) -> [(file: ArchiveFile, bytes: Int)]

    /// Fewer bytes where the file ends, and none of one that is gone.
    func read(_ file: ArchiveFile, _ range: Range<Int>) throws(ArchiveError) -> [UInt8]

    /// Each copy that was finished, as ``TableCopy/encoded``.
    func copies() throws(ArchiveError) -> [[UInt8]]

    /// A node's store as it was copied.
    func store(_ name: String, of copy: UInt64) throws(ArchiveError) -> any ReadableStore
}

/// Why a table cannot be had as it was at a moment.
public enum ArchiveError: Error, Equatable, Sendable {
    /// No copy is as old.
    case tooEarly(earliest: WallTime)
    /// The logs that follow the copy end before the moment, so far.
    case unreached(latest: WallTime?)
    /// Something is not as it was written.
    case damaged(String)
    case io(String)

    public init(_ error: StoreError) {
        switch error {
        case .corrupt(let text): self = .damaged(text)
        case .io(let text), .noSpace(let text): self = .io(text)
        }
    }
}
