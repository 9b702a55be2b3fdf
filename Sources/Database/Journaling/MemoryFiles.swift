public import PartitionStore

/// Segments in memory, of a node that keeps nothing.
public final class MemoryFiles: SegmentFiles {
    @exclusivity(unchecked) private var files: [(number: UInt64, bytes: [UInt8])] = []

    public init() {}

    private func place(_ number: UInt64) throws(StoreError) -> Int {
        guard let place = self.files.lastIndex(where: { $0.number == number }) else {
            throw .io("there is no segment \(number)")
        }
        return place
    }

    public func list() -> [UInt64] { self.files.map(\.number) }

    public func create(_ number: UInt64, bytes: Int) {
        self.remove(number)
        self.files.append((number, []))
    }

    public func write(
        _ number: UInt64,
        at offset: Int,
        _ bytes: UnsafeRawBufferPointer
    ) throws(StoreError) {
        let place = try self.place(number)
        let size = self.files[place].bytes.count
        if offset > size {
            self.files[place].bytes.append(contentsOf: repeatElement(0, count: offset - size))
        }
        let kept = min(self.files[place].bytes.count, offset + bytes.count)
        self.files[place].bytes.replaceSubrange(offset..<kept, with: bytes)
    }

    public func sync(_ number: UInt64) {}

    public func read(_ number: UInt64, at offset: Int, count: Int) throws(StoreError) -> [UInt8] {
        let bytes = self.files[try self.place(number)].bytes
        guard offset < bytes.count else { return [] }
        return Array(bytes[offset..<offset + min(count, bytes.count - offset)])
    }

    public func remove(_ number: UInt64) { self.files.removeAll { $0.number == number } }
}
