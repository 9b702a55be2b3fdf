import CommandKit
import OperatingSystem

/// A log that moves to `PATH.1` when it is full, replacing the older part.
struct RotatingLog {
    private let path: String
    private let file: Int32
    private var size: Int

    private static let bytesMax = 4 << 20
    private static let tailBytes = 2_000
    private static let tailLines = 12

    init(path: String) {
        self.path = path
        self.file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        self.size = Files.size(path)
    }

    /// Drops the bytes if the disk is full, so that the service keeps running.
    mutating func append(_ bytes: [UInt8]) {
        if self.size + bytes.count > Self.bytesMax {
            close(self.file)
            rename(self.path, self.path + ".1")
            self = RotatingLog(path: self.path)
        }
        if Files.write(bytes, to: self.file) { self.size += bytes.count }
    }

    static func readLastLines(at path: String) -> String {
        let bytes = [path + ".1", path].flatMap { Files.readTail($0, limit: self.tailBytes) }
            .map { $0 == UInt8(ascii: "\t") ? UInt8(ascii: " ") : $0 }
        return String(decoding: bytes.suffix(self.tailBytes), as: UTF8.self)
            .split(whereSeparator: \.isNewline).suffix(self.tailLines).joined(separator: "\n")
    }
}
