import DataModel
public import GlobalReplication
import PartitionStore
public import Primitives

/// One other region of a table, as the leader of one of its partitions sees it.
struct RegionReader {
    let region: RegionID
    /// The change that added the region: a stream from before that stands for a former membership.
    let joined: Stamp
    var stream: OutboundStream
    /// Present while the region is still given what was there before it joined.
    var backfill: Backfill?
    /// The node there that answered last as leader.
    var leader: NodeID?
    /// What is committed here and not acknowledged there.
    var backlog: BacklogMeter
    /// Its bytes in the ``RegionWindow``.
    var counted = 0
    /// How far partitions there are that have only some of the keys.
    var receipts = KeyLevels()
    var early = EarlyChanges()

    /// Takes in how far the region is with some `keys`.
    ///
    /// - Returns: how far that makes it with the whole `range`, at most.
    mutating func received(_ ordinal: UInt64, for keys: KeyRange, of range: KeyRange) -> UInt64 {
        guard let shared = keys.intersection(range), shared != range else { return ordinal }
        self.receipts.raise(shared, to: ordinal)
        let all = max(self.receipts.lowest(in: range), self.stream.acknowledged.totals.changes)
        return min(ordinal, all)
    }

    /// Returns whether the reader may have something to send; in most turns it has not.
    mutating func poll(applied: UInt64, now: Instant) -> Bool {
        self.backfill != nil || self.early.isActive
            || self.stream.poll(now: now, lastCommitted: applied)
    }

    /// Updates the window and the backlog from the stream, and returns whether a record may be due.
    mutating func settle(_ window: inout RegionWindow, now: Instant) -> Bool {
        window.count(&self)
        guard self.backfill == nil else { return self.early.isUnrecorded }
        let totals = self.stream.acknowledged.totals
        self.backlog.acknowledged(totals)
        if self.early.delivered.remove(through: totals) { self.early.isUnrecorded = true }
        return self.early.isUnrecorded || self.stream.cursorToRecord(now: now) != nil
    }

    /// Whether it stands for this membership of its region.
    func isOf(_ member: Readership.Region) -> Bool { self.isOf(member.region, member.joined) }

    func isOf(_ region: RegionID, _ joined: Stamp) -> Bool {
        self.region == region && self.joined == joined
    }

    func record(_ cursor: ReplicationCursor) -> OutboundCursor {
        OutboundCursor(to: self.region, since: self.joined, cursor)
    }

    /// Whether something is to be done without a new change.
    func isWaiting(applied: UInt64, now: Instant) -> Bool {
        self.backfill != nil || self.stream.read.index < applied || self.stream.inFlightCount > 0
            || self.stream.cursorToRecord(now: now) != nil || self.early.isUnrecorded
    }
}

/// The way of one partition's items to a region that joined the table.
///
/// The items are read from the live store in key order while writes go on: what changes behind the
/// reader is in the log after the starting point and follows as ordinary changes.
struct Backfill {
    /// Versions that these regions made are left out: they send them themselves.
    let others: [Membership]
    /// Where the ordinary stream takes over.
    let start: ReplicationCursor
    var after: ItemKey?
    /// The number of the chunk under way, from a drawn one on: an answer that was meant for an
    /// earlier backfill must not pass for one to this.
    var chunk: UInt64
    /// The chunk under way, until it is acknowledged.
    ///
    /// It is sent again as it was: read anew it could end elsewhere, and the answer to its first
    /// form would be taken for one to its second.
    var underWay: Chunk?
    /// When the chunk under way is sent again.
    var retryAt: Instant = .zero
    var patience = GroupTiming.backfillRetry

    struct Chunk {
        let batch: ChangeBatch
        /// Where the next one begins; nil after the last.
        let next: ItemKey?
        let bytes: Int
        /// The keys of the partitions there that have taken it in.
        var taken = KeyLevels()
    }

    init(besides others: [Membership], start: ReplicationCursor, firstChunk: UInt64) {
        self.others = others
        self.start = start
        self.chunk = max(1, firstChunk)
    }

    /// Takes in that the partition with these `keys` has a chunk.
    ///
    /// - Returns: whether all have the one that is under way.
    mutating func isIn(_ chunk: UInt64, for keys: KeyRange, of range: KeyRange) -> Bool {
        guard chunk == self.chunk else { return false }
        self.underWay?.taken.raise(keys, to: 1)
        return self.underWay?.taken.covers(range) == true
    }

    /// It is not the link that is slow: the waits need not grow any longer.
    mutating func arrivedUntaken(now: Instant) {
        self.patience = min(self.patience, GroupTiming.backfillRetryUntaken)
        self.retryAt = min(self.retryAt, now + GroupTiming.backfillRetryUntaken)
    }
}

/// Changes of one partition on their way to another region.
public struct Shipment {
    public var joined: Stamp
    /// The keys of the partition.
    public var range: KeyRange
    /// Who probably leads the partition there.
    public var node: NodeID
    /// Of a part of a backfill, or of a question.
    public var chunk: UInt64
    /// An encoded ``ChangeBatch``.
    public var batch: [UInt8]
}

/// What a region says to changes that were shipped to it.
public enum ShipmentOutcome: Equatable, Sendable {
    /// Every change up to this ordinal is taken in.
    case applied(upTo: UInt64)
    case appliedChunk(UInt64)
    /// The changes after this ordinal were missing when the batch of that time came.
    case gap(have: UInt64, sentAt: Instant)
    /// They arrived, and nobody was there to take them in.
    case untaken
    /// Answers the question of that number: the partition there has made so many changes.
    case made(question: UInt64, by: PartitionID, changes: UInt64)
}

/// What is committed here and not acknowledged by another region.
public struct RegionBacklog: Sendable {
    public var region: RegionID
    /// The number of changes up to the cursor.
    public var acknowledged: UInt64
    /// The number of changes after the cursor that the region has received early.
    public var early: UInt64
    /// The other changes after the cursor, and the commit time of the oldest.
    public var changes: UInt64
    public var bytes: UInt64
    public var oldest: Instant?

    init(_ reader: RegionReader) {
        let (meter, early) = (reader.backlog, reader.early.delivered.totals)
        self.region = reader.region
        (self.acknowledged, self.early) = (meter.acknowledged.changes, early.changes)
        self.changes = meter.backlogChanges - min(meter.backlogChanges, early.changes)
        self.bytes = meter.backlogBytes - min(meter.backlogBytes, early.bytes)
        self.oldest = self.changes == 0 ? nil : meter.oldest
    }
}
