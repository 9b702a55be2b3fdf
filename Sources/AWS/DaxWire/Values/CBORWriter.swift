import AWSProtocols

/// Appends CBOR without a tree, for what every answer has.
struct CBORWriter {
    var bytes: [UInt8] = []

    mutating func head(_ major: Major, _ argument: UInt64) {
        guard argument >= 24 else { return self.mark(major.rawValue << 5 | UInt8(argument)) }
        let power: UInt8 =
            argument <= 0xFF ? 0 : argument <= 0xFFFF ? 1 : argument <= 0xFFFF_FFFF ? 2 : 3
        self.mark(major.rawValue << 5 | (24 + power))
        withUnsafeBytes(of: argument.bigEndian) { self.raw($0, (8 - 1 << Int(power))..<8) }
    }

    mutating func begin(_ major: Major, _ count: Int) { self.head(major, UInt64(count)) }

    mutating func mark(_ byte: UInt8) { self.bytes.append(byte) }

    mutating func int(_ value: Int) {
        self.head(value < 0 ? .negative : .unsigned, UInt64(value < 0 ? ~value : value))
    }

    mutating func raw(_ source: UnsafeRawBufferPointer, _ range: Range<Int>) {
        self.bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: source[range]))
    }

    /// A text or a byte string.
    mutating func string(_ major: Major, _ source: [UInt8], _ range: Range<Int>) {
        self.begin(major, range.count)
        source.withUnsafeBytes { self.raw($0, range) }
    }

    /// For what is seldom written.
    mutating func tree(_ item: CBOR) { self.bytes += item.encoded }

    /// Makes a byte string of all that was written from `start` on.
    mutating func wrap(from start: Int) {
        let count = self.bytes.count - start
        self.begin(.bytes, count)
        self.bytes.withUnsafeMutableBytes { buffer in
            let width = buffer.count - start - count
            var head = InlineArray<9, UInt8>(repeating: 0)
            for place in 0..<width { head[place] = buffer[start + count + place] }
            let content = buffer.baseAddress! + start
            (content + width).copyMemory(from: content, byteCount: count)
            for place in 0..<width { buffer[start + place] = head[place] }
        }
    }
}
