import AWSProtocols

/// A streaming CBOR writer for the hot paths of response encoding.
struct CBORWriter {
    var bytes: [UInt8] = []

    mutating func writeHeader(_ major: CBORMajorType, _ argument: UInt64) {
        guard argument >= 24 else { return self.writeByte(major.rawValue << 5 | UInt8(argument)) }
        let power: UInt8 =
            argument <= 0xFF ? 0 : argument <= 0xFFFF ? 1 : argument <= 0xFFFF_FFFF ? 2 : 3
        self.writeByte(major.rawValue << 5 | (24 + power))
        withUnsafeBytes(of: argument.bigEndian) {
            self.writeRawBytes($0, (8 - 1 << Int(power))..<8)
        }
    }

    mutating func writeLength(of major: CBORMajorType, _ count: Int) {
        self.writeHeader(major, UInt64(count))
    }

    mutating func writeByte(_ byte: UInt8) { self.bytes.append(byte) }

    mutating func writeInt(_ value: Int) {
        self.writeHeader(value < 0 ? .negative : .unsigned, UInt64(value < 0 ? ~value : value))
    }

    mutating func writeRawBytes(_ source: UnsafeRawBufferPointer, _ range: Range<Int>) {
        self.bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: source[range]))
    }

    /// A text or a byte string.
    mutating func writeString(_ major: CBORMajorType, from source: [UInt8], in range: Range<Int>) {
        self.writeLength(of: major, range.count)
        source.withUnsafeBytes { self.writeRawBytes($0, range) }
    }

    /// Appends a CBOR tree, which is convenient but slower.
    mutating func encode(_ item: CBOR) { self.bytes += item.encoded }

    /// Wraps everything written since `start` in a byte string.
    mutating func wrapInByteString(from start: Int) {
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
