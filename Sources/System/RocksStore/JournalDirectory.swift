public import Journaling
import OperatingSystem
public import PartitionStore

/// Stores a node's journal segments as the files `000001.log`, `000002.log` and so on.
///
/// Files start at their full size, and obsolete ones are recycled. Overwriting existing blocks
/// avoids file system metadata updates, and deleting a file can block while the disk is busy.
public final class JournalDirectory: SegmentFiles {
    private static let sparesMax = 16
    /// The most by which a recycled file may exceed the size of its new segment.
    private static let excessBytesMax = 1 << 20
    /// The limit on open files, which serve the newest segment and lagging readers.
    private static let openMax = 8
    private static let pageBytes = 4_096
    private static let zeroPage = [UInt8](repeating: 0, count: JournalDirectory.pageBytes)

    private let path: String
    /// Whether creating a file must also survive a power failure.
    private let isSynced: Bool
    @exclusivity(unchecked) private var open: [(number: UInt64, descriptor: Int32)] = []
    private var spares: [String] = []
    /// The end of the written data in the newest segment, if this process created it.
    @exclusivity(unchecked) private var newest: (number: UInt64, end: Int)?
    @exclusivity(unchecked) private var space: FreeSpaceMonitor
    /// Whether a segment was created without a sync of the directory.
    private var hasUnsyncedName = false
    /// The first failed sync that may have lost committed turns.
    private var syncFailure: StoreError?
    private let deleter = BackgroundFileDeleter()
    public let writeback = JournalWriteback()
    @exclusivity(unchecked) public var fault = DiskFault()
    /// Called before each write to a segment.
    @exclusivity(unchecked) public var willWrite: (() throws(StoreError) -> Void)?

    /// Opens or creates the journal in a node's data directory.
    ///
    /// With `isSynced`, new files survive a power failure. Writes are rejected while less than
    /// `freeBytesMin` is free; zero disables that check.
    public init(
        _ path: String,
        isSynced: Bool,
        freeBytesMin: Int = 64 << 20
    ) throws(StoreError) {
        self.path = path + "/journal"
        self.isSynced = isSynced
        self.space = FreeSpaceMonitor(path, bytesMin: freeBytesMin)
        try DataDirectory.create(self.path)
    }

    deinit { self.close() }

    /// Syncs and closes the open files, so that their data survives a power failure after a clean
    /// stop.
    public func close() {
        for file in self.open {
            _ = syncFileData(file.descriptor)
            OperatingSystem.close(file.descriptor)
        }
        self.open = []
        // The next process would delete them instead of reusing them.
        for spare in self.spares { unlink(spare) }
        self.spares = []
    }

    /// Syncs every segment and its name, including the segments that are no longer open.
    ///
    /// Once a sync has failed, every later call throws. The kernel reports a failed write only
    /// once, so a retry would succeed without the data. A failure to open a file can be retried.
    public func syncAll() throws(StoreError) {
        if let failure = self.syncFailure { throw failure }
        for name in try DataDirectory.listEntries(self.path) where name.hasSuffix(".log") {
            guard let number = UInt64(name.dropLast(4)) else { continue }
            if syncFileData(try self.fileDescriptor(forSegment: number)) != 0 {
                throw self.recordSyncFailure(errno, of: self.filePath(number))
            }
        }
        try self.syncNames()
        try self.writeback.finish()
    }

    /// Starts to sync all turns that were written so far, and then the cluster's turn table.
    ///
    /// The writeback queue already holds the unsynced segments before the newest.
    public func syncInBackground(then turns: TurnTable?) {
        guard let newest = self.newest else { return }
        for path in [self.filePath(newest.number), self.path, turns?.path] {
            if let path { self.writeback.add(path, isFullSegment: false) }
        }
    }

