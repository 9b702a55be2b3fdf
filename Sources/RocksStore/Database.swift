import CRocksDB
import Glibc
import Journaling
import Tables

/// An open RocksDB database.
final class Database {
    let options: RocksOptions
    let pointer: OpaquePointer

    init(_ path: String, _ settings: RocksSettings, create: Bool) throws(StoreError) {
        let options = try RocksOptions(settings, create: create)
        let directory = "\(path)/db"
        let opened: OpaquePointer?
        do throws(StoreError) {
            opened = try attempt { rocksdb_open(options.all, directory, $0) }
        } catch {
            throw Self.explained(error, path, directory)
        }
        guard let opened else { throw .io("\(directory): RocksDB returned no database") }
        Self.lowerCompactionPriority()
        self.options = options
        self.pointer = opened
    }

    deinit {
        rocksdb_cancel_all_background_work(self.pointer, 1)
        rocksdb_close(self.pointer)
    }

    func measure(_ property: String) -> Int {
        var value: UInt64 = 0
        guard rocksdb_property_int(self.pointer, property, &value) == 0 else { return 0 }
        return Int(clamping: value)
    }

    /// Lets the loop run before compactions when they want the same core.
    private static func lowerCompactionPriority() {
        // The default environment is one object of the process; this frees only our reference to
        // it.
        let environment = rocksdb_create_default_env()
        rocksdb_env_lower_thread_pool_cpu_priority(environment)
        rocksdb_env_destroy(environment)
    }

    /// Says what to do about a directory that RocksDB does not open.
    private static func explained(
        _ error: StoreError,
        _ path: String,
        _ directory: String
    ) -> StoreError {
        switch error {
        case .io(let text) where text.contains("While lock file") || text.contains("lock hold by"):
            let holder = DataDirectory.lockHolder(directory).map { "process \($0)" }
            return .io(
                "\(path) is in use by \(holder ?? "another process"); stop it, or choose another "
                    + "directory"
            )
        case .io(let text)
        where [ENOENT, EISDIR].contains(where: { text.hasSuffix(errorText($0)) }):
            return .corrupt("\(path) is damaged (\(text)); \(refillAdvice)")
        case .corrupt(let text):
            return .corrupt("\(path) is damaged (\(text)); \(refillAdvice)")
        case .noSpace(let text):
            return .noSpace("\(path): no space to open the database (\(text))")
        case .io(let text):
            return .io("\(path): \(text)")
        }
    }
}
