import OperatingSystem
import PartitionStore

/// A small file whose words change through a shared mapping.
///
/// A store survives a process crash and costs no system call.
final class MappedFile {
    private let path: String
    private let bytes: Int
    private let descriptor: Int32
    /// The mapped file, or nil on a file system without shared mappings.
    private let mapping: UnsafeMutableRawPointer?

    /// Opens or creates the file, and gives it a size of `bytes`.
    init(_ path: String, bytes: Int) throws(StoreError) {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw StoreError(errno: errno, "open \(path)") }
        // A store into an unallocated page of a full disk would kill the process.
        let status = allocateFileSpace(descriptor, bytes: bytes)
        guard status == 0 else {
            close(descriptor)
            throw StoreError(errno: status, "allocate space in \(path)")
        }
        let mapping = mmap(nil, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0)
        (self.path, self.bytes, self.descriptor) = (path, bytes, descriptor)
        self.mapping = mapping == MAP_FAILED ? nil : mapping
    }

    deinit {
        if let mapping { munmap(mapping, self.bytes) }
        close(self.descriptor)
    }

    /// Whether the file is mapped, so that a store cannot fail.
    var isMapped: Bool { self.mapping != nil }

    /// Stores a little-endian word at an aligned offset.
    func store<Word: FixedWidthInteger & BitwiseCopyable>(_ value: Word, at offset: Int) {
        precondition(offset + MemoryLayout<Word>.size <= self.bytes, "the word is in the file")
        if let mapping {
            mapping.storeBytes(of: value.littleEndian, toByteOffset: offset, as: Word.self)
        } else {
            // A failed write leaves an older word, as a power cut does.
            _ = withUnsafeBytes(of: value.littleEndian) {
                pwrite(self.descriptor, $0.baseAddress, $0.count, offset)
            }
        }
    }

    /// Makes the stores of all processes survive a power cut.
    func sync() throws(StoreError) {
        if syncFileData(self.descriptor) != 0 {
            throw StoreError(errno: errno, "sync \(self.path)")
        }
    }
}
