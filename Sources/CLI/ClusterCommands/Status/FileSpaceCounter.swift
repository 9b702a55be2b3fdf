import OperatingSystem

/// Adds up allocated space as `du` does: it follows no symbolic link and counts each file once.
struct FileSpaceCounter {
    private struct FileID: Hashable {
        let device: dev_t
        let inode: ino_t
    }

    /// False once a file was unreadable or beyond the limit.
    private(set) var isComplete = true
    private var seen: Set<FileID> = []
    private let filesMax: Int

    init(filesMax: Int = 100_000) { self.filesMax = filesMax }

    /// Returns the bytes at and below `root` that no earlier call has counted.
    mutating func countBytes(under root: String) -> UInt64 {
        var bytes: UInt64 = 0
        var waiting = [root]
        while let path = waiting.popLast() {
            guard self.seen.count < self.filesMax else {
                self.isComplete = false
                break
            }
            var status = stat()
            guard lstat(path, &status) == 0 else {
                // Running nodes delete files all the time.
                if errno != ENOENT, errno != ENOTDIR { self.isComplete = false }
                continue
            }
            let file = FileID(device: status.st_dev, inode: status.st_ino)
            guard self.seen.insert(file).inserted else { continue }
            bytes += UInt64(clamping: status.st_blocks) * 512
            guard status.st_mode & S_IFMT == S_IFDIR else { continue }
            if access(path, R_OK) != 0, errno != ENOENT { self.isComplete = false }
            waiting += directoryEntries(path).map { "\(path)/\($0)" }
        }
        return bytes
    }
}
