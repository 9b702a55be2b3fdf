import DataModel
import Primitives

/// The event type of a stream record.
public enum StreamEvent: UInt8, Equatable, Sendable {
    case insert = 1
    case modify = 2
    case remove = 3
}

/// Which images of an item a stream shows.
public struct StreamImages: OptionSet, Equatable, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    public static let old = StreamImages(rawValue: 1)
    public static let new = StreamImages(rawValue: 2)
}

/// The data that a stream record needs in addition to the new version.
///
/// Commands carry it only while a shard is open. Streams have no storage other than the log.
struct StreamWriteInfo: Equatable, Sendable {
    /// The event type, or nil if only the timestamp changed, which produces no record.
    var event: StreamEvent?
    /// Whether this is a TTL delete.
    var isExpiry = false
    /// The evaluation time in this region, which never decreases along a partition's log.
    var at: WallTime
    /// The old image, if the stream includes it.
    var former: OldImageDiff?

    private static let expiryFlag: UInt8 = 4
    private static let formerFlag: UInt8 = 8

    func encode(into writer: inout ByteWriter) {
        var flags = self.event?.rawValue ?? 0
        if self.isExpiry { flags |= Self.expiryFlag }
        if self.former != nil { flags |= Self.formerFlag }
        writer.writeU8(flags)
        writer.writeU64(self.at.nanoseconds)
        self.former?.encode(into: &writer)
    }

}

extension StreamWriteInfo {
    init(from reader: inout ByteReader) throws(DecodingError) {
        let flags = try reader.readU8()
        self.event = StreamEvent(rawValue: flags & 3)
        self.isExpiry = flags & Self.expiryFlag != 0
        self.at = try reader.readWallTime()
        self.former = flags & Self.formerFlag != 0 ? try OldImageDiff(from: &reader) : nil
    }
}
