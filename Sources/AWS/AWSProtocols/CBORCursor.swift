/// CBOR's major types (RFC 8949).
public enum CBORMajorType: UInt8, Sendable {
    case unsigned, negative, bytes, text, array, map, tag, simple
}

/// Single-byte CBOR values and delimiters.
public enum CBORMarker {
    @inlinable public static var openMap: UInt8 { 0xBF }
    @inlinable public static var no: UInt8 { 0xF4 }
    @inlinable public static var yes: UInt8 { 0xF5 }
    @inlinable public static var null: UInt8 { 0xF6 }
    @inlinable public static var stop: UInt8 { 0xFF }
}

/// A zero-copy CBOR reader that returns views into its input.
public struct CBORCursor {
    public struct ItemHeader {
        public var first: UInt8
        public var argument: UInt64 = 0

        @inlinable public var major: CBORMajorType { .init(rawValue: self.first >> 5) ?? .simple }
        /// Whether this starts an indefinite-length item, or is the break code that ends one.
        @inlinable public var isIndefinite: Bool { self.first & 31 == 31 }
        /// False if the head is indefinite or reserved.
        @inlinable public var hasArgument: Bool { self.first & 31 < 28 }

        @inlinable init(first: UInt8) { self.first = first }
    }

    /// The count that represents an indefinite-length array or map.
    @inlinable public static var indefiniteCount: Int { -1 }

    public let bytes: UnsafeRawBufferPointer
    public var offset = 0

    @inlinable public init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    @inlinable public var remaining: Int { self.bytes.count - self.offset }

    /// Reads the next head, or returns nil and consumes nothing if it is incomplete.
    @inlinable public mutating func readHeaderIfComplete() -> ItemHeader? {
        guard self.remaining > 0 else { return nil }
        var head = ItemHeader(first: self.bytes[self.offset])
        let info = head.first & 31
        var width = 0
        if info < 24 {
            head.argument = UInt64(info)
        } else if info < 28 {
            width = 1 << Int(info - 24)
            guard self.remaining > width else { return nil }
            for index in 1...width {
                head.argument = head.argument << 8 | UInt64(self.bytes[self.offset + index])
            }
        }
        self.offset += 1 + width
        return head
    }

    /// Consumes the next byte if it equals `marker`.
    @inlinable public mutating func consume(_ marker: UInt8) -> Bool {
        guard self.remaining > 0, self.bytes[self.offset] == marker else { return false }
        self.offset += 1
        return true
    }

    /// Whether another element or entry follows.
    @inlinable public mutating func hasNextElement(_ count: inout Int) -> Bool {
        if count == Self.indefiniteCount { return !self.consume(CBORMarker.stop) }
        guard count > 0 else { return false }
        count -= 1
        return true
    }

    @inlinable public mutating func readBytesIfComplete(_ count: UInt64) -> UnsafeRawBufferPointer?
    {
        guard count <= UInt64(self.remaining) else { return nil }
        let start = self.offset
        self.offset += Int(count)
        return UnsafeRawBufferPointer(rebasing: self.bytes[start..<self.offset])
    }
}
