/// A data item of the Concise Binary Object Representation (RFC 8949).
public indirect enum CBOR: Equatable, Sendable {
    public struct MapEntry: Equatable, Sendable {
        public var key: CBOR
        public var value: CBOR

        public init(_ key: CBOR, _ value: CBOR) {
            self.key = key
            self.value = value
        }
    }

    case unsigned(UInt64)
    /// Stands for −1 − n.
    case negative(UInt64)
    case bytes([UInt8])
    case text(String)
    case array([CBOR])
    case map([MapEntry])
    case tagged(UInt64, CBOR)
    case bool(Bool)
    /// Represents both `null` and `undefined`.
    case null
    case float(Double)

    /// The tag of seconds since 1970.
    public static let timeTag: UInt64 = 1

    public static func integer(_ value: Int) -> CBOR {
        value < 0 ? .negative(UInt64(~value)) : .unsigned(UInt64(value))
    }

    /// The encoded item, using definite lengths, the shortest heads and 64-bit floats.
    public var encoded: [UInt8] {
        var writer = CBORWriter()
        writer.encode(self)
        return writer.bytes
    }
}
