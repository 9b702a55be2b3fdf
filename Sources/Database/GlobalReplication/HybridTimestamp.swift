public import Primitives

/// The timestamp that orders writes for last-writer-wins: a time and the region that issued it.
///
/// The time is nanoseconds since 1970 on a ``HybridClock``. On equal times the **higher region rank
/// wins**. DynamoDB does not publish its tie-break; any fixed order converges, and this is Atoll's
/// documented policy. A region never reuses a timestamp for a key, so distinct versions of a key
/// have distinct timestamps.
public struct HybridTimestamp: Hashable, Comparable, Sendable {
    public var time: UInt64
    public var region: RegionID

    public init(time: UInt64, region: RegionID) {
        self.time = time
        self.region = region
    }

    /// A value below every issued timestamp.
    public static let zero = HybridTimestamp(time: 0, region: RegionID(0))

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        lhs.time != rhs.time ? lhs.time < rhs.time : lhs.region < rhs.region
    }

    /// The encoded size: eight bytes of time and one of region rank.
    public static let encodedSize = 9

    public func encode(into writer: inout ByteWriter) {
        writer.writeU64(self.time)
        writer.writeU8(self.region.rank)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.time = try reader.readU64()
        self.region = RegionID(try reader.readU8())
    }
}
