import DataModel
import Primitives

/// Decoders for fields that many messages share.
extension ByteReader {
    mutating func instant() throws(DecodingError) -> Instant {
        Instant(nanoseconds: try self.u64())
    }

    mutating func item() throws(DecodingError) -> Item { try Item(validating: try self.block()) }

    mutating func optionalItem() throws(DecodingError) -> Item? {
        try self.bool() ? try self.item() : nil
    }

    mutating func blocks() throws(DecodingError) -> [[UInt8]] {
        var blocks: [[UInt8]] = []
        for _ in 0..<(try self.count()) { blocks.append(try self.block()) }
        return blocks
    }

    /// Reads an integer that is small enough to be summed without overflow.
    mutating func boundedInt(below bound: UInt64 = 1 << 48) throws(DecodingError) -> Int {
        let value = try self.varint()
        guard value < bound else { throw DecodingError(offset: self.offset) }
        return Int(value)
    }

    /// Capacity units.
    mutating func units() throws(DecodingError) -> Int { try self.boundedInt(below: 1 << 32) }
}

extension ByteWriter {
    mutating func blocks(_ blocks: [[UInt8]]) {
        self.varint(UInt64(blocks.count))
        for block in blocks { self.block(block) }
    }
}
