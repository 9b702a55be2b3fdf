public import Primitives

/// A write that a later one to the same item replaced before it was sent.
///
/// Its replication lag ends when the later write becomes visible.
public struct CoalescedWrite: Equatable, Sendable {
    public var ordinal: UInt64
    public var committedAt: Instant

    public init(ordinal: UInt64, committedAt: Instant) {
        self.ordinal = ordinal
        self.committedAt = committedAt
    }
}

/// One replicated item change, carrying the full new image or a deletion.
public struct RemoteChange: Equatable, Sendable {
    /// The change's sequence number in its source partition, or zero in a backfill.
    public var ordinal: UInt64
    /// The item's encoded key.
    public var key: [UInt8]
    /// The version's timestamp and causal past.
    public var version: VersionVector
    /// The packed item within the record or batch that it came from; nil for a deletion.
    private var imageSlice: ArraySlice<UInt8>?
    /// When it was committed at the source; zero in a backfill.
    public var committedAt: Instant
    /// The transaction that made the change, if any.
    public var transaction: OriginTransactionInfo?
    /// The transactions whose earlier changes to this item were coalesced into this one.
    public var coalescedTransactions: [OriginTransactionInfo] = []
    /// The earlier writes that this change replaced, oldest first; ``ChangeBatch`` encodes them.
    public var coalescedWrites: [CoalescedWrite] = []

    public init(
        ordinal: UInt64,
        key: [UInt8],
        version: VersionVector,
        image: [UInt8]?,
        committedAt: Instant,
        transaction: OriginTransactionInfo? = nil
    ) {
        self.init(
            ordinal: ordinal,
            key: key,
            version: version,
            sharingImage: image?[...],
            committedAt: committedAt,
            transaction: transaction
        )
    }

    /// Creates a change whose item stays in a larger buffer.
    public init(
        ordinal: UInt64,
        key: [UInt8],
        version: VersionVector,
        sharingImage image: ArraySlice<UInt8>?,
        committedAt: Instant,
        transaction: OriginTransactionInfo?,
        coalescedTransactions: [OriginTransactionInfo] = []
    ) {
        self.ordinal = ordinal
        self.key = key
        self.version = version
        self.imageSlice = image
        self.committedAt = committedAt
        self.transaction = transaction
        self.coalescedTransactions = coalescedTransactions
    }

    /// A copy of the packed item; nil for a deletion.
    public var image: [UInt8]? {
        get { self.imageSlice.map { Array($0) } }
        set { self.imageSlice = newValue?[...] }
    }

    /// The approximate encoded size.
    public var size: Int { 32 + self.key.count + (self.imageSlice?.count ?? 0) }

    public func encode(into writer: inout ByteWriter) {
        let hasOthers = !self.version.others.isEmpty
        writer.writeU8(
            (self.imageSlice == nil ? 1 : 0) | (hasOthers ? 2 : 0)
                | (self.transaction != nil ? 4 : 0)
                | (self.coalescedTransactions.isEmpty ? 0 : 8)
        )
        writer.writeVarint(self.ordinal)
        writer.writeU64(self.committedAt.nanoseconds)
        self.version.timestamp.encode(into: &writer)
        if hasOthers { self.version.encodeOtherRegions(into: &writer) }
        writer.writeSizedBytes(self.key)
        if let image = self.imageSlice { writer.writeSizedSlice(image) }
        self.transaction?.encode(into: &writer)
        guard !self.coalescedTransactions.isEmpty else { return }
        writer.writeVarint(UInt64(self.coalescedTransactions.count))
        for tag in self.coalescedTransactions { tag.encode(into: &writer) }
    }

    /// Decodes a change; a throwing initializer would copy its result, retaining every array.
    static func decode(from reader: inout ByteReader) throws(DecodingError) -> RemoteChange {
        let flags = try reader.readU8()
        guard flags <= 15 else { throw DecodingError(offset: reader.offset - 1) }
        let ordinal = try reader.readVarint()
        let committedAt = Instant(nanoseconds: try reader.readU64())
        let timestamp = try HybridTimestamp(from: &reader)
        let version =
            flags & 2 != 0
            ? try VersionVector(timestamp: timestamp, othersFrom: &reader)
            : VersionVector(timestamp)
        let key = try reader.readSizedBytes()
        let image = flags & 1 == 0 ? try reader.readSizedSlice() : nil
        let transaction = flags & 4 != 0 ? try OriginTransactionInfo(from: &reader) : nil
        let coalesced = flags & 8 != 0 ? try reader.readList(OriginTransactionInfo.init(from:)) : []
        return RemoteChange(
            ordinal: ordinal,
            key: key,
            version: version,
            sharingImage: image,
            committedAt: committedAt,
            transaction: transaction,
            coalescedTransactions: coalesced
        )
    }
}

