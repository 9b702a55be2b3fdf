import Ciphers
import CommandKit
import OperatingSystem
import PITRArchive
import PartitionStore
import Primitives
import RocksStore

/// The folder of one archive or backup.
///
/// - `log/12-4096-3.log`: blocks of a partition's log, which its leader appends
/// - `log/no-quorum`: the table is an MRSC replica that was archived without a quorum
/// - `copies/ID/NODE/`: a copy of a node's store
/// - `copies/ID/manifest`: each partition's location; a copy without it is unfinished
/// - `moment-N`: the earlier restore time that a running restore fell back to
/// - `record.json`: the supervisor's record, from which it rebuilds a lost index
/// - `damaged`: a reader found corruption, so the next copy is due at once
final class BackupStoreFolder: BackupStore {
    let path: String
    let keys: Keychain?
    /// A read-ahead buffer, because blocks are read sequentially and most are short.
    private var chunk: (file: ArchiveFile, range: Range<Int>, bytes: [UInt8])?
    private var opened: (path: String, store: RocksCheckpoint)?

    private static let chunkBytes = 64 << 10
    /// The number of parts in `vault/REGION/backups/ID/copies/ID`.
    private static let copyDepth = 6

    init(_ path: String, _ keys: Keychain?) {
        self.path = path
        self.keys = keys
    }

    /// The length of the encryption header of a log or a manifest.
    private var headerLength: Int { self.keys == nil ? 0 : FileCipher.headerBytes }

    func path(of file: ArchiveFile) -> String { "\(self.path)/log/\(file.text)" }
    func path(ofSnapshot id: UInt64) -> String { "\(self.path)/copies/\(id)" }
    func manifestPath(ofSnapshot id: UInt64) -> String { self.path(ofSnapshot: id) + "/manifest" }

    var corruptionMarker: String { self.path + "/damaged" }

    /// The warnings for every backup, restore or export from this archive.
    var warnings: [String] {
        guard Files.exists(self.path + "/log/no-quorum") else { return [] }
        return ["the MRSC replica lost its quorum, so writes of other regions may be missing"]
    }

    /// Runs a read, and writes the corruption marker if it finds corrupt data.
    func readAndFlagCorruption(_ work: () throws(ArchiveError) -> Void) throws(JobFailure) {
        do {
            try work()
        } catch {
            if case .corrupt = error { try? Files.write([], to: self.corruptionMarker) }
            throw JobFailure(error)
        }
    }

    /// The IDs of all copies, including unfinished ones.
    var copyIDs: [UInt64] { Files.entryNames(in: self.path + "/copies").compactMap { UInt64($0) } }

    func loadRestoreTimeline() throws(JobFailure) -> RestorableTableHistory {
        self.chunk = nil
        return try JobFailure.mapArchiveErrors { () throws(ArchiveError) in
            try RestorableTableHistory(self)
        }
    }

    // MARK: Reading

    func listLogFiles() -> [(file: ArchiveFile, bytes: Int)] {
        Files.entryNames(in: self.path + "/log").compactMap { ArchiveFile($0) }
            .map { ($0, max(0, Files.size(self.path(of: $0)) - self.headerLength)) }
    }

    func readArchiveBytes(_ file: ArchiveFile, _ range: Range<Int>) throws(ArchiveError) -> [UInt8]
    {
        if self.chunk?.file != file || self.chunk?.range.contains(range) != true {
            let path = self.path(of: file)
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            if descriptor < 0, errno == ENOENT { return [] }
            defer { close(descriptor) }
            var bytes = [UInt8](repeating: 0, count: max(range.count, Self.chunkBytes))
            let start = self.headerLength + range.lowerBound
            let count = descriptor < 0 ? -1 : pread(descriptor, &bytes, bytes.count, start)
            guard count >= 0 else {
                throw .io("cannot read \(path): \(String(cString: strerror(errno)))")
            }
            bytes.removeLast(bytes.count - count)
            if self.keys != nil, count > 0 {
                guard
                    let cipher = try self.makeCipher(
                        header: FileCipher.readHeader(of: descriptor),
                        path: path
                    )
                else { throw .corrupt("\(path) does not identify its encryption key") }
                bytes = cipher.applyingKeystream(to: bytes, at: range.lowerBound)
            }
            self.chunk = (file, range.lowerBound..<range.lowerBound + count, bytes)
        }
        guard let chunk = self.chunk else { return [] }
        return Array(
            chunk.bytes.dropFirst(range.lowerBound - chunk.range.lowerBound).prefix(range.count)
        )
    }

    /// Returns a file's cipher, or nil without keys or a header.
    private func makeCipher(header: [UInt8], path: String) throws(ArchiveError) -> FileCipher? {
        guard let keys = self.keys else { return nil }
        do throws(KeyError) {
            return try FileCipher(header: header, keys)
        } catch {
            throw .io("\(path) is \(error.message)")
        }
    }

