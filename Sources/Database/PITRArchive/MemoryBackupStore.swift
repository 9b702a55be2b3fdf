public import PartitionStore

/// An in-memory ``BackupStore`` whose files simulations and tests can corrupt.
public final class MemoryBackupStore: BackupStore {
    /// A snapshot's manifest and its node stores by name.
    public struct StoredSnapshot {
        public var manifest: [UInt8]
        public var stores: [String: MemoryStore]
    }

    public var files: [ArchiveFile: [UInt8]] = [:]
    public var snapshots: [UInt64: StoredSnapshot] = [:]

    public init() {}

    /// Creates a store with only the files that `table` needs, like an on-demand backup.
    public init(_ table: PointInTimeTable, of source: MemoryBackupStore) {
        for file in table.files { self.files[file] = source.files[file] }
        self.snapshots[table.snapshot.id] = source.snapshots[table.snapshot.id]
    }

    public func addSnapshot(_ copy: TableBaseSnapshot, _ stores: [String: MemoryStore]) {
        self.snapshots[copy.id] = StoredSnapshot(manifest: copy.encoded, stores: stores)
    }

    // MARK: BackupStore

    public func listLogFiles() -> [(file: ArchiveFile, bytes: Int)] {
        self.files.map { ($0.key, $0.value.count) }
    }

    public func readArchiveBytes(_ file: ArchiveFile, _ range: Range<Int>) -> [UInt8] {
        guard let bytes = self.files[file] else { return [] }
        return Array(bytes[range.clamped(to: bytes.indices)])
    }

    public func snapshotManifests() -> [[UInt8]] { self.snapshots.values.map(\.manifest) }

    public func openCheckpoint(_ name: String, inSnapshot copy: UInt64) throws(ArchiveError)
        -> any ReadableStore
    {
        guard let store = self.snapshots[copy]?.stores[name] else {
            throw .corrupt("the copy of \(name) is gone")
        }
        return store
    }
}