/// The changes that one partition sends to one region in one frame.
///
/// Changes to the same key are coalesced into the last one, as DynamoDB may also do. The extent
/// still counts all of them, and an optional trailer has their commit times. A batch always fills
/// its buffer, and releases that predate the trailer stop reading before it.
public struct ChangeBatch: Equatable, Sendable {
    /// The part of the source's change sequence that a batch covers.
    public enum ChangeSequenceRange: Equatable, Sendable {
        /// The changes `previous + 1 ... upTo`.
        case following(previous: UInt64, upTo: UInt64)
        /// A backfill chunk, which advances no cursor.
        case backfill
        /// The last backfill chunk, after which the receiver has all changes through `upTo`.
        case backfilled(upTo: UInt64)
        /// No changes; requests the number of changes that the receiver has made itself.
        case query
    }

    public var source: RegionID
    /// The number of the source partition.
    public var epoch: UInt64
    /// The source partition's key range; every overlapping destination partition tracks the stream.
    public var range: KeyRange
    public var extent: ChangeSequenceRange
    /// When it was sent, on the reference clock; zero in a query and in an older node's backfill.
    ///
    /// A backfill chunk has the latest time at which its sender is known to have led.
    public var sentAt = Instant.zero
    public var changes: [RemoteChange]

    public init(
        source: RegionID,
        epoch: UInt64,
        range: KeyRange = .whole,
        extent: ChangeSequenceRange,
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
        for position in self.changes.indices { size += self.changes[position].size + 32 }
        var writer = ByteWriter(reserving: size)
        self.encode(into: &writer)
        return writer.bytes
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.source.rank)
        writer.writeVarint(self.epoch)
        self.range.encode(into: &writer)
        switch self.extent {
        case .following(let previous, let upTo):
            writer.writeU8(0)
            writer.writeVarint(previous)
            writer.writeVarint(upTo)
        case .backfill: writer.writeU8(1)
        case .query: writer.writeU8(3)
        case .backfilled(let upTo):
            writer.writeU8(2)
            writer.writeVarint(upTo)
        }
        writer.writeU64(self.sentAt.nanoseconds)
        writer.writeVarint(UInt64(self.changes.count))
        for change in self.changes { change.encode(into: &writer) }
        if self.hasCoalescedWrites { self.encodeCoalescedWrites(into: &writer) }
    }

    public var hasCoalescedWrites: Bool {
        self.changes.indices.contains { !self.changes[$0].coalescedWrites.isEmpty }
    }

    /// Writes each change's coalesced writes as their distances from that change.
    private func encodeCoalescedWrites(into writer: inout ByteWriter) {
        for change in self.changes {
            writer.writeVarint(UInt64(change.coalescedWrites.count))
            for write in change.coalescedWrites {
                writer.writeVarint(change.ordinal - write.ordinal)
                // The difference wraps if the machine rebooted between the two commits.
                writer.writeVarint(change.committedAt.nanoseconds &- write.committedAt.nanoseconds)
            }
        }
    }

    private mutating func decodeCoalescedWrites(from reader: inout ByteReader) throws(DecodingError)
    {
        for index in self.changes.indices {
            let (ordinal, time) = (self.changes[index].ordinal, self.changes[index].committedAt)
            for _ in 0..<(try reader.readCount()) {
                let distance = try reader.readVarint()
                guard distance > 0, distance < ordinal else {
                    throw DecodingError(offset: reader.offset)
                }
                let age = try reader.readVarint()
                self.changes[index].coalescedWrites.append(
                    CoalescedWrite(
                        ordinal: ordinal - distance,
                        committedAt: Instant(nanoseconds: time.nanoseconds &- age)
                    )
                )
            }
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        self.source = RegionID(try reader.readU8())
        self.epoch = try reader.readVarint()
        self.range = try KeyRange(from: &reader)
        switch try reader.readU8() {
        case 0:
            let previous = try reader.readVarint()
            let upTo = try reader.readVarint()
            guard previous < upTo else { throw DecodingError(offset: reader.offset) }
            self.extent = .following(previous: previous, upTo: upTo)
        case 1: self.extent = .backfill
        case 2: self.extent = .backfilled(upTo: try reader.readVarint())
        case 3: self.extent = .query
        default: throw DecodingError(offset: reader.offset - 1)
        }
        self.sentAt = Instant(nanoseconds: try reader.readU64())
        self.changes = []
        let count = try reader.readCount()
        // A change takes over 16 bytes, which bounds the memory that a corrupt count can claim.
        self.changes.reserveCapacity(min(count, reader.remaining / 16))
        for _ in 0..<count {
            self.changes.append(try RemoteChange.decode(from: &reader))
        }
        if !reader.isAtEnd { try self.decodeCoalescedWrites(from: &reader) }
    }
}