    private func syncNames() throws(StoreError) {
        let directory = OperatingSystem.open(self.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if directory < 0 { throw StoreError(errno: errno, "open \(self.path)") }
        defer { OperatingSystem.close(directory) }
        if fsync(directory) != 0 { throw self.recordSyncFailure(errno, of: self.path) }
        self.hasUnsyncedName = false
    }

    private func recordSyncFailure(_ code: Int32, of path: String) -> StoreError {
        let failure = StoreError(errno: code, "sync \(path)")
        self.syncFailure = failure
        return failure
    }

    private func filePath(_ number: UInt64) -> String {
        let digits = String(number)
        let zeros = String(repeating: "0", count: max(0, 6 - digits.count))
        return "\(self.path)/\(zeros)\(digits).log"
    }

    private func fileDescriptor(forSegment number: UInt64) throws(StoreError) -> Int32 {
        if let file = self.open.last(where: { $0.number == number }) { return file.descriptor }
        let name = self.filePath(number)
        let descriptor = OperatingSystem.open(name, O_RDWR | O_CLOEXEC)
        if descriptor < 0 { throw StoreError(errno: errno, "open \(name)") }
        self.cacheDescriptor(number, descriptor)
        return descriptor
    }

    private func cacheDescriptor(_ number: UInt64, _ descriptor: Int32) {
        if self.open.count >= Self.openMax {
            // Evict the oldest segment, never the newest, which is being appended to.
            let oldest = self.open.indices.min { self.open[$0].number < self.open[$1].number } ?? 0
            OperatingSystem.close(self.open.remove(at: oldest).descriptor)
        }
        self.open.append((number, descriptor))
    }

    // MARK: Segments

    public func list() throws(StoreError) -> [UInt64] {
        var numbers: [UInt64] = []
        for name in try DataDirectory.listEntries(self.path) {
            if name.hasSuffix(".log"), let number = UInt64(name.dropLast(4)) {
                numbers.append(number)
            } else {
                // A spare file of a former process.
                self.deleter.unlink("\(self.path)/\(name)")
            }
        }
        return numbers
    }

    /// Returns a spare file, and deletes those that a large turn has left too large to reuse.
    private func takeSpare(forBytes bytes: Int) -> String? {
        while let spare = self.spares.popLast() {
            var state = stat()
            guard stat(spare, &state) == 0, Int(state.st_size) - bytes > Self.excessBytesMax
            else { return spare }
            self.deleter.unlink(spare)
        }
        return nil
    }

    /// Sets a file's size, and returns zero or an error number.
    ///
    /// Only a synced journal reserves the blocks, which shortens its syncs. To find free blocks,
    /// the file system may have to read from a busy disk while the event loop waits.
    private func extendFile(_ descriptor: Int32, to bytes: Int) -> Int32 {
        if self.isSynced { return allocateFileSpace(descriptor, bytes: bytes) }
        return ftruncate(descriptor, off_t(bytes)) == 0 ? 0 : errno
    }

    public func create(_ number: UInt64, bytes: Int) throws(StoreError) {
        try self.space.requireFreeSpace(bytes: bytes)
        self.closeDescriptor(number)
        let name = self.filePath(number)
        if let spare = self.takeSpare(forBytes: bytes), rename(spare, name) != 0 {
            let code = errno
            // The retry reuses the file. Forgetting it would leave it on disk until a restart.
            if code != ENOENT { self.spares.append(spare) }
            throw StoreError(errno: code, "rename to \(name)")
        }
        let descriptor = OperatingSystem.open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        if descriptor < 0 { throw StoreError(errno: errno, "make \(name)") }
        var state = stat()
        let hasRoom = fstat(descriptor, &state) == 0 && Int(state.st_size) >= bytes
        let status = hasRoom ? 0 : self.extendFile(descriptor, to: bytes)
        if status != 0 {
            OperatingSystem.close(descriptor)
            unlink(name)
            throw StoreError(errno: status, "allocate space in \(name)")
        }
        self.cacheDescriptor(number, descriptor)
        if !self.isSynced, let full = self.newest {
            self.writeback.add(self.filePath(full.number), isFullSegment: true)
        }
        self.hasUnsyncedName = !self.isSynced
        self.newest = (number, 0)
        if self.isSynced { try DataDirectory.syncDirectory(of: name) }
    }

    public func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError) {
        if self.fault != DiskFault() { try self.fault.delayOrFailWrite(to: self.filePath(number)) }
        try self.space.admitWrite(bytes: bytes.count)
        try self.willWrite?()
        let end = offset + bytes.count
        guard let newest, newest.number == number, end > newest.end else {
            return try self.writeFully(number, at: offset, bytes)
        }
        // The kernel reads a page before it writes a part of it, which can take tenths of a second
        // on a busy disk. The first write to a page therefore fills it with zeros to its end.
        let padded = (end + Self.pageBytes - 1) / Self.pageBytes * Self.pageBytes
        let descriptor = try self.fileDescriptor(forSegment: number)
        try Self.zeroPage.withUnsafeBufferPointer { (page) throws(StoreError) in
            let zeros = UnsafeRawBufferPointer(start: page.baseAddress, count: padded - end)
            let written = Self.writeVectored(bytes, zeros, to: descriptor, at: offset)
            if written == padded - offset { return }
            // After a short or failed write, `writeFully` completes it or reports the error.
            try self.writeFully(number, at: offset, bytes)
            try self.writeFully(number, at: end, zeros)
        }
        self.newest = (number, padded)
    }

