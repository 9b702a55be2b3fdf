public import Primitives

/// Running totals of a partition's local-origin changes.
///
/// `changes` numbers them from one: the ordinal of a change is the total that includes it. Streams
/// between regions count in ordinals and not in log indexes, because the log also holds entries
/// that are nobody's change (remote batches, cursor moves), and skipping those must not look like
/// a gap.
public struct ChangeTotals: Hashable, Comparable, Sendable {
    public var changes: UInt64
    public var bytes: UInt64

    public init(changes: UInt64 = 0, bytes: UInt64 = 0) {
        self.changes = changes
        self.bytes = bytes
    }

    public static func < (lhs: Self, rhs: Self) -> Bool { lhs.changes < rhs.changes }

    /// The totals after one more change of `bytes` bytes.
    public func adding(bytes: Int) -> ChangeTotals {
        ChangeTotals(changes: self.changes + 1, bytes: self.bytes + UInt64(bytes))
    }

    public func encode(into writer: inout ByteWriter) {
        writer.varint(self.changes)
        writer.varint(self.bytes)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.changes = try reader.varint()
        self.bytes = try reader.varint()
    }
}

/// How far a replicator has been acknowledged by one destination.
public struct ReplicationCursor: Hashable, Sendable {
    /// Every local-origin change at or below this log index has been acknowledged; the log may be
    /// truncated up to here as far as this destination goes.
    public var index: UInt64
    /// The totals up to ``index``.
    public var totals: ChangeTotals

    public init(index: UInt64 = 0, totals: ChangeTotals = ChangeTotals()) {
        self.index = index
        self.totals = totals
    }

    public func encode(into writer: inout ByteWriter) {
        writer.varint(self.index)
        self.totals.encode(into: &writer)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.index = try reader.varint()
        self.totals = try ChangeTotals(from: &reader)
    }
}

/// What a partition has on record of the way to one other region.
public struct OutboundCursor: Hashable, Sendable {
    public var destination: RegionID
    /// The change that added the region to the table.
    ///
    /// A region that left has dropped what it acknowledged: when it comes back it begins anew.
    public var joined: Stamp
    public var cursor: ReplicationCursor

    public init(to destination: RegionID, since joined: Stamp, _ cursor: ReplicationCursor) {
        self.destination = destination
        self.joined = joined
        self.cursor = cursor
    }

    /// Of a region that left the table: no log is kept for it.
    public static func forgotten(_ destination: RegionID) -> OutboundCursor {
        OutboundCursor(to: destination, since: .zero, ReplicationCursor(index: .max))
    }

    public var isForgotten: Bool { self.cursor.index == .max }

    public func encode(into writer: inout ByteWriter) {
        writer.u8(self.destination.rank)
        self.joined.encode(into: &writer)
        self.cursor.encode(into: &writer)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.destination = RegionID(try reader.u8())
        self.joined = try Stamp(from: &reader)
        self.cursor = try ReplicationCursor(from: &reader)
    }
}
