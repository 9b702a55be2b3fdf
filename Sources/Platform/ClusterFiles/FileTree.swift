import Ciphers
public import CommandKit
import Glibc

/// Copies of the files that make a cluster, as cheap as they can be.
///
/// RocksDB never changes a table that it has finished, so those are hard links. All else is
/// written on, journals even after they were given up, and is copied.
public enum FileTree {
    /// A file or a folder.
    public struct Entry: Sendable {
        /// Below the root.
        public var path: String
        /// Nil of a folder.
        public var bytes: Int?
    }

    /// What a snapshot holds of a cluster's directory.
    public static let folders = ["nodes", "vault", "buckets", "services", "functions"]
    public static let files = ["charter", "starts", "topology.yaml", "conflicts", "clocks"]

    private static let chunkBytes = 64 << 10
    /// The last bytes of a table of RocksDB.
    private static let tableEnd: [UInt8] = [0xF7, 0xCF, 0xF4, 0x85, 0xB7, 0x41, 0xE2, 0x88]

    /// All of these parts that is there, each folder before what it holds.
    ///
    /// - Throws: at a symbolic link or a device, which would mean something else elsewhere.
    public static func entries(in root: String) throws(FileError) -> [Entry] {
        var entries: [Entry] = []
        var waiting = self.files + self.folders
        while let path = waiting.popLast() {
            let whole = root + "/" + path
            var status = stat()
            guard lstat(whole, &status) == 0 else {
                if errno == ENOENT { continue }
                throw FileError("read", whole)
            }
            switch status.st_mode & S_IFMT {
            case S_IFDIR:
                guard access(whole, R_OK) == 0 else { throw FileError("read", whole) }
                entries.append(Entry(path: path))
                waiting += Files.names(in: whole).reversed().map { path + "/" + $0 }
            case S_IFREG: entries.append(Entry(path: path, bytes: Int(status.st_size)))
            default:
                throw FileError(operation: "save the link or device", path: whole, code: ENOTSUP)
            }
        }
        return entries
    }

    /// Copies all parts into an empty folder; nobody may write to them meanwhile.
    public static func copy(_ root: String, into target: String) throws(FileError) {
        for entry in try self.entries(in: root) {
            let (path, name) = (entry.path, entry.path.split(separator: "/").last ?? "")
            let (source, copy) = (root + "/" + path, target + "/" + path)
            guard let bytes = entry.bytes else {
                try Files.createDirectory(copy)
                continue
            }
            let isOfNode = path.hasPrefix("nodes/")
            if isOfNode, name == "node.log" || name.hasPrefix("spare-") { continue }
            if path.hasPrefix("functions/"), !name.hasSuffix(".json") { continue }
            if isOfNode || path.hasPrefix("vault/"), name.hasSuffix(".sst"),
                !self.isEncrypted(source)
            {
                // One that is still being written is no part of its database yet.
                guard Files.tail(source, limit: 8) == self.tableEnd else { continue }
                if link(source, copy) == 0 { continue }
            }
            try self.copy(source, bytes: bytes, to: copy)
        }
    }

    /// Of such a table nobody can tell without its key whether it is finished.
    private static func isEncrypted(_ path: String) -> Bool {
        FileCipher.isHeader(FileCipher.header(at: path))
    }

    public static func copy(_ source: String, bytes: Int, to copy: String) throws(FileError) {
        let file = open(source, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw FileError("read", source) }
        defer { close(file) }
        let isWhole = try self.make(copy, bytes: bytes) { read(file, $0, $1) }
        guard isWhole else { throw FileError(operation: "read", path: source, code: EIO) }
    }

    /// Makes a new file of what `read` gives, with holes for zeros: most of a young journal.
    ///
    /// - Returns: false when `read` ended before there were so many bytes.
    public static func make(
        _ path: String,
        bytes: Int,
        read: (UnsafeMutableRawPointer, Int) -> Int
    ) throws(FileError) -> Bool {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw FileError("write", path) }
        defer { close(file) }
        let chunk = UnsafeMutableRawPointer.allocate(byteCount: self.chunkBytes, alignment: 16)
        defer { chunk.deallocate() }
        var done = 0
        while done < bytes {
            let count = read(chunk, min(self.chunkBytes, bytes - done))
            guard count > 0 else { return false }
            let isZero = chunk.load(as: UInt8.self) == 0 && memcmp(chunk, chunk + 1, count - 1) == 0
            // A write that is cut short does not say why.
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
