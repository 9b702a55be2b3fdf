public import Primitives

/// One change of one item on its way to another region: the whole new image, or a deletion.
public struct RemoteChange: Equatable, Sendable {
    /// The change's place in its source partition's stream; zero in a backfill.
    public var ordinal: UInt64
    /// The item's encoded key.
    public var key: [UInt8]
    /// The version's stamp and what it had seen.
    public var version: VersionVector
    /// The packed item; nil for a deletion.
    public var image: [UInt8]?
    /// When it was committed at the source; zero in a backfill.
    public var committedAt: Instant
    /// Of a change that a transaction made.
    public var transaction: TransactionTag?
    /// Transactions whose changes of the item this one stands for, too.
    public var covered: [TransactionTag] = []

    public init(
        ordinal: UInt64,
        key: [UInt8],
        version: VersionVector,
        image: [UInt8]?,
        committedAt: Instant,
        transaction: TransactionTag? = nil
    ) {
        self.ordinal = ordinal
        self.key = key
        self.version = version
        self.image = image
        self.committedAt = committedAt
        self.transaction = transaction
    }

    /// About what the change takes in a frame.
    public var size: Int { 32 + self.key.count + (self.image?.count ?? 0) }

    public func encode(into writer: inout ByteWriter) {
        let hasOthers = !self.version.others.isEmpty
        writer.u8(
            (self.image == nil ? 1 : 0) | (hasOthers ? 2 : 0) | (self.transaction != nil ? 4 : 0)
                | (self.covered.isEmpty ? 0 : 8)
        )
        writer.varint(self.ordinal)
        writer.u64(self.committedAt.nanoseconds)
        self.version.stamp.encode(into: &writer)
        if hasOthers { self.version.encodeOthers(into: &writer) }
        writer.block(self.key)
        if let image = self.image { writer.block(image) }
        self.transaction?.encode(into: &writer)
        guard !self.covered.isEmpty else { return }
        writer.varint(UInt64(self.covered.count))
        for tag in self.covered { tag.encode(into: &writer) }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        let flags = try reader.u8()
        guard flags <= 15 else { throw DecodingError(offset: reader.offset - 1) }
        self.ordinal = try reader.varint()
        self.committedAt = Instant(nanoseconds: try reader.u64())
        let stamp = try Stamp(from: &reader)
        self.version =
            flags & 2 != 0
            ? try VersionVector(stamp: stamp, othersFrom: &reader) : VersionVector(stamp)
        self.key = try reader.block()
        self.image = flags & 1 == 0 ? try reader.block() : nil
        self.transaction = flags & 4 != 0 ? try TransactionTag(from: &reader) : nil
        guard flags & 8 != 0 else { return }
        for _ in 0..<(try reader.count()) {
            self.covered.append(try TransactionTag(from: &reader))
        }
    }
}

/// Several changes of one partition, sent to one region as one frame.
///
/// Several changes of one key become the last of them, as the real service's replicator may also
/// combine them; the extent still counts all.
public struct ChangeBatch: Equatable, Sendable {
    /// Which part of the source's stream the batch is.
    public enum Extent: Equatable, Sendable {
        /// The changes `previous + 1 ... upTo`.
        case following(previous: UInt64, upTo: UInt64)
        /// A part of the source's items; moves no cursor.
        case backfill
        /// The last part of the source's items: with it the receiver has all changes `... upTo`.
        case backfilled(upTo: UInt64)
        /// No part of it: asks how many changes the receiver has made itself.
        case question
    }

    public var source: RegionID
    /// The number of the source partition.
    public var epoch: UInt64
    /// Its keys: each partition of the destination that has some of them follows the stream.
    public var range: KeyRange
    public var extent: Extent
    /// When it was sent, on the reference clock; zero for a backfill, which is not measured.
    public var sentAt = Instant.zero
    public var changes: [RemoteChange]

    public init(
        source: RegionID,
        epoch: UInt64,
        range: KeyRange = .whole,
        extent: Extent,
        changes: [RemoteChange]
    ) {
        self.source = source
        self.epoch = epoch
        self.range = range
        self.extent = extent
        self.changes = changes
    }

    /// The encoded batch, in a buffer that is usually allocated once.
    public var encoded: [UInt8] {
        var size = 96
        for place in self.changes.indices { size += self.changes[place].size + 32 }
        var writer = ByteWriter(reserving: size)
        self.encode(into: &writer)
        return writer.bytes
    }

    public func encode(into writer: inout ByteWriter) {
        writer.u8(self.source.rank)
        writer.varint(self.epoch)
        self.range.encode(into: &writer)
        switch self.extent {
        case .following(let previous, let upTo):
            writer.u8(0)
            writer.varint(previous)
            writer.varint(upTo)
        case .backfill: writer.u8(1)
        case .question: writer.u8(3)
        case .backfilled(let upTo):
            writer.u8(2)
            writer.varint(upTo)
        }
        writer.u64(self.sentAt.nanoseconds)
        writer.varint(UInt64(self.changes.count))
        for change in self.changes { change.encode(into: &writer) }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.source = RegionID(try reader.u8())
        self.epoch = try reader.varint()
        self.range = try KeyRange(from: &reader)
        switch try reader.u8() {
        case 0:
            let previous = try reader.varint()
            let upTo = try reader.varint()
            guard previous < upTo else { throw DecodingError(offset: reader.offset) }
            self.extent = .following(previous: previous, upTo: upTo)
        case 1: self.extent = .backfill
        case 2: self.extent = .backfilled(upTo: try reader.varint())
        case 3: self.extent = .question
        default: throw DecodingError(offset: reader.offset - 1)
        }
        self.sentAt = Instant(nanoseconds: try reader.u64())
        self.changes = []
        let count = try reader.count()
        // A change takes over 16 bytes, which bounds the memory that a corrupt count can claim.
        self.changes.reserveCapacity(min(count, reader.remaining / 16))
        for _ in 0..<count {
            self.changes.append(try RemoteChange(from: &reader))
        }
    }
}
