/// An error in decoding CBOR.
public enum CBORError: Error, Equatable, Sendable {
    /// The input ends in the middle of an item.
    case incomplete
    case malformed
    case tooDeep
}

extension CBOR {
    /// Decodes the first item, and returns it with its length in bytes.
    public static func decode(_ bytes: [UInt8]) throws(CBORError) -> (item: CBOR, length: Int) {
        try bytes.withUnsafeBufferPointer { (buffer) throws(CBORError) in
            var cursor = CBORCursor(UnsafeRawBufferPointer(buffer))
            return (try cursor.readTree(depth: 0), cursor.offset)
        }
    }
}

extension CBORCursor {
    private static let depthMax = 64

    fileprivate mutating func readTree(depth: Int) throws(CBORError) -> CBOR {
        guard depth < Self.depthMax else { throw .tooDeep }
        guard let head = self.readHeaderIfComplete() else { throw .incomplete }
        guard head.hasArgument || head.isIndefinite else { throw .malformed }
        var count = head.isIndefinite ? Self.indefiniteCount : Int(clamping: head.argument)
        switch head.major {
        case .bytes: return .bytes(try self.readChunks(of: head))
        case .text:
            let bytes = try self.readChunks(of: head)
            guard let text = String(validating: bytes, as: UTF8.self) else { throw .malformed }
            return .text(text)
        case .array:
            var elements: [CBOR] = []
            while self.hasNextElement(&count) {
                elements.append(try self.readTree(depth: depth + 1))
            }
            return .array(elements)
        case .map:
            var entries: [CBOR.MapEntry] = []
            while self.hasNextElement(&count) {
                let key = try self.readTree(depth: depth + 1)
                entries.append(CBOR.MapEntry(key, try self.readTree(depth: depth + 1)))
            }
            return .map(entries)
        case _ where head.isIndefinite: throw .malformed
        case .unsigned: return .unsigned(head.argument)
        case .negative: return .negative(head.argument)
        case .tag: return .tagged(head.argument, try self.readTree(depth: depth + 1))
        case .simple: return try Self.decodeBoolNullOrFloat(head)
        }
    }

    private static func decodeBoolNullOrFloat(_ head: ItemHeader) throws(CBORError) -> CBOR {
        switch head.first & 31 {
        case 20, 21: .bool(head.first == CBORMarker.yes)
        case 22, 23: .null
        case 25: .float(self.decodeHalfFloat(head.argument))
        case 26: .float(Double(Float(bitPattern: UInt32(head.argument))))
        case 27: .float(Double(bitPattern: head.argument))
        default: throw .malformed
        }
    }

    /// A float of 16 bits (RFC 8949, appendix D).
    private static func decodeHalfFloat(_ bits: UInt64) -> Double {
        let (exponent, fraction) = (Int(bits >> 10 & 31), Double(bits & 1_023))
        let sign: FloatingPointSign = bits >> 15 == 1 ? .minus : .plus
        guard exponent < 31 else {
            return fraction > 0 ? .nan : sign == .minus ? -.infinity : .infinity
        }
        let significand = exponent == 0 ? fraction : fraction + 1_024
        return Double(sign: sign, exponent: max(exponent, 1) - 25, significand: significand)
    }

    /// Reads the content of a string, which has one chunk unless its length is indefinite.
    private mutating func readChunks(of head: ItemHeader) throws(CBORError) -> [UInt8] {
        guard head.isIndefinite else {
            guard let bytes = self.readBytesIfComplete(head.argument) else { throw .incomplete }
            return Array(bytes)
        }
        var bytes: [UInt8] = []
        while !self.consume(CBORMarker.stop) {
            guard let chunk = self.readHeaderIfComplete() else { throw .incomplete }
            guard chunk.major == head.major, chunk.hasArgument else { throw .malformed }
            bytes += try self.readChunks(of: chunk)
        }
        return bytes
    }
}
