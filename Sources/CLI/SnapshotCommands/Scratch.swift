import CommandKit
import Glibc

/// A folder that is this process's own; what a killed one has left is deleted by the next.
final class Scratch {
    let number = getpid()
    let path: String

    init(in parent: String) throws(ClusterError) {
        let path = "\(parent)/\(self.number)"
        self.path = path
        for name in Files.names(in: parent) where !ProcessTable.isAlive(Int32(name) ?? 0) {
            try? Files.remove(parent + "/" + name)
        }
        try attempt {
            try Files.remove(path)
            try Files.createDirectory(path)
        }
        // Whose data will lie in it is not known yet: they may be of a closed cluster.
        guard chmod(path, 0o700) == 0 else { throw ClusterError(file: FileError("close", path)) }
    }

    deinit { try? Files.remove(self.path) }
}