    /// Writes two buffers with one system call, and returns the result of `pwritev`.
    private static func writeVectored(
        _ first: UnsafeRawBufferPointer,
        _ second: UnsafeRawBufferPointer,
        to descriptor: Int32,
        at offset: Int
    ) -> Int {
        withUnsafeTemporaryAllocation(of: iovec.self, capacity: 2) { parts in
            parts[0] = iovec(iov_base: .init(mutating: first.baseAddress), iov_len: first.count)
            parts[1] = iovec(iov_base: .init(mutating: second.baseAddress), iov_len: second.count)
            return pwritev(descriptor, parts.baseAddress, 2, off_t(offset))
        }
    }

    private func writeFully(_ number: UInt64, at offset: Int, _ bytes: UnsafeRawBufferPointer)
        throws(StoreError)
    {
        let descriptor = try self.fileDescriptor(forSegment: number)
        var written = 0
        while written < bytes.count {
            let count = pwrite(
                descriptor,
                bytes.baseAddress?.advanced(by: written),
                bytes.count - written,
                off_t(offset + written)
            )
            if count < 0 {
                if errno == EINTR { continue }
                throw StoreError(errno: errno, "write to \(self.filePath(number))")
            }
            written += count
        }
    }

    /// Writes and removes a small file beside the segments, under the same conditions.
    public func probeWritability() throws(StoreError) {
        let name = "\(self.path)/probe"
        try self.fault.delayOrFailWrite(to: name)
        try self.space.requireFreeSpace(bytes: Self.pageBytes)
        let descriptor = OperatingSystem.open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        if descriptor < 0 { throw StoreError(errno: errno, "make \(name)") }
        defer {
            OperatingSystem.close(descriptor)
            unlink(name)
        }
        if OperatingSystem.write(descriptor, [0] as [UInt8], 1) < 0
            || self.isSynced && syncFileData(descriptor) != 0
        {
            throw StoreError(errno: errno, "write to \(name)")
        }
    }

    public func sync(_ number: UInt64) throws(StoreError) {
        if syncFileData(try self.fileDescriptor(forSegment: number)) != 0 {
            let code = errno
            // A synced journal has lost only the current turn, which the retry writes again.
            guard self.isSynced else {
                throw self.recordSyncFailure(code, of: self.filePath(number))
            }
            throw StoreError(errno: code, "sync \(self.filePath(number))")
        }
        if self.hasUnsyncedName { try self.syncNames() }
    }

    public func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8] {
        let descriptor = try self.fileDescriptor(forSegment: number)
        var state = stat()
        guard fstat(descriptor, &state) == 0 else {
            throw StoreError(errno: errno, "stat \(self.filePath(number))")
        }
        let wanted = min(count, max(0, Int(state.st_size) - offset))
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
            while filled < wanted {
                let count = pread(
                    descriptor,
                    buffer.baseAddress?.advanced(by: filled),
                    wanted - filled,
                    off_t(offset + filled)
                )
                if count < 0, errno == EINTR { continue }
                if count < 0 { failure = errno }
                if count <= 0 { return }
                filled += count
            }
        }
        if failure != 0 { throw StoreError(errno: failure, "read \(self.filePath(number))") }
        return bytes
    }

    public func remove(_ number: UInt64) {
        let name = self.filePath(number)
        self.writeback.remove(name)
        self.closeDescriptor(number)
        if self.spares.count < Self.sparesMax {
            let spare = "\(self.path)/spare-\(number)"
            if rename(name, spare) == 0 { return self.spares.append(spare) }
        }
        self.deleter.unlink(name)
    }

    public func trimSpareFiles(to count: Int) {
        while self.spares.count > count {
            self.deleter.unlink(self.spares.removeLast())
        }
    }

    private func closeDescriptor(_ number: UInt64) {
        for file in self.open where file.number == number { OperatingSystem.close(file.descriptor) }
        self.open.removeAll { $0.number == number }
    }
}
