public import EventLoop
import OperatingSystem
import Topology
import UserText

/// A failed file operation and its `errno`.
public struct FileError: Error, Equatable, Sendable, CustomStringConvertible {
    public var operation: String
    public var path: String
    public var code: Int32

    /// Captures the `errno` of the system call that has just failed.
    public init(_ operation: String, _ path: String) {
        self.init(operation: operation, path: path, code: errno)
    }

    public init(operation: String, path: String, code: Int32) {
        self.operation = operation
        self.path = path
        self.code = code
    }

    public var description: String {
        "cannot \(self.operation) \(self.path): \(String(cString: strerror(self.code)))"
    }
}

/// The few file operations that commands need, without Foundation.
///
/// `exists`, `size`, `read`, `entryNames` and `absolutePath` also accept the paths of
/// `BuiltInFiles`.
public enum Files {
    public static func exists(_ path: String) -> Bool {
        BuiltInFiles.contains(path) || access(path, F_OK) == 0
    }

    /// Whether a path certainly does not exist, as opposed to being inaccessible.
    public static func isMissing(_ path: String) -> Bool {
        access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR)
    }

    /// When a file was last written, in nanoseconds since 1970; zero when there is none.
    public static func modificationTime(_ path: String) -> Int {
        var information = stat()
        guard stat(path, &information) == 0 else { return 0 }
        let time = information.modificationTime
        return time.seconds * 1_000_000_000 + time.nanoseconds
    }

    /// Returns a path's parent directory.
    public static func parentDirectory(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    public static func isDirectory(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    /// Returns a file's size, following symbolic links; zero for a device or a missing file.
    public static func size(_ path: String) -> Int {
        if let bytes = BuiltInFiles.bytes(at: path) { return bytes.count }
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
            ? Int(status.st_size) : 0
    }

    /// Device and number, which stay when a file is renamed; nil where there is none.
    public static func inode(_ path: String) -> String? {
        var status = stat()
        return stat(path, &status) == 0 ? "\(status.st_dev):\(status.st_ino)" : nil
    }

    /// The whole file.
    public static func read(_ path: String) throws(FileError) -> [UInt8] {
        if let bytes = BuiltInFiles.bytes(at: path) { return bytes }
        guard let bytes = readFileBytes(path) else { throw FileError("read", path) }
        return bytes
    }

    /// At most the last `limit` bytes of a file; nothing when it cannot be read.
    public static func readTail(_ path: String, limit: Int) -> [UInt8] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        let size = Int(lseek(file, 0, SEEK_END))
        lseek(file, off_t(max(0, size - limit)), SEEK_SET)
        var bytes = [UInt8](repeating: 0, count: min(limit, max(0, size)))
        let count = OperatingSystem.read(file, &bytes, bytes.count)
        return Array(bytes.prefix(max(0, count)))
    }

    /// Returns the last non-empty line appended to a log after it had the given size.
    ///
    /// Indented lines are continuations and are skipped.
    public static func lastLine(_ path: String, after size: Int = 0) -> String? {
        let written = self.size(path) - size
        guard written > 0 else { return nil }
        let text = String(decoding: self.readTail(path, limit: min(written, 4_096)), as: UTF8.self)
        return text.split(separator: "\n").last { $0.first != " " }.map(String.init)
    }

    /// Replaces a file atomically and durably, or writes directly to a special file such as a pipe.
    public static func write(_ bytes: [UInt8], to path: String) throws(FileError) {
        let path = self.resolvingSymlinks(path)
        var status = stat()
        if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            return try self.writeInPlace(bytes, to: path)
        }
        let temporary = path + ".new"
        let file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw FileError("write", temporary) }
        guard self.write(bytes, to: file), ScratchFolders.contain(path) || fsync(file) == 0 else {
            let error = FileError("write", temporary)
            close(file)
            unlink(temporary)
            throw error
        }
        close(file)
        guard rename(temporary, path) == 0 else {
            let error = FileError("write", path)
            unlink(temporary)
            throw error
        }
        try self.syncName(of: path)
    }

    /// Writes a file only if it differs, so that an unchanged file needs no free space.
    public static func writeIfChanged(_ bytes: [UInt8], to path: String) throws(FileError) {
        guard self.size(path) != bytes.count || (try? self.read(path)) != bytes else { return }
        try self.write(bytes, to: path)
    }

    /// Makes a file's contents, or a directory's entries, survive a power cut.
    public static func sync(_ path: String) throws(FileError) {
        guard !ScratchFolders.contain(path) else { return }
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw FileError("sync", path) }
        defer { close(file) }
        guard fsync(file) == 0 else { throw FileError("sync", path) }
    }

    /// Makes a new name survive a power cut, if its directory can be synced at all.
    public static func syncName(of path: String) throws(FileError) {
        do {
            try self.sync(self.parentDirectory(of: path))
        } catch {
            // A directory can be writable but not readable, and some file systems sync only files.
            guard error.code == EACCES || error.code == EINVAL else { throw error }
        }
    }

    /// Syncs a file, or a directory and everything in it.
    public static func syncTree(_ path: String) throws(FileError) {
        if self.isDirectory(path) {
            for name in self.entryNames(in: path) { try self.syncTree(path + "/" + name) }
        }
        try self.sync(path)
    }

    /// Creates a file atomically.
    ///
    /// - Returns: false if the file exists, in which case it is unchanged.
    public static func createIfAbsent(_ bytes: [UInt8], at path: String) throws(FileError) -> Bool {
        let temporary = "\(path).\(getpid())"
        try self.write(bytes, to: temporary)
        defer { unlink(temporary) }
        if link(temporary, path) == 0 {
            try self.syncName(of: path)
            return true
        }
        guard errno == EEXIST else { throw FileError("write", path) }
        return false
    }

    private static func writeInPlace(_ bytes: [UInt8], to path: String) throws(FileError) {
        let file = open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw FileError("write", path) }
        defer { close(file) }
        guard self.write(bytes, to: file) else { throw FileError("write", path) }
    }

    /// Writes all bytes to a descriptor; returns false and sets `errno` on failure.
    @discardableResult
    public static func write(_ bytes: [UInt8], to file: Int32) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes {
                OperatingSystem.write(file, $0.baseAddress, $0.count)
            }
            if count < 0 && errno == EINTR { continue }
            if count < 0 && errno == EAGAIN {
                // The descriptor is a non-blocking pipe.
                var descriptor = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
                poll(&descriptor, 1, -1)
                continue
            }
            guard count > 0 else { return false }
            rest.removeFirst(count)
        }
        return true
    }

    public static func move(_ path: String, to target: String) throws(FileError) {
        guard rename(path, target) == 0 else { throw FileError("move", path) }
    }

    /// Opens a file that a process is to append its output to.
    public static func openLog(_ path: String) throws(LoopError) -> Int32 {
        let file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        guard file >= 0 else {
            let reason = String(cString: strerror(errno))
            throw LoopError(code: -errno, description: "cannot write \(path): \(reason)")
        }
        return file
    }

    /// Creates a directory and those above it.
    public static func createDirectory(_ path: String) throws(FileError) {
        if self.isDirectory(path) { return }
        if let slash = path.lastIndex(of: "/"), slash > path.startIndex {
            try self.createDirectory(String(path[..<slash]))
        }
        // Many commands can be the first to create `.atoll`, which is private and never in git.
        let isAtollsOwn = path.split(separator: "/").last == ".atoll"
        if mkdir(path, isAtollsOwn ? 0o700 : 0o755) != 0 && errno != EEXIST {
            throw FileError("create directory", path)
        }
        try self.syncName(of: path)
        if isAtollsOwn { try? self.write(Array("*\n".utf8), to: path + "/.gitignore") }
    }

    /// Deletes a file or a directory tree; a missing path is not an error.
    public static func remove(_ path: String) throws(FileError) {
        var status = stat()
        guard lstat(path, &status) == 0 else { return }
        if status.st_mode & S_IFMT == S_IFDIR {
            for name in self.entryNames(in: path) { try self.remove(path + "/" + name) }
            guard rmdir(path) == 0 else { throw FileError("delete", path) }
        } else {
            guard unlink(path) == 0 || errno == ENOENT else { throw FileError("delete", path) }
        }
    }

    /// Returns a directory's sorted entries; empty if it is unreadable.
    public static func entryNames(in directory: String) -> [String] {
        (BuiltInFiles.fileNames(in: directory) + directoryEntries(directory)).sorted()
    }

    /// Returns the canonical path of an existing file, or else the path unchanged.
    public static func resolvingSymlinks(_ path: String) -> String {
        guard let resolved = realpath(path, nil) else { return path }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    public static var currentDirectory: String {
        guard let path = getcwd(nil, 0) else { return "." }
        defer { free(path) }
        return String(cString: path)
    }

    /// The path from the root directory, for processes that may run elsewhere.
    public static func absolutePath(_ path: String) -> String {
        path.hasPrefix("/") || BuiltInFiles.contains(path)
            ? path : self.currentDirectory + "/" + path
    }
}
