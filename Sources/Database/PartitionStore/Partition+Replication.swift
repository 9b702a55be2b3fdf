public import DataModel
public import GlobalReplication
public import Primitives

/// A local-origin change as the log holds it.
public struct CommittedChange: Equatable, Sendable {
    public var change: RemoteChange
    /// The partition's running totals, this change included.
    public var totals: ChangeTotals

    /// The local-origin changes of a command's payload: one, or as many as a transaction wrote.
    ///
    /// - Throws: `corrupt` when it cannot be read.
    public static func all(in payload: [UInt8]) throws(StoreError) -> [CommittedChange] {
        switch Command.kind(of: payload) {
        case .write, .indexedWrite, .streamedWrite, .transaction: break
        default: return []
        }
        switch try Command(payload) {
        case .write(let write): return [CommittedChange(write)]
        case .transaction(let command): return command.writes.map { CommittedChange($0) }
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
            image: record.image,
            committedAt: committedAt,
            transaction: record.transaction
        )
    }
}

/// Collects the local-origin changes of committed log entries into one batch.
///
/// Several changes of one key become the last of them.
public struct ChangeCollector: Sendable {
    public let bytesMax: Int
    /// Everything up to here has been read.
    private(set) public var cursor: ReplicationCursor
    private(set) public var bytes = 0
    /// The next change may not be sent before.
    private(set) public var heldUntil: Instant?
    /// Whether the next entry has a change that is paused.
    private(set) public var isBlocked = false
    private let pace: Pace?
    private let previous: UInt64
    private var changes: [RemoteChange?] = []
    private var places = KeyPlaces()

    public enum Verdict: Sendable {
        case send
        /// The destination has the change already; the batch only counts it.
        case omit
        /// The batch ends before the change's entry.
        case hold
    }

    /// What changes have to wait for.
    public struct Pace: Sendable {
        let delay: ReplicationDelay
        let way: UInt64
        let now: Instant

        public init(_ delay: ReplicationDelay, way: UInt64, now: Instant) {
            self.delay = delay
            self.way = way
            self.now = now
        }

        /// Returns when a change may leave, or nil if it may leave now.
        public func delay(ofChangeAt committedAt: Instant) -> Instant? {
            // A commit time in the future is from before the machine restarted.
            guard committedAt <= self.now else { return nil }
            let release = self.delay.release(committedAt: committedAt, way: self.way)
            return release <= self.now ? nil : release
        }
    }

    /// Starts behind a cursor.
    public init(after cursor: ReplicationCursor, bytesMax: Int, pace: Pace? = nil) {
        self.pace = pace
        self.cursor = cursor
        self.previous = cursor.totals.changes
        self.bytesMax = bytesMax
    }

    public var isEmpty: Bool { self.cursor.totals.changes == self.previous }
    public var isDone: Bool {
        self.bytes >= self.bytesMax || self.heldUntil != nil || self.isBlocked
    }

    /// Takes the next entry, unless it has to wait; `isDone` tells when to stop.
    ///
    /// - Parameters:
    ///   - payload: nil for an entry of consensus' own.
    ///   - index: of the entry.
    ///   - verdict: decides on each change; nil sends all.
    /// - Throws: `corrupt` when the entry does not continue the stream.
    public mutating func take(
        _ payload: [UInt8]?,
        at index: UInt64,
        verdict: ((RemoteChange) -> Verdict)? = nil
    ) throws(StoreError) {
        precondition(index == self.cursor.index + 1, "entries are read in order")
        let changes = try CommittedChange.all(in: payload ?? [])
        guard !changes.isEmpty else { return self.cursor.index = index }
        if let verdict, changes.contains(where: { verdict($0.change) == .hold }) {
            self.isBlocked = true
            return
        }
        if let pace, let release = pace.delay(ofChangeAt: changes[0].change.committedAt) {
            self.heldUntil = release
            return
        }
        for committed in changes {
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
        let key = ItemKey(trusted: change.key)
        if let place = self.places[key], let former = self.changes[place] {
            self.bytes -= former.size
            self.changes[place] = nil
            change.covered = former.covered + (former.transaction.map { [$0] } ?? [])
        }
        self.places.append(key)
        self.bytes += change.size
        self.changes.append(change)
    }

    /// The batch, or nil when there was no change.
    public func batch(source: RegionID, epoch: PartitionID, range: KeyRange = .whole)
        -> ChangeBatch?
    {
        guard !self.isEmpty else { return nil }
        var changes: [RemoteChange] = []
        changes.reserveCapacity(self.changes.count)
        for case let change? in self.changes { changes.append(change) }
        return ChangeBatch(
            source: source,
            epoch: epoch.number,
            range: range,
            extent: .following(previous: self.previous, upTo: self.cursor.totals.changes),
            changes: changes
        )
    }
}

/// A region that has a table since some change.
public struct Membership: Equatable, Sendable {
    public var region: RegionID
    public var joined: Stamp

