import DataModel
import Primitives

/// What happened to an item, as streams call it.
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

/// What a stream tells of a change beyond the new version itself.
///
/// Only in the commands of partitions whose changes a stream shows: the log is all that is kept of
/// a stream.
struct StreamPart: Equatable, Sendable {
    /// Nil where nothing changed but the stamp: then no stream tells of it.
    var event: StreamEvent?
    /// The item's time to live ended here.
    var isExpiry = false
    /// When it was decided in this region; never falls along a partition's log.
    var at: WallTime
    /// The item before, where the stream shows it.
    var former: FormerImage?

    private static let expiryFlag: UInt8 = 4
    private static let formerFlag: UInt8 = 8

    func encode(into writer: inout ByteWriter) {
        var flags = self.event?.rawValue ?? 0
        if self.isExpiry { flags |= Self.expiryFlag }
        if self.former != nil { flags |= Self.formerFlag }
        writer.u8(flags)
        writer.u64(self.at.nanoseconds)
        self.former?.encode(into: &writer)
    }

}

extension StreamPart {
    init(from reader: inout ByteReader) throws(DecodingError) {
        let flags = try reader.u8()
        self.event = StreamEvent(rawValue: flags & 3)
        self.isExpiry = flags & Self.expiryFlag != 0
        self.at = try reader.time()
        self.former = flags & Self.formerFlag != 0 ? try FormerImage(from: &reader) : nil
    }
}
