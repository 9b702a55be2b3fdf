public import DataModel
public import GlobalReplication
public import Primitives

/// A committed write that originated in this region.
public struct CommittedChange: Equatable, Sendable {
    public var change: RemoteChange
    /// The partition's running totals, this change included.
    public var totals: LocalWriteTotals

    /// Returns the local writes in a log payload; a transaction may have several.
    ///
    /// - Throws: `corrupt` if the payload cannot be decoded.
    public static func decodeAll(in payload: [UInt8]) throws(StoreError) -> [CommittedChange] {
        switch PartitionCommand.kind(of: payload) {
        case .write, .indexedWrite, .streamedWrite:
            let write = try PartitionCommand.decodePayload(payload, WriteCommand.decode)
            return [CommittedChange(write)]
        case .transaction:
            guard case .transaction(let command) = try PartitionCommand(payload) else { return [] }
            return command.writes.map { CommittedChange($0) }
        default: return []
        }
    }

    private init(_ write: WriteCommand) {
        let (ordinal, committedAt) = (write.totals.changes, write.committedAt)
        self.change = RemoteChange(
            write.key,
            write.record,
            ordinal: ordinal,
            committedAt: committedAt
        )
        self.totals = write.totals
    }
}

extension RemoteChange {
    init(_ key: ItemKey, _ record: ItemRecord, ordinal: UInt64, committedAt: Instant) {
        self.init(
            ordinal: ordinal,
            key: key.bytes,
            version: record.version,
            sharingImage: record.imageSlice,
            committedAt: committedAt,
            transaction: record.transaction
        )
    }
}

/// Builds a replication batch from the local writes in committed log entries.
///
/// Changes to the same key are coalesced into the last one.
public struct OutboundChangeCollector: Sendable {
    public let bytesMax: Int
    /// The position of the last entry read.
    private(set) public var cursor: ReplicationCursor
    private(set) public var bytes = 0
    /// The release time of the next change, if the replication delay holds it back.
    private(set) public var heldUntil: Instant?
    /// Whether the next entry has a change that is paused.
    private(set) public var isBlocked = false
    /// The first change that was collected, even if a later one replaced it.
    private(set) public var oldest: (ordinal: UInt64, committedAt: Instant)?
    private let pace: DelayPolicy?
    private let previous: UInt64
    private var changes: [RemoteChange] = []
    /// The positions of the changes that a later one replaced.
    private var replaced: [Int] = []
    private var positions = KeyToPositionMap()

    public enum SendDecision: Sendable {
        case send
        /// The destination has the change already; the batch only counts it.
        case omit
        /// The batch ends before the change's entry.
        case hold
    }

    /// The simulated replication delay on one link at one time.
    public struct DelayPolicy: Sendable {
        let delay: ReplicationDelay
        let link: UInt64
        let now: Instant

        public init(_ delay: ReplicationDelay, link: UInt64, now: Instant) {
            self.delay = delay
            self.link = link
            self.now = now
        }

        /// Returns when a change may leave, or nil if it may leave now.
        public func releaseTime(ofChangeAt committedAt: Instant) -> Instant? {
            // A commit time in the future is from before the machine restarted.
            guard committedAt <= self.now else { return nil }
            let release = self.delay.earliestSendTime(committedAt: committedAt, link: self.link)
            return release <= self.now ? nil : release
        }
    }

    /// Creates a collector for the entries after `cursor`.
    public init(after cursor: ReplicationCursor, bytesMax: Int, pace: DelayPolicy? = nil) {
        self.pace = pace
        self.cursor = cursor
        self.previous = cursor.totals.changes
        self.bytesMax = bytesMax
    }

    public var isEmpty: Bool { self.cursor.totals.changes == self.previous }
    public var isDone: Bool {
        self.bytes >= self.bytesMax || self.heldUntil != nil || self.isBlocked
    }

    /// Collects the next log entry unless it is delayed or paused; call this until `isDone`.
    ///
    /// `payload` is nil for a Raft-internal entry. `verdict` filters the changes, and nil sends
    /// all.
    ///
    /// - Throws: `corrupt` if the entry's ordinals are not consecutive.
    public mutating func collectLogEntry(
        _ payload: [UInt8]?,
        at index: UInt64,
        verdict: ((RemoteChange) -> SendDecision)? = nil
    ) throws(StoreError) {
        precondition(index == self.cursor.index + 1, "entries are read in order")
        precondition(!self.isBlocked, "a batch ends at the first held change")
        var changes = try CommittedChange.decodeAll(in: payload ?? [])
        guard !changes.isEmpty else { return self.cursor.index = index }
        if let verdict, changes.contains(where: { verdict($0.change) == .hold }) {
            self.isBlocked = true
            return
        }
        if let pace, let release = pace.releaseTime(ofChangeAt: changes[0].change.committedAt) {
            self.heldUntil = release
            return
        }
        // Popping moves each change out, where iterating would copy it.
        changes.reverse()
        while let committed = changes.popLast() {
            guard committed.totals.changes == self.cursor.totals.changes + 1 else {
                throw .corrupt(
                    "change \(committed.totals.changes) after \(self.cursor.totals.changes)"
                )
            }
            self.cursor.totals = committed.totals
            if verdict?(committed.change) != .omit { self.append(committed.change) }
        }
        self.cursor.index = index
    }

