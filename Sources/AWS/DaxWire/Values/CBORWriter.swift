import AWSProtocols

/// A streaming CBOR writer for the hot paths of response encoding.
struct CBORWriter {
    var bytes: [UInt8] = []

    mutating func head(_ major: CBORMajorType, _ argument: UInt64) {
        guard argument >= 24 else { return self.byte(major.rawValue << 5 | UInt8(argument)) }
        let power: UInt8 =
            argument <= 0xFF ? 0 : argument <= 0xFFFF ? 1 : argument <= 0xFFFF_FFFF ? 2 : 3
        self.byte(major.rawValue << 5 | (24 + power))
        withUnsafeBytes(of: argument.bigEndian) { self.raw($0, (8 - 1 << Int(power))..<8) }
    }

    mutating func begin(_ major: CBORMajorType, _ count: Int) { self.head(major, UInt64(count)) }

    mutating func byte(_ byte: UInt8) { self.bytes.append(byte) }

    mutating func int(_ value: Int) {
        self.head(value < 0 ? .negative : .unsigned, UInt64(value < 0 ? ~value : value))
    }

    mutating func raw(_ source: UnsafeRawBufferPointer, _ range: Range<Int>) {
        self.bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: source[range]))
    }

    /// A text or a byte string.
    mutating func string(_ major: CBORMajorType, _ source: [UInt8], _ range: Range<Int>) {
        self.begin(major, range.count)
        source.withUnsafeBytes { self.raw($0, range) }
    }

    /// Appends a CBOR tree, which is convenient but slower.
    mutating func encode(_ item: CBOR) { self.bytes += item.encoded }

    /// Wraps everything written since `start` in a byte string.
    mutating func wrapInByteString(from start: Int) {
        let count = self.bytes.count - start
        self.begin(.bytes, count)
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
