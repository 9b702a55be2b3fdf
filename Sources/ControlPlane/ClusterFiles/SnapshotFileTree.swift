import Ciphers
public import CommandKit
import OperatingSystem

/// Copies a cluster's files as cheaply as possible.
///
/// Finished RocksDB SST files are immutable, so they are hard-linked. All other files, even retired
/// journals, can be written again and are copied.
public enum SnapshotFileTree {
    /// A file or a folder.
    public struct Entry: Sendable {
        /// The path relative to the root.
        public var path: String
        /// The file size; nil for a folder.
        public var bytes: Int?
    }

    /// The parts of a cluster's directory that a snapshot includes.
    public static let folders = ["nodes", "vault", "buckets", "services", "functions"]
    public static let files = ["charter", "starts", "topology.yaml", "conflicts", "clocks"]

    private static let chunkBytes = 64 << 10
    /// The last bytes of a table of RocksDB.
    private static let sstMagic: [UInt8] = [0xF7, 0xCF, 0xF4, 0x85, 0xB7, 0x41, 0xE2, 0x88]

    /// Lists the existing snapshot files, each folder before its contents.
    ///
    /// - Throws: for a symbolic link or a device, which is not portable.
    public static func listEntries(in root: String) throws(FileError) -> [Entry] {
        var entries: [Entry] = []
        var waiting = self.files + self.folders
        while let path = waiting.popLast() {
            let fullPath = root + "/" + path
            var status = stat()
            guard lstat(fullPath, &status) == 0 else {
                if errno == ENOENT { continue }
                throw FileError("read", fullPath)
            }
            switch status.st_mode & S_IFMT {
            case S_IFDIR:
                guard access(fullPath, R_OK) == 0 else { throw FileError("read", fullPath) }
                entries.append(Entry(path: path))
                waiting += Files.entryNames(in: fullPath).reversed().map { path + "/" + $0 }
            case S_IFREG: entries.append(Entry(path: path, bytes: Int(status.st_size)))
            default:
                throw FileError(operation: "save the link or device", path: fullPath, code: ENOTSUP)
            }
        }
        return entries
    }

    /// Copies the snapshot files into an empty folder; no process may write to them meanwhile.
    public static func copy(_ root: String, into target: String) throws(FileError) {
        for entry in try self.listEntries(in: root) {
            let (path, name) = (entry.path, entry.path.split(separator: "/").last ?? "")
            let (source, copy) = (root + "/" + path, target + "/" + path)
            guard let bytes = entry.bytes else {
                try Files.createDirectory(copy)
                continue
            }
            let isOfNode = path.hasPrefix("nodes/")
            if isOfNode, name == "node.log" || name.hasPrefix("spare-") { continue }
            // After a reboot, the watermark would make a snapshot look like a power cut.
            if isOfNode, name == "watermark" { continue }
            if path.hasPrefix("functions/"), !name.hasSuffix(".json") { continue }
            if isOfNode || path.hasPrefix("vault/"), name.hasSuffix(".sst"),
                !self.isEncrypted(source)
            {
                // An unfinished SST file is not part of its database yet.
                guard Files.readTail(source, limit: 8) == self.sstMagic else { continue }
                if link(source, copy) == 0 { continue }
            }
            try self.copyFile(source, bytes: bytes, to: copy)
        }
    }

    /// Whether a file is encrypted, in which case its footer cannot be checked without the key.
    private static func isEncrypted(_ path: String) -> Bool {
        FileCipher.isHeader(FileCipher.readHeader(at: path))
    }

    public static func copyFile(_ source: String, bytes: Int, to copy: String) throws(FileError) {
        let file = open(source, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw FileError("read", source) }
        defer { close(file) }
        let isComplete = try self.writeSparseFile(copy, bytes: bytes) { read(file, $0, $1) }
        guard isComplete else { throw FileError(operation: "read", path: source, code: EIO) }
    }

    /// Creates a sparse file from the output of `read`, since a new journal is mostly zeros.
    ///
    /// - Returns: false if the input ended early.
    public static func writeSparseFile(
        _ path: String,
        bytes: Int,
        read: (UnsafeMutableRawPointer, Int) -> Int
    ) throws(FileError) -> Bool {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw FileError("write", path) }
        defer { close(file) }
        let chunk = UnsafeMutableRawPointer.allocate(byteCount: self.chunkBytes, alignment: 16)
        defer { chunk.deallocate() }
        var done = 0
        while done < bytes {
            let count = read(chunk, min(self.chunkBytes, bytes - done))
            guard count > 0 else { return false }
            let isZero = chunk.load(as: UInt8.self) == 0 && memcmp(chunk, chunk + 1, count - 1) == 0
            // A short write does not set `errno`.
            errno = ENOSPC
            guard isZero || pwrite(file, chunk, count, done) == count else {
                throw FileError("write", path)
            }
            done += count
        }
        guard ftruncate(file, bytes) == 0 else { throw FileError("write", path) }
        return true
    }
}
