import OperatingSystem
import PartitionStore

/// The few file operations that a store needs beside RocksDB's own.
enum DataDirectory {
    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    /// Creates a directory and any missing parents.
    static func create(_ path: String) throws(StoreError) {
        var made = ""
        for part in path.split(separator: "/") {
            made += (made.isEmpty && !path.hasPrefix("/") ? "" : "/") + part
            if mkdir(made, 0o755) == 0 {
                try self.syncDirectory(of: made)
            } else if errno != EEXIST {
                throw StoreError(errno: errno, "make directory \(made)")
            }
        }
    }

    /// The names in a directory, sorted; empty when there is none.
    static func listEntries(_ path: String) throws(StoreError) -> [String] {
        guard let directory = opendir(path) else {
            if errno == ENOENT { return [] }
            if errno == ENOTDIR { throw .corrupt("\(path) is not a directory") }
            throw StoreError(errno: errno, "read \(path)")
        }
        defer { closedir(directory) }
        var names: [String] = []
        while let entry = readdir(directory) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != "." && name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    static func readFile(_ path: String) throws(StoreError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0 { throw StoreError(errno: errno, "open \(path)") }
        defer { OperatingSystem.close(descriptor) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = OperatingSystem.read(descriptor, &chunk, chunk.count)
            if count < 0 { throw StoreError(errno: errno, "read \(path)") }
            if count == 0 { return bytes }
            bytes.append(contentsOf: chunk[..<count])
        }
    }

    /// Replaces a file so that a crash leaves the old or the new content, never a mixture.
    static func writeAtomically(_ path: String, contents bytes: [UInt8]) throws(StoreError) {
        let temporary = path + ".new"
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        if descriptor < 0 { throw StoreError(errno: errno, "write \(temporary)") }
        let written = write(descriptor, bytes, bytes.count)
        let failure = written < 0 || fsync(descriptor) != 0 ? errno : 0
        OperatingSystem.close(descriptor)
        if failure != 0 || written < bytes.count {
            unlink(temporary)
            throw StoreError(errno: failure != 0 ? failure : ENOSPC, "write \(temporary)")
        }
        if rename(temporary, path) != 0 { throw StoreError(errno: errno, "rename to \(path)") }
        try self.syncDirectory(of: path)
    }

    /// Bytes that this user may still write to the file system of a path, and its size.
    static func diskSpace(_ path: String) throws(StoreError) -> (free: UInt64, size: UInt64) {
        var state = statvfs()
        guard statvfs(path, &state) == 0 else { throw StoreError(errno: errno, "stat \(path)") }
        let unit = UInt64(state.f_frsize)
        return (UInt64(state.f_bavail) * unit, UInt64(state.f_blocks) * unit)
    }

    /// Returns the PID that holds RocksDB's lock on a directory, if the kernel reports one.
    static func lockHolder(_ path: String) -> Int32? {
        let descriptor = open(path + "/LOCK", O_RDWR | O_CLOEXEC)
        if descriptor < 0 { return nil }
        defer { OperatingSystem.close(descriptor) }
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        lock.l_whence = Int16(SEEK_SET)
        guard fcntl(descriptor, F_GETLK, &lock) == 0, lock.l_type != Int16(F_UNLCK) else {
            return nil
        }
        return lock.l_pid
    }

    /// Syncs a file's parent directory, which makes a rename durable.
    static func syncDirectory(of path: String) throws(StoreError) {
        guard let slash = path.lastIndex(of: "/") else { return }
        let directory = String(path[...slash])
        let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if descriptor < 0 { throw StoreError(errno: errno, "open \(directory)") }
        defer { OperatingSystem.close(descriptor) }
        if fsync(descriptor) != 0 { throw StoreError(errno: errno, "sync \(directory)") }
    }
}

func errorText(_ code: Int32) -> String { String(cString: strerror(code)) }
