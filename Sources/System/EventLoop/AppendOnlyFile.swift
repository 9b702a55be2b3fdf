import OperatingSystem

/// A buffered, append-only file, such as a history or an apply log.
///
/// The buffer is written when it reaches ``bytesMax`` and on ``flush()``, which the owner calls
/// from a timer. Written data survives a crash of this process. After the first error all appends
/// are ignored, so the file holds a prefix of the output; ``failure`` has the error.
public final class AppendOnlyFile {
    /// Output that may wait for ``flush()``.
    public static let bytesMax = 256 << 10

    public let path: String
    /// The error that stopped further appends.
    public private(set) var failure: LoopError?
    /// Called once, with ``failure``.
    public var onFailure: ((LoopError) -> Void)?
    private var file: Int32
    private var buffer: [UInt8] = []

    /// Whether it held nothing when it was opened.
    public let isEmpty: Bool

    /// Opens or creates the file, truncating it if `emptied` is set.
    ///
    /// Otherwise it removes a partial last line that a killed writer left.
    public init(_ path: String, emptied: Bool) throws(LoopError) {
        self.path = path
        let flags = O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | (emptied ? O_TRUNC : 0)
        let file = open(path, flags, 0o644)
        if file < 0 { throw LoopError(-errno, while: "open \(path)") }
        let end = Int(lseek(file, 0, SEEK_END))
        let size = Self.lengthOfCompleteLines(of: file, size: end)
        if size < end, ftruncate(file, off_t(size)) != 0 {
            let code = -errno
            OperatingSystem.close(file)
            throw LoopError(code, while: "shorten \(path)")
        }
        self.file = file
        self.isEmpty = size <= 0
        self.buffer.reserveCapacity(Self.bytesMax)
    }

    /// The bytes up to the last line's end.
    private static func lengthOfCompleteLines(of file: Int32, size: Int) -> Int {
        var end = size
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while end > 0 {
            let start = max(0, end - chunk.count)
            let count = pread(file, &chunk, end - start, off_t(start))
            guard count == end - start else { return end }
            if let newline = chunk[..<count].lastIndex(of: UInt8(ascii: "\n")) {
                return start + newline + 1
            }
            end = start
        }
        return 0
    }

    deinit { self.close() }

    /// The file's size, excluding buffered output.
    public var size: Int { self.file >= 0 ? max(0, Int(lseek(self.file, 0, SEEK_END))) : 0 }

    /// Reads back a part of the file; less of it where the file ends.
    public func read(_ range: Range<Int>) throws(LoopError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: range.count)
        var taken = 0
        while taken < bytes.count {
            let count = bytes.withUnsafeMutableBytes {
                pread(
                    self.file,
                    $0.baseAddress.map { $0 + taken },
                    range.count - taken,
                    off_t(range.lowerBound + taken)
                )
            }
            if count < 0 && errno == EINTR { continue }
            if count < 0 { throw LoopError(-errno, while: "read \(self.path)") }
            if count == 0 { break }
            taken += count
        }
        return Array(bytes[..<taken])
    }

    /// Lets an encoder append straight to the buffer.
    public func append(_ body: (inout [UInt8]) -> Void) {
        guard self.file >= 0 else { return }
        body(&self.buffer)
        if self.buffer.count >= Self.bytesMax { self.flush() }
    }

    /// Writes the buffer to the kernel.
    public func flush() {
        guard self.file >= 0, !self.buffer.isEmpty else { return }
        var failed: Int32 = 0
        self.buffer.withUnsafeBytes { bytes in
            var rest = bytes[...]
            while !rest.isEmpty, failed == 0 {
                let piece = UnsafeRawBufferPointer(rebasing: rest)
                let count = write(self.file, piece.baseAddress, piece.count)
                if count > 0 {
                    rest = rest.dropFirst(count)
                } else if count == 0 || errno != EINTR {
                    failed = count == 0 ? EIO : errno
                }
            }
        }
        self.buffer.removeAll(keepingCapacity: self.buffer.capacity <= 2 * Self.bytesMax)
        if failed != 0 { self.closeWithError(LoopError(-failed, while: "write \(self.path)")) }
    }

    /// Flushes and closes the file; later appends are ignored.
    public func close() {
        self.flush()
        guard self.file >= 0 else { return }
        OperatingSystem.close(self.file)
        self.file = -1
    }

    private func closeWithError(_ error: LoopError) {
        OperatingSystem.close(self.file)
        self.file = -1
        self.failure = error
        let onFailure = self.onFailure.take()
        onFailure?(error)
    }
}
