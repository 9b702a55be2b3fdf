public import PartitionStore

/// File access for journal segments, which the host implements without knowing their format.
public protocol SegmentFiles: AnyObject {
    /// The numbers of all segments that are there, in any order.
    func list() throws(StoreError) -> [UInt64]

    /// Creates a segment with room for `bytes`; its initial contents are unspecified.
    func create(_ number: UInt64, bytes: Int) throws(StoreError)

    /// Writes all the bytes, or throws after writing any part of them.
    func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError)

    /// Makes the segment and its written data survive a power failure.
    func sync(_ number: UInt64) throws(StoreError)

    /// Reads `count` bytes, or fewer at the end of the file.
    func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8]

    /// Removes a segment; its file may be recycled for a later one.
    func remove(_ number: UInt64)

    /// Deletes the files kept for later segments, except for `count` of them.
    func trimSpareFiles(to count: Int)
}

extension SegmentFiles {
    public func trimSpareFiles(to count: Int) {}

    public func write(_ bytes: [UInt8], to number: UInt64, at offset: Int) throws(StoreError) {
        try bytes.withUnsafeBufferPointer { (bytes) throws(StoreError) in
            try self.write(number, at: offset, UnsafeRawBufferPointer(bytes))
        }
    }
}

/// The advice appended to errors about an unusable data directory.
public let rebuildAdvice = "the node can be rebuilt from its peers"
