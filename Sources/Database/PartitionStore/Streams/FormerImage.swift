import DataModel
import Primitives

/// An item before a change, as what differs from the item after it.
///
/// Most changes leave most bytes of an item as they were. The log entry has those once, in the new
/// version that stands beside this.
struct FormerImage: Equatable, Sendable {
    /// So many bytes in front are those of the new version, and so many at the end.
    private let front: Int
    private let back: Int
    private let between: [UInt8]

    /// About what it takes in the log.
    var size: Int { 4 + self.between.count }

    init(_ old: ItemRecord, before new: ItemRecord) {
        (self.front, self.back, self.between) = old.withImage { old in
            new.withImage { new in
                let front = Self.sharedFront(old, new)
                let back = Self.sharedBack(old, new, atMost: min(old.count, new.count) - front)
                let between = old[front..<old.count - back]
                return (front, back, Array(UnsafeRawBufferPointer(rebasing: between)))
            }
        }
    }

    /// The whole item, given the version that replaced it.
    func item(before new: ItemRecord) throws(StoreError) -> Item {
        let bytes: [UInt8]? = new.withImage { new in
            guard self.front <= new.count, self.back <= new.count - self.front else { return nil }
            var bytes: [UInt8] = []
            bytes.reserveCapacity(self.front + self.between.count + self.back)
            bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: new[..<self.front]))
            bytes.append(contentsOf: self.between)
            bytes.append(
                contentsOf: UnsafeRawBufferPointer(rebasing: new[(new.count - self.back)...])
            )
            return bytes
        }
        guard let bytes else { throw .corrupt("a former item that is longer than its successor") }
        return Item(trusted: bytes)
    }

    // MARK: What both have

    private static func sharedFront(
        _ old: UnsafeRawBufferPointer,
        _ new: UnsafeRawBufferPointer
    ) -> Int {
        let most = min(old.count, new.count)
        var count = 0
        while count + 8 <= most, self.word(old, count) == self.word(new, count) { count += 8 }
        while count < most, old[count] == new[count] { count += 1 }
        return count
    }

    private static func sharedBack(
        _ old: UnsafeRawBufferPointer,
        _ new: UnsafeRawBufferPointer,
        atMost most: Int
    ) -> Int {
        var count = 0
        while count + 8 <= most,
            self.word(old, old.count - count - 8) == self.word(new, new.count - count - 8)
        {
            count += 8
        }
        while count < most, old[old.count - count - 1] == new[new.count - count - 1] { count += 1 }
        return count
    }

    private static func word(_ bytes: UnsafeRawBufferPointer, _ offset: Int) -> UInt64 {
        bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    }

    // MARK: Coding

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.front))
        writer.varint(UInt64(self.back))
        writer.block(self.between)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.front = Int(clamping: try reader.varint())
        self.back = Int(clamping: try reader.varint())
        self.between = try reader.block()
    }
}
