import CommandKit
import OperatingSystem

/// Caches a key file while its cluster runs, to restore it if it is deleted.
///
/// Otherwise running nodes would keep acknowledging writes that cannot be decrypted after they
/// exit.
public struct KeyFileMonitor {
    private let path: String
    private var bytes: [UInt8] = []
    /// Whether the file was a symbolic link; keys kept on another disk must not be written here.
    private var wasLink = false
    private var hasReportedMissing = false

    init(_ path: String) { self.path = path }

    /// Restores the file if it was deleted, and returns a warning once.
    public mutating func restoreIfDeleted() -> String? {
        if let bytes = try? Files.read(self.path) {
            if !bytes.isEmpty { self.bytes = bytes }
            var status = stat()
            self.wasLink = lstat(self.path, &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
            self.hasReportedMissing = false
            return nil
        }
        guard Files.isMissing(self.path), !self.bytes.isEmpty else { return nil }
        if !self.wasLink, (try? Files.createPrivateFile(self.bytes, at: self.path)) == true {
            return "\(self.path) was deleted while the cluster was running and has been restored"
        }
        defer { self.hasReportedMissing = true }
        return self.hasReportedMissing
            ? nil : "\(self.path) is missing; restore it, or nodes cannot restart"
    }
}

extension Files {
    /// Makes a file that its owner alone can read, and returns once it is on disk.
    ///
    /// - Returns: false when there is one already, which stays.
    static func createPrivateFile(_ bytes: [UInt8], at path: String) throws(FileError) -> Bool {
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
        try self.syncName(of: path)
        return true
    }
}