    public init(_ region: RegionID, since joined: Stamp) {
        self.region = region
        self.joined = joined
    }

    /// Whether it made a version as the member that it is now: of an earlier time here it knows
    /// nothing any more.
    func made(_ stamp: Stamp) -> Bool {
        stamp.region == self.region && stamp.time >= self.joined.time
    }
}

/// A part of a partition's records, on their way to a region that joined the table.
public struct BackfillChunk: Equatable, Sendable {
    public var changes: [RemoteChange] = []
    /// Where the next part continues; nil when this is the last.
    public var next: ItemKey?
}

extension Partition {
    /// The command that records an acknowledged cursor.
    public func proposal(recording cursor: OutboundCursor) -> Proposal {
        Proposal(payload: Command.cursorMoved(cursor).encoded)
    }

    /// Reads the next part of the stored records, tombstones included, as changes.
    ///
    /// Versions keep their stamps, so what the destination got otherwise meanwhile is not undone.
    ///
    /// A part ends at so many bytes, or so many records when few qualify; versions that `others`
    /// made since they joined are left out. It reads what is committed now: the items that change
    /// behind it follow as ordinary changes.
    ///
    /// - Throws: what the store answered.
    public func backfillChunk(
        after: ItemKey?,
        bytesMax: Int,
        recordsMax: Int = 4_096,
        besides others: [Membership],
        _ store: any Store
    ) throws(StoreError) -> BackfillChunk {
        var changes: [RemoteChange] = []
        var bytes = 0
        let next = try self.eachRecord(after: after, recordsMax: recordsMax, store) { key, record in
            if !others.contains(where: { $0.made(record.stamp) }) {
                let change = RemoteChange(key, record, ordinal: 0, committedAt: .zero)
                bytes += change.size
                changes.append(change)
            }
            return bytes < bytesMax
        }
        return BackfillChunk(changes: changes, next: next)
    }

    // MARK: Tombstones

    /// The command from which on deletions leave tombstones; nil when it is in the log, or about to
    /// be.
    public var tombstoneProposal: Proposal? {
        guard !self.pending.keepsTombstones else { return nil }
        return Proposal(payload: Command.tombstonesKept.encoded, keepsTombstones: true)
    }

    /// Looks for tombstones that nobody needs and makes the command that drops them.
    ///
    /// A tombstone is needed while an older version of its item may still arrive: from a region
    /// whose changes up to the tombstone's time are not all in. The caller knows how far that is.
    /// Dropped too early, a late write would bring the item back, in this region alone.
    ///
    /// One call touches `recordsMax` records from behind `after`, and takes tombstones with a stamp
    /// time below `before`.
    ///
    /// - Returns: the command, nil when there is nothing to drop, and where to continue, nil at the
    ///   end.
    /// - Throws: what the store answered.
    public func tombstonesToCollect(
        before: UInt64,
        after: ItemKey?,
        recordsMax: Int = 1_024,
        _ store: any Store
    ) throws(StoreError) -> (proposal: Proposal?, next: ItemKey?) {
        precondition(self.isLeading, "only a leader decides")
        var keys: [ItemKey] = []
        let next = try self.eachRecord(after: after, recordsMax: recordsMax, store) { key, record in
            if record.isTombstone, record.stamp.time < before, self.pending.items[key] == nil {
                keys.append(key)
            }
            return true
        }
        guard !keys.isEmpty else { return (nil, next) }
        let payload = Command.tombstonesCollected(keys).encoded
        let changes = keys.map { Proposal.Change(key: $0, record: nil) }
        return (Proposal(payload: payload, changes: changes), next)
    }
}
