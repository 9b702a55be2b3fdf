/// A streaming CBOR writer, which is inlinable because every DAX response passes through it.
public struct CBORWriter {
    public var bytes: [UInt8] = []

    @inlinable public init() {}

    @inlinable public mutating func writeHeader(_ major: CBORMajorType, _ argument: UInt64) {
        guard argument >= 24 else { return self.writeByte(major.rawValue << 5 | UInt8(argument)) }
        let power: UInt8 =
            argument <= 0xFF ? 0 : argument <= 0xFFFF ? 1 : argument <= 0xFFFF_FFFF ? 2 : 3
        self.writeByte(major.rawValue << 5 | (24 + power))
        withUnsafeBytes(of: argument.bigEndian) {
            self.writeRawBytes($0, (8 - 1 << Int(power))..<8)
        }
    }

    @inlinable public mutating func writeLength(of major: CBORMajorType, _ count: Int) {
        self.writeHeader(major, UInt64(count))
    }

    @inlinable public mutating func writeByte(_ byte: UInt8) { self.bytes.append(byte) }

    @inlinable public mutating func writeInt(_ value: Int) {
        self.writeHeader(value < 0 ? .negative : .unsigned, UInt64(value < 0 ? ~value : value))
    }

    @inlinable
    public mutating func writeRawBytes(_ source: UnsafeRawBufferPointer, _ range: Range<Int>) {
        self.bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: source[range]))
    }

    /// A text or a byte string.
    @inlinable
    public mutating func writeString(
        _ major: CBORMajorType,
        from source: [UInt8],
        in range: Range<Int>
    ) {
        self.writeLength(of: major, range.count)
        source.withUnsafeBytes { self.writeRawBytes($0, range) }
    }

    /// Appends a CBOR tree, which is convenient but slower.
    public mutating func encode(_ item: CBOR) {
        switch item {
        case .unsigned(let value): self.writeHeader(.unsigned, value)
        case .negative(let value): self.writeHeader(.negative, value)
        case .bytes(let bytes): self.writeString(.bytes, from: bytes, in: bytes.indices)
        case .text(let text):
            self.writeLength(of: .text, text.utf8.count)
            self.bytes += text.utf8
        case .array(let elements):
            self.writeLength(of: .array, elements.count)
            for element in elements { self.encode(element) }
        case .map(let entries):
            self.writeLength(of: .map, entries.count)
            for entry in entries {
                self.encode(entry.key)
                self.encode(entry.value)
            }
        case .tagged(let tag, let value):
            self.writeHeader(.tag, tag)
            self.encode(value)
        case .bool(let value): self.writeByte(value ? CBORMarker.yes : CBORMarker.no)
        case .null: self.writeByte(CBORMarker.null)
        case .float(let value):
            self.writeByte(0xFB)
            withUnsafeBytes(of: value.bitPattern.bigEndian) { self.bytes += $0 }
        }
    }

    /// Wraps everything written since `start` in a byte string.
    @inlinable public mutating func wrapInByteString(from start: Int) {
        let count = self.bytes.count - start
        self.writeLength(of: .bytes, count)
        self.bytes.withUnsafeMutableBytes { buffer in
            let width = buffer.count - start - count
            var head = InlineArray<9, UInt8>(repeating: 0)
            for index in 0..<width { head[index] = buffer[start + count + index] }
            let content = buffer.baseAddress! + start
            (content + width).copyMemory(from: content, byteCount: count)
            for index in 0..<width { buffer[start + index] = head[index] }
        }
    }
}
