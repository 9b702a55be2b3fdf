/// Identifies a transaction by its start time on the coordinator's clock and a number.
///
/// Requests with the same token and parameters share the high bits of the number, so duplicates
/// recognize each other.
///
/// IDs sort by age, as far as clocks agree. In a conflict, the older transaction may wait for the
/// younger to abort.
public struct TransactionID: Hashable, Comparable, Sendable {
    public var time: UInt64
    public var number: UInt64

    public init(time: UInt64, number: UInt64) {
        self.time = time
        self.number = number
    }

    private static let nonceMask: UInt64 = 0xFFFF

    /// Creates an ID whose high bits identify the request and whose low bits distinguish its
    /// attempts.
    ///
    /// `requestHash` may be arbitrary for a request without a token.
    public init(time: UInt64, requestHash: UInt64, nonce: UInt64) {
        self.init(time: time, number: requestHash & ~Self.nonceMask | nonce & Self.nonceMask)
    }

    /// Whether both are the same request, made twice.
    public func isSameRequest(as other: Self) -> Bool {
        self.number | Self.nonceMask == other.number | Self.nonceMask
    }

    /// The ID for the next attempt of the same request.
    public var next: Self {
        Self(time: self.time, requestHash: self.number, nonce: self.number &+ 1)
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        (lhs.time, lhs.number) < (rhs.time, rhs.number)
    }

    /// The ID's display form.
    public var text: String {
        String(self.time, radix: 36) + "-" + String(self.number, radix: 36)
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.time)
        writer.writeU64(self.number)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.time = try reader.readU64()
        self.number = try reader.readU64()
    }
}
