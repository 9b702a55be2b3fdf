/// A transaction: when it began, by the clock of the node that coordinates it, and what tells it
/// from others of that moment.
///
/// Requests with the same token and parameters share most of their number: where two of them meet,
/// they know that they are one and the same.
///
/// The order is that of age, as far as clocks agree: where two transactions meet, the older one may
/// wait for the younger to give way.
public struct TransactionID: Hashable, Comparable, Sendable {
    public var time: UInt64
    public var number: UInt64

    public init(time: UInt64, number: UInt64) {
        self.time = time
        self.number = number
    }

    private static let ownBits: UInt64 = 0xFFFF

    /// A name that tells of which kind the request is.
    ///
    /// - Parameters:
    ///   - time: when it began.
    ///   - kind: the same for the same request; anything for one without a token.
    ///   - chance: tells it from others of its kind.
    public init(time: UInt64, kind: UInt64, chance: UInt64) {
        self.init(time: time, number: kind & ~Self.ownBits | chance & Self.ownBits)
    }

    /// Whether both are the same request, made twice.
    public func isTwin(of other: Self) -> Bool {
        self.number | Self.ownBits == other.number | Self.ownBits
    }

    /// The name under which the same request begins anew.
    public var next: Self {
        Self(time: self.time, kind: self.number, chance: self.number &+ 1)
    }

    public static func < (lhs: Self, rhs: Self) -> Bool {
        (lhs.time, lhs.number) < (rhs.time, rhs.number)
    }

    /// As people see it.
    public var text: String {
        String(self.time, radix: 36) + "-" + String(self.number, radix: 36)
    }

    public func encode(into writer: inout ByteWriter) {
        writer.u64(self.time)
        writer.u64(self.number)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.time = try reader.u64()
        self.number = try reader.u64()
    }
}