    func snapshotManifests() throws(ArchiveError) -> [[UInt8]] {
        var manifests: [[UInt8]] = []
        for path in self.copyIDs.map(self.manifestPath) {
            guard let bytes = try? Files.read(path) else { continue }
            // Without a header the manifest is unencrypted or corrupt, which decoding reveals.
            let cipher = try self.makeCipher(
                header: Array(bytes.prefix(self.headerLength)),
                path: path
            )
            manifests.append(
                cipher?.applyingKeystream(to: Array(bytes[self.headerLength...]), at: 0) ?? bytes
            )
        }
        return manifests
    }

    /// Completes a copy by writing its manifest.
    ///
    /// The manifest is encrypted too, because partition boundaries may contain item keys.
    func writeManifest(of copy: TableBaseSnapshot) throws(FileError) {
        let cipher = self.keys.map(FileCipher.init)
        let bytes =
            cipher.map { $0.header + $0.applyingKeystream(to: copy.encoded, at: 0) } ?? copy.encoded
        // The manifest allows older copies to be deleted, so all that it names is synced first.
        try Files.syncTree(self.path(ofSnapshot: copy.id))
        try Files.write(bytes, to: self.manifestPath(ofSnapshot: copy.id))
        // The folders from `copies/` up to the cluster's directory may all be new.
        var folder = self.path(ofSnapshot: copy.id)
        for _ in 0..<Self.copyDepth {
            folder = Files.parentDirectory(of: folder)
            try Files.sync(folder)
        }
    }

    func openCheckpoint(_ name: String, inSnapshot copy: UInt64) throws(ArchiveError)
        -> any ReadableStore
    {
        guard Self.isSafeName(name) else { throw .corrupt("invalid base copy name \(name)") }
        let path = self.path(ofSnapshot: copy) + "/" + name
        if let opened = self.opened, opened.path == path { return opened.store }
        do throws(StoreError) {
            let store = try RocksCheckpoint(path, keys: self.keys)
            self.opened = (path, store)
            return store
        } catch {
            // Treat every error as corruption: RocksDB does not report a missing file as such.
            throw .corrupt("\(path): \(error.message)")
        }
    }

    /// Whether a name stays inside the folder; a backup store may come from an untrusted snapshot.
    private static func isSafeName(_ store: String) -> Bool {
        !store.utf8.contains(UInt8(ascii: "/")) && !store.utf8.contains(0) && store != ".."
    }

    /// The total size of the folder's files, counting hard links once.
    var bytes: Int {
        var sizes: [String: Int] = [:]
        func addFileSizes(_ path: String) {
            if Files.isDirectory(path) {
                for name in Files.entryNames(in: path) { addFileSizes(path + "/" + name) }
            } else if let inode = Files.inode(path) {
                sizes[inode] = Files.size(path)
            }
        }
        addFileSizes(self.path)
        return sizes.values.reduce(0, +)
    }

    // MARK: Changing

    func createDirectories() throws(FileError) {
        try Files.createDirectory(self.path + "/log")
        try Files.createDirectory(self.path + "/copies")
    }

    /// Removes a copy, manifest first, so that a partly removed copy counts as unfinished.
    func remove(snapshot id: UInt64) throws(FileError) {
        try Files.remove(self.manifestPath(ofSnapshot: id))
        try Files.remove(self.path(ofSnapshot: id))
    }

    /// Replaces this folder's contents with hard links to a table in another folder.
    func hardLinkTable(_ table: PointInTimeTable, of source: BackupStoreFolder)
        throws(FileError)
    {
        try Files.remove(self.path)
        try self.createDirectories()
        for file in table.files {
            try Files.hardLinkOrCopy(source.path(of: file), to: self.path(of: file))
        }
        let id = table.snapshot.id
        // Skip unsafe names; a later read reports them as corruption.
        for store in Set(table.snapshot.parts.map(\.store)) where Self.isSafeName(store) {
            let (from, to) = (
                source.path(ofSnapshot: id) + "/" + store, self.path(ofSnapshot: id) + "/" + store
            )
            try Files.createDirectory(to)
            for name in Files.entryNames(in: from) {
                try Files.hardLinkOrCopy("\(from)/\(name)", to: "\(to)/\(name)")
            }
        }
        try Files.syncTree(self.path + "/log")
        try self.writeManifest(of: table.snapshot)
    }
}

extension Files {
    fileprivate static func hardLinkOrCopy(_ path: String, to target: String) throws(FileError) {
        guard OperatingSystem.link(path, target) != 0 else { return }
        try self.write(try self.read(path), to: target)
    }
}
