import CommandKit
import Glibc

/// Remembers a file of keys while its cluster runs.
///
/// Nodes have read it, and would go on acknowledging what nobody can decrypt after they have ended.
public struct KeyKeeper {
    private let path: String
    private var bytes: [UInt8] = []
    /// The keys were put on another disk, and are not to come back to this one.
    private var wasLink = false
    private var isMissed = false

    init(_ path: String) { self.path = path }

    /// Writes the file again if it was deleted; returns what people are to hear, once.
    public mutating func keep() -> String? {
        if let bytes = try? Files.read(self.path) {
            if !bytes.isEmpty { self.bytes = bytes }
            var status = stat()
            self.wasLink = lstat(self.path, &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
            self.isMissed = false
            return nil
        }
        guard Files.isGone(self.path), !self.bytes.isEmpty else { return nil }
        if !self.wasLink, (try? Files.createSecret(self.bytes, at: self.path)) == true {
            return "\(self.path) was deleted while the cluster was running and has been restored"
        }
        defer { self.isMissed = true }
        return self.isMissed ? nil : "\(self.path) is missing; restore it, or nodes cannot restart"
    }
}

extension Files {
    /// Makes a file that its owner alone can read, and returns once it is on disk.
    ///
    /// - Returns: false when there is one already, which stays.
    static func createSecret(_ bytes: [UInt8], at path: String) throws(FileError) -> Bool {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else {
            if errno == EEXIST { return false }
            throw FileError("make", path)
        }
        defer { close(file) }
        guard self.write(bytes, to: file), fsync(file) == 0 else {
            let error = FileError("write", path)
            unlink(path)
            throw error
        }
        return true
    }
}
