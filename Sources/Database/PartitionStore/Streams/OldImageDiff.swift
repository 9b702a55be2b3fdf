import DataModel
import Primitives

/// An item's old image, encoded as a difference from its new image.
///
/// Most writes leave most bytes unchanged, and the same log entry already holds the new image.
struct OldImageDiff: Equatable, Sendable {
    /// The lengths of the prefix and suffix that both images share.
    private let prefixLength: Int
    private let suffixLength: Int
    /// A part of the old record or the log entry, because replicas only count these bytes.
    private let differingBytes: ArraySlice<UInt8>

    /// The approximate encoded size.
    var size: Int { 4 + self.differingBytes.count }

    init(_ old: ItemRecord, before new: ItemRecord) {
        let (front, back) = old.withImage { old in
            new.withImage { new in
                let front = Self.commonPrefixLength(old, new)
                let back = Self.commonSuffixLength(
                    old,
                    new,
                    atMost: min(old.count, new.count) - front
                )
                precondition(front + back <= new.count, "the prefix and suffix do not overlap")
                return (front, back)
            }
        }
        let end = old.bytes.count
        (self.prefixLength, self.suffixLength) = (front, back)
        self.differingBytes = old.bytes[end - old.imageSize + front..<end - back]
    }

    /// Reconstructs the old item from the version that replaced it.
    func reconstructOldItem(from new: ItemRecord) throws(StoreError) -> Item {
        let bytes: [UInt8]? = new.withImage { new in
            guard self.prefixLength <= new.count, self.suffixLength <= new.count - self.prefixLength
            else { return nil }
            var bytes: [UInt8] = []
            bytes.reserveCapacity(self.prefixLength + self.differingBytes.count + self.suffixLength)
            bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: new[..<self.prefixLength]))
            bytes.append(contentsOf: self.differingBytes)
            bytes.append(
                contentsOf: UnsafeRawBufferPointer(
                    rebasing: new[(new.count - self.suffixLength)...]
                )
            )
            return bytes
        }
        guard let bytes else { throw .corrupt("an old image diff that exceeds the new image") }
        return Item(trusted: bytes)
    }

    // MARK: Common prefix and suffix

    private static func commonPrefixLength(
        _ old: UnsafeRawBufferPointer,
        _ new: UnsafeRawBufferPointer
    ) -> Int {
        let most = min(old.count, new.count)
        var count = 0
        while count + 8 <= most, self.loadUInt64(old, at: count) == self.loadUInt64(new, at: count)
        { count += 8 }
        while count < most, old[count] == new[count] { count += 1 }
        return count
    }

    private static func commonSuffixLength(
        _ old: UnsafeRawBufferPointer,
        _ new: UnsafeRawBufferPointer,
        atMost most: Int
    ) -> Int {
        precondition(most <= min(old.count, new.count), "a common suffix fits both images")
        var count = 0
        while count + 8 <= most,
            self.loadUInt64(old, at: old.count - count - 8)
                == self.loadUInt64(new, at: new.count - count - 8)
        {
            count += 8
        }
        while count < most, old[old.count - count - 1] == new[new.count - count - 1] { count += 1 }
        return count
    }

    private static func loadUInt64(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
        bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    }

    // MARK: Coding

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(UInt64(self.prefixLength))
        writer.writeVarint(UInt64(self.suffixLength))
        writer.writeSizedSlice(self.differingBytes)
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.prefixLength = Int(clamping: try reader.readVarint())
        self.suffixLength = Int(clamping: try reader.readVarint())
        self.differingBytes = try reader.readSizedSlice()
    }
}
