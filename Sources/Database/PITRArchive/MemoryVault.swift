public import PartitionStore

/// A ``Vault`` in memory, of simulations and tests, which may do to its files what disks do.
public final class MemoryVault: Vault {
    /// Nodes' stores by their names, and which partition lies where.
    public struct Copy {
        public var manifest: [UInt8]
        public var stores: [String: MemoryStore]
    }

    public var files: [ArchiveFile: [UInt8]] = [:]
    public var kept: [UInt64: Copy] = [:]

    public init() {}

    /// One that has only what a table is read from, as a backup does.
    public init(_ table: PointInTime, of source: MemoryVault) {
        for file in table.files { self.files[file] = source.files[file] }
        self.kept[table.copy.id] = source.kept[table.copy.id]
    }

    public func keep(_ copy: TableCopy, _ stores: [String: MemoryStore]) {
        self.kept[copy.id] = Copy(manifest: copy.encoded, stores: stores)
    }

    // MARK: Vault

    public func logs() -> [(file: ArchiveFile, bytes: Int)] {
        self.files.map { ($0.key, $0.value.count) }
    }

    public func read(_ file: ArchiveFile, _ range: Range<Int>) -> [UInt8] {
        guard let bytes = self.files[file] else { return [] }
        return Array(bytes[range.clamped(to: bytes.indices)])
    }

    public func copies() -> [[UInt8]] { self.kept.values.map(\.manifest) }

    public func store(_ name: String, of copy: UInt64) throws(ArchiveError) -> any ReadableStore {
        guard let store = self.kept[copy]?.stores[name] else {
            throw .damaged("the copy of \(name) is gone")
        }
        return store
    }
}
