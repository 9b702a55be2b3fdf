import OperatingSystem
import PartitionStore
import Synchronization

/// Rejects a second open of a data directory in this process, without touching RocksDB's lock file.
///
/// That lock is a POSIX record lock, which a process loses when it closes any descriptor of the
/// file. RocksDB also does not recognize a second path to a directory that it has open.
final class OpenDirectoryClaim {
    private static let claimed = Mutex<Set<String>>([])

    private let path: String

    init(_ path: String) throws(StoreError) {
        let resolved = realpath(path, nil)
        defer { free(resolved) }
        let canonical = resolved.map { String(cString: $0) } ?? path
        guard Self.claimed.withLock({ $0.insert(canonical).inserted }) else {
            throw .io("\(path) is in use by this process; close it before opening it again")
        }
        self.path = canonical
    }

    deinit {
        let path = self.path
        Self.claimed.withLock { _ = $0.remove(path) }
    }
}