    private mutating func append(_ change: consuming RemoteChange) {
        if self.oldest == nil { self.oldest = (change.ordinal, change.committedAt) }
        let key = ItemKey(trusted: change.key)
        if let position = self.positions[key] {
            // Move the list, because copying it for each write to a hot key takes quadratic time.
            change.coalescedWrites = exchange(&self.changes[position].coalescedWrites, with: [])
            let former = self.changes[position]
            precondition(former.ordinal < change.ordinal, "a change replaces only an earlier one")
            precondition(self.bytes >= former.size, "a replaced change was counted")
            self.bytes -= former.size
            self.changes[position].image = nil
            self.changes[position].coalescedTransactions = []
            self.replaced.append(position)
            change.coalescedTransactions =
                former.coalescedTransactions + (former.transaction.map { [$0] } ?? [])
            change.coalescedWrites.append(
                CoalescedWrite(ordinal: former.ordinal, committedAt: former.committedAt)
            )
        }
        self.positions.append(key)
        self.bytes += change.size
        self.changes.append(change)
    }

    /// The batch, or nil when there was no change.
    public func makeBatch(source: RegionID, epoch: PartitionID, range: KeyRange = .whole)
        -> ChangeBatch?
    {
        guard !self.isEmpty else { return nil }
        return ChangeBatch(
            source: source,
            epoch: epoch.number,
            range: range,
            extent: .following(previous: self.previous, upTo: self.cursor.totals.changes),
            changes: self.latestChanges
        )
    }

    /// The changes that no later one replaced, in log order.
    private var latestChanges: [RemoteChange] {
        guard !self.replaced.isEmpty else { return self.changes }
        var isLatest = [Bool](repeating: true, count: self.changes.count)
        for position in self.replaced { isLatest[position] = false }
        return self.changes.indices.filter { isLatest[$0] }.map { self.changes[$0] }
    }
}

/// A replica's region and the timestamp at which it joined the table.
public struct RegionJoinRecord: Equatable, Sendable {
    public var region: RegionID
    public var joined: HybridTimestamp

    public init(_ region: RegionID, since joined: HybridTimestamp) {
        self.region = region
        self.joined = joined
    }

    /// Whether the region wrote a version since it last joined; it no longer has its earlier
    /// writes.
    func isOwnWriteSinceJoining(_ timestamp: HybridTimestamp) -> Bool {
        timestamp.region == self.region && timestamp.time >= self.joined.time
    }
}

/// A chunk of a partition's records for backfilling a new replica.
public struct BackfillChunk: Equatable, Sendable {
    public var changes: [RemoteChange] = []
    /// The key to resume after, or nil for the last chunk.
    public var next: ItemKey?
}

extension Partition {
    /// The command that records an acknowledged cursor.
    public func makeReplicationCursorProposal(_ cursor: OutboundCursor) -> PartitionLogProposal {
        PartitionLogProposal(payload: PartitionCommand.cursorMoved(cursor).encoded)
    }

    /// Reads the next chunk of stored records and tombstones as changes.
    ///
    /// Versions keep their timestamps, so they cannot overwrite newer ones at the destination.
    /// Versions that `others` wrote since joining are skipped. A chunk ends at `bytesMax` bytes or
    /// `recordsMax` scanned records. Writes that the scan misses follow through normal replication.
    public func readBackfillChunk(
        after: ItemKey?,
        bytesMax: Int,
        recordsMax: Int = 4_096,
        excluding others: [RegionJoinRecord],
        store: any Store
    ) throws(StoreError) -> BackfillChunk {
        var changes: [RemoteChange] = []
        var bytes = 0
        let next = try self.forEachRecord(after: after, recordsMax: recordsMax, store) {
            key,
            record in
            if !others.contains(where: { $0.isOwnWriteSinceJoining(record.timestamp) }) {
                let change = RemoteChange(key, record, ordinal: 0, committedAt: .zero)
                bytes += change.size
                changes.append(change)
            }
            return bytes < bytesMax
        }
        return BackfillChunk(changes: changes, next: next)
    }

    // MARK: Tombstones

    /// A proposal that makes deletes leave tombstones, or nil if one is already proposed or
    /// applied.
    public var tombstoneProposal: PartitionLogProposal? {
        guard !self.pending.keepsTombstones else { return nil }
        return PartitionLogProposal(
            payload: PartitionCommand.tombstonesKept.encoded,
            keepsTombstones: true
        )
    }

    /// Scans at most `recordsMax` records and proposes dropping the tombstones older than `before`.
    ///
    /// The caller must ensure that all other regions' changes up to `before` have arrived.
    /// Otherwise a late write could resurrect a deleted item in this region alone.
    ///
    /// - Returns: the proposal, if any, and the key to resume after, or nil at the end.
    public func tombstonesToCollect(
        before: UInt64,
        after: ItemKey?,
        recordsMax: Int = 1_024,
        _ store: any Store
    ) throws(StoreError) -> (proposal: PartitionLogProposal?, next: ItemKey?) {
        precondition(self.isLeading, "only a leader decides")
        var keys: [ItemKey] = []
        let next = try self.forEachRecord(after: after, recordsMax: recordsMax, store) {
            key,
            record in
            if record.isTombstone, record.timestamp.time < before, self.pending.items[key] == nil {
                keys.append(key)
            }
            return true
        }
        guard !keys.isEmpty else { return (nil, next) }
        let payload = PartitionCommand.tombstonesCollected(keys).encoded
        let changes = keys.map { PartitionLogProposal.ItemChange(key: $0, record: nil) }
        return (PartitionLogProposal(payload: payload, changes: changes), next)
    }
}
