import PartitionStore

/// Detects a nearly full disk before RocksDB runs out of space.
///
/// It queries the file system after each megabyte written, and before every write while space is
/// low.
struct FreeSpaceMonitor {
    private static let uncheckedBytesMax = 1 << 20

    private let path: String
    private let bytesMin: Int
    private var uncheckedBytes = FreeSpaceMonitor.uncheckedBytesMax

    init(_ path: String, bytesMin: Int) {
        self.path = path
        self.bytesMin = bytesMin
    }

    /// Counts a write and, if a check is due, throws `noSpace` when space is low.
    mutating func admitWrite(bytes byteCount: Int) throws(StoreError) {
        self.uncheckedBytes += byteCount
        if self.uncheckedBytes < Self.uncheckedBytesMax { return }
        try self.requireFreeSpace(bytes: byteCount)
        self.uncheckedBytes = 0
    }

    /// Throws `noSpace` when a write of some bytes would leave too little.
    func requireFreeSpace(bytes byteCount: Int) throws(StoreError) {
        if self.bytesMin == 0 { return }
        let (free, size) = try DataDirectory.diskSpace(self.path)
        // Reserve at most half of a small disk.
        let needed = min(UInt64(self.bytesMin), size / 2) + UInt64(byteCount)
        guard free < needed else { return }
        throw .noSpace(
            "\(self.path): \(free >> 10) KB are free, and writes need \(needed >> 10) KB"
        )
    }
}
