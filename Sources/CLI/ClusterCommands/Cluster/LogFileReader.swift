import CommandKit
import OperatingSystem

/// Reads the lines that a process appends to a log, which a new start may empty or replace.
struct LogFileReader {
    /// Bounds the memory for one read; earlier lines of a larger log are skipped.
    private static let bytesMax = 16 << 20
    private static let newline = UInt8(ascii: "\n")

    private let path: String
    private var inode: ino_t?
    private var offset = 0

    init(path: String) { self.path = path }

    /// Returns the lines since the previous call, or only the `last` of them.
    mutating func readNewLines(last limit: Int?, includingUnfinished: Bool) throws(ClusterError)
        -> [String]
    {
        // Without O_NONBLOCK, a named pipe in the log's place would block the command.
        let file = open(self.path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else {
            if errno == ENOENT { return [] }
            throw ClusterError(FileError("read", self.path))
        }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw ClusterError(FileError("read", self.path)) }
        let size = Int(status.st_size)
        if status.st_ino != self.inode || size < self.offset { self.offset = 0 }
        self.inode = status.st_ino
        guard size > self.offset else { return [] }

        let start = max(self.offset, size - Self.bytesMax)
        var bytes = [UInt8](repeating: 0, count: size - start)
        let count = pread(file, &bytes, bytes.count, off_t(start))
        guard count >= 0 else { throw ClusterError(FileError("read", self.path)) }
        var lines = bytes.prefix(count).split(
            separator: Self.newline,
            omittingEmptySubsequences: false
        )
        let isCut = start > self.offset
        self.offset = start + count
        if let unfinished = lines.last, unfinished.isEmpty || !includingUnfinished {
            self.offset -= lines.removeLast().count
        }
        let whole = lines.dropFirst(isCut ? 1 : 0)
        let texts = whole.suffix(limit ?? whole.count).map { String(decoding: $0, as: UTF8.self) }
        let isShort = isCut && whole.count < limit ?? .max
        return (isShort ? ["(earlier lines are in \(self.path))"] : []) + texts
    }
}
