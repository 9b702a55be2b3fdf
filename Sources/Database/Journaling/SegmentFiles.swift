public import PartitionStore

/// Where the segments of a journal lie: a host moves bytes, and knows nothing of what they say.
public protocol SegmentFiles: AnyObject {
    /// The numbers of all segments that are there, in any order.
    func list() throws(StoreError) -> [UInt64]

    /// Makes a segment with room for so many bytes; what lies in it does not matter.
    func create(_ number: UInt64, bytes: Int) throws(StoreError)

    /// Writes all of the bytes, or throws; then any part of them may have been written.
    func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError)

    /// What was written to the segment survives a power cut from here on.
    func sync(_ number: UInt64) throws(StoreError)

    /// Reads so many bytes, or those that there are.
    func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8]

    /// Gives a segment up; its file may become that of a later one.
    func remove(_ number: UInt64)

    /// Deletes the files kept for later segments, except for `count` of them.
    func trimSpares(to count: Int)
}

extension SegmentFiles {
    public func trimSpares(to count: Int) {}

    public func write(_ bytes: [UInt8], to number: UInt64, at offset: Int) throws(StoreError) {
        try bytes.withUnsafeBufferPointer { (bytes) throws(StoreError) in
            try self.write(number, at: offset, UnsafeRawBufferPointer(bytes))
        }
    }
}

/// What to do about a directory that cannot be gone on with.
public let refillAdvice = "the node can be rebuilt from its peers"
