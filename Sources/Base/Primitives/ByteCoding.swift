/// Appends fixed-width little-endian integers, varints and length-prefixed bytes to a buffer.
public struct ByteWriter: Sendable {
    public var bytes: [UInt8]

    public init(reserving capacity: Int = 0) {
        self.bytes = []
        if capacity > 0 { self.bytes.reserveCapacity(capacity) }
    }

    public mutating func writeU8(_ value: UInt8) { self.bytes.append(value) }
    public mutating func writeBool(_ value: Bool) { self.bytes.append(value ? 1 : 0) }
    public mutating func writeU16(_ value: UInt16) { self.writeFixedWidth(value.littleEndian) }
    public mutating func writeU32(_ value: UInt32) { self.writeFixedWidth(value.littleEndian) }
    public mutating func writeU64(_ value: UInt64) { self.writeFixedWidth(value.littleEndian) }

    /// Writes an LEB128 varint: seven bits per byte, low bits first.
    public mutating func writeVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            self.bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        self.bytes.append(UInt8(rest))
    }

    /// Writes bytes without a length prefix.
    public mutating func writeRawBytes(_ value: [UInt8]) {
        // Appending the array itself would retain and release it.
        value.withUnsafeBufferPointer { self.bytes.append(contentsOf: $0) }
    }

    /// Writes a varint length followed by the bytes.
    public mutating func writeSizedBytes(_ value: [UInt8]) {
        self.writeVarint(UInt64(value.count))
        if !value.isEmpty { self.writeRawBytes(value) }
    }

    public mutating func writeSizedSlice(_ value: ArraySlice<UInt8>) {
        self.writeVarint(UInt64(value.count))
        value.withUnsafeBufferPointer { self.bytes.append(contentsOf: $0) }
    }

    public mutating func writeString(_ value: String) {
        self.writeVarint(UInt64(value.utf8.count))
        self.bytes.append(contentsOf: value.utf8)
    }

    /// Stores the number at once: to append its bytes as a collection costs twice as much.
    mutating func writeFixedWidth<Integer: FixedWidthInteger>(_ value: Integer) {
        #if compiler(>=6.3)
            let size = MemoryLayout<Integer>.size
            self.bytes.append(addingCapacity: size) { span in
                span.withUnsafeMutableBufferPointer { buffer, count in
                    UnsafeMutableRawBufferPointer(buffer)
                        .storeBytes(of: value, toByteOffset: count, as: Integer.self)
                    count += size
                }
            }
        #else
            withUnsafeBytes(of: value) { self.bytes.append(contentsOf: $0) }
        #endif
    }
}

/// An error for truncated or malformed bytes.
public struct DecodingError: Error, Equatable, Sendable {
    public var offset: Int
    public init(offset: Int) { self.offset = offset }
}

/// Reads what ``ByteWriter`` wrote; every read is bounds-checked and throws instead of trapping,
/// because the bytes come from sockets and disks.
public struct ByteReader: Sendable {
    let bytes: [UInt8]
    private(set) public var offset: Int
    let end: Int

    public init(_ bytes: [UInt8]) { self.init(bytes, in: 0..<bytes.count) }

    public init(_ bytes: [UInt8], in range: Range<Int>) {
        precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count)
        self.bytes = bytes
        self.offset = range.lowerBound
        self.end = range.upperBound
    }

    public var remaining: Int { self.end - self.offset }
    public var isAtEnd: Bool { self.offset == self.end }

    public mutating func readU8() throws(DecodingError) -> UInt8 {
        guard self.offset < self.end else { throw DecodingError(offset: self.offset) }
        defer { self.offset += 1 }
        return self.bytes[self.offset]
    }

    public mutating func readBool() throws(DecodingError) -> Bool {
        let value = try self.readU8()
        guard value <= 1 else { throw DecodingError(offset: self.offset - 1) }
        return value == 1
    }

    public mutating func readU16() throws(DecodingError) -> UInt16 { try self.readFixedWidth() }
    public mutating func readU32() throws(DecodingError) -> UInt32 { try self.readFixedWidth() }
    public mutating func readU64() throws(DecodingError) -> UInt64 { try self.readFixedWidth() }

    public mutating func readVarint() throws(DecodingError) -> UInt64 {
        var byte = try self.readU8()
        var value = UInt64(byte & 0x7F)
        var shift: UInt64 = 0
        while byte >= 0x80 {
            byte = try self.readU8()
            shift &+= 7
            guard shift < 63 || byte <= 1 else { throw DecodingError(offset: self.offset - 1) }
            value |= UInt64(byte & 0x7F) &<< shift
        }
        return value
    }

    /// Reads a count and rejects one that exceeds the remaining bytes.
    public mutating func readCount() throws(DecodingError) -> Int {
        let value = try self.readVarint()
        guard value <= UInt64(self.remaining) else { throw DecodingError(offset: self.offset) }
        return Int(value)
    }

    public mutating func readRawBytes(_ count: Int) throws(DecodingError) -> [UInt8] {
        guard count >= 0, count <= self.remaining else { throw DecodingError(offset: self.offset) }
        guard count > 0 else { return [] }
        defer { self.offset += count }
        // Copying through a pointer is faster than copying an array slice.
        return self.bytes.withUnsafeBufferPointer {
            Array(UnsafeBufferPointer(rebasing: $0[self.offset..<self.offset + count]))
        }
    }

    public mutating func readSizedBytes() throws(DecodingError) -> [UInt8] {
        try self.readRawBytes(try self.readCount())
    }

    /// Reads length-prefixed bytes without copying; the slice keeps the whole buffer alive.
    public mutating func readSizedSlice() throws(DecodingError) -> ArraySlice<UInt8> {
        let count = try self.readCount()
        self.offset += count
        return self.bytes[self.offset - count..<self.offset]
    }

    public mutating func readString() throws(DecodingError) -> String {
        let count = try self.readCount()
        self.offset += count
        // A span validates in place, at a sixth of the cost of `String(validating:as:)` on a copy.
        let bytes = self.bytes
        let span = bytes.span.extracting(self.offset - count..<self.offset)
        guard let text = try? UTF8Span(validating: span) else {
            throw DecodingError(offset: self.offset)
        }
        return String(copying: text)
    }

    mutating func readFixedWidth<Integer: FixedWidthInteger>() throws(DecodingError) -> Integer {
        let width = MemoryLayout<Integer>.size
        guard width <= self.remaining else { throw DecodingError(offset: self.offset) }
        defer { self.offset += width }
        let value = self.bytes.withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: self.offset, as: Integer.self)
        }
        return Integer(littleEndian: value)
    }
}
