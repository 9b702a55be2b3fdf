/// Eight bytes of a text that are looked at in one step.
///
/// In what the tests yield, the top bit of a byte tells of that byte (Bit Twiddling Hacks,
/// "Determine if a word has a zero byte"). A borrow can only raise bits above a true one: whether
/// there is any, and which is the first, is exact.
public struct WordOfBytes {
    @inlinable static var ones: UInt64 { 0x0101_0101_0101_0101 }
    @inlinable static var tops: UInt64 { 0x8080_8080_8080_8080 }

    @usableFromInline let bytes: UInt64

    /// The bytes from `offset` on; eight must be left.
    @inlinable @inline(__always)
    public init(_ text: UnsafeRawBufferPointer, at offset: Int) {
        self.bytes = UInt64(
            littleEndian: text.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
        )
    }

    /// Bytes less than `limit`, which is at most 0x80.
    @inlinable @inline(__always)
    public func below(_ limit: UInt8) -> UInt64 {
        (self.bytes &- Self.ones &* UInt64(limit)) & ~self.bytes & Self.tops
    }

    @inlinable @inline(__always)
    public func equal(to byte: UInt8) -> UInt64 {
        let rest = self.bytes ^ (Self.ones &* UInt64(byte))
        return (rest &- Self.ones) & ~rest & Self.tops
    }

    /// Whether they are the same as others once bit 5 is set, which makes capitals small.
    @inlinable @inline(__always)
    public func isSame(_ small: WordOfBytes) -> Bool {
        self.bytes | (Self.ones &* 0x20) == small.bytes
    }

    /// Bytes that are not ASCII.
    @inlinable @inline(__always)
    public var notASCII: UInt64 { self.bytes & Self.tops }

    /// Which of the eight bytes a test found first; not for zero.
    @inlinable @inline(__always)
    public static func first(_ found: UInt64) -> Int { found.trailingZeroBitCount / 8 }
}

/// Sixteen bytes of a text: long stretches have nothing that needs a closer look.
public enum BlockOfBytes {
    @inlinable public static var count: Int { 16 }

    /// Where the first block from `start` on lies that does not pass a test, or too little is left.
    @inlinable @inline(__always)
    public static func skip(
        _ text: UnsafeRawBufferPointer,
        from start: Int,
        while test: (UnsafeRawPointer) -> Bool
    ) -> Int {
        guard let base = text.baseAddress else { return start }
        var index = start
        while index + self.count <= text.count, test(base + index) { index += self.count }
        return index
    }
}
