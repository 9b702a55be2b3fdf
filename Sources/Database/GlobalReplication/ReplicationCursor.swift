public import Primitives

/// The running count and size of a partition's local writes.
///
/// A change's **ordinal** is the value of `changes` that includes it, starting at one. Replication
/// uses ordinals instead of log indexes because the log also holds remote batches and cursor
/// updates, whose omission must not look like a gap.
public struct LocalWriteTotals: Hashable, Comparable, Sendable {
    public var changes: UInt64
    public var bytes: UInt64

    public init(changes: UInt64 = 0, bytes: UInt64 = 0) {
        self.changes = changes
        self.bytes = bytes
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.changes < rhs.changes }

    /// The totals after one more change of `bytes` bytes.
    public func adding(bytes: Int) -> LocalWriteTotals {
        LocalWriteTotals(changes: self.changes + 1, bytes: self.bytes + UInt64(bytes))
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.changes)
        writer.writeVarint(self.bytes)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.changes = try reader.readVarint()
        self.bytes = try reader.readVarint()
    }
}

/// The log position through which one destination has acknowledged a partition's changes.
public struct ReplicationCursor: Hashable, Sendable {
    /// The log index through which all local writes are acknowledged; this destination needs no
    /// earlier entries.
    public var index: UInt64
    /// The totals up to ``index``.
    public var totals: LocalWriteTotals

    public init(index: UInt64 = 0, totals: LocalWriteTotals = LocalWriteTotals()) {
        self.index = index
        self.totals = totals
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.index)
        self.totals.encode(into: &writer)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.index = try reader.readVarint()
        self.totals = try LocalWriteTotals(from: &reader)
    }
}

/// A partition's persisted replication cursor for one destination region.
public struct OutboundCursor: Hashable, Sendable {
    public var destination: RegionID
    /// The timestamp at which the region joined the table.
    ///
    /// A region that leaves drops its data, so a cursor from an earlier membership is invalid.
    public var joined: HybridTimestamp
    public var cursor: ReplicationCursor

    public init(
        to destination: RegionID,
        since joined: HybridTimestamp,
        _ cursor: ReplicationCursor
    ) {
        self.destination = destination
        self.joined = joined
        self.cursor = cursor
    }

    /// Returns the cursor for a region that left the table, which retains no log entries.
    public static func forRemovedRegion(_ destination: RegionID) -> OutboundCursor {
        OutboundCursor(to: destination, since: .zero, ReplicationCursor(index: .max))
    }

    public var isRemoved: Bool { self.cursor.index == .max }

    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.destination.rank)
        self.joined.encode(into: &writer)
        self.cursor.encode(into: &writer)
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.destination = RegionID(try reader.readU8())
        self.joined = try HybridTimestamp(from: &reader)
        self.cursor = try ReplicationCursor(from: &reader)
    }
}
