public import DataModel
public import GlobalReplication
public import Primitives

/// One replica's decision on one item version, as a line of a history's apply log.
///
/// Only partitions with recording enabled keep these. Each replica looks up the previous version
/// itself, so a leader's wrong decision shows on all of them. Causally superseded changes never
/// enter the Raft log and have no record.
public struct AppliedWriteRecord: Equatable, Sendable {
    public enum ApplyOutcome: UInt8, Sendable {
        /// Stored.
        case applied
        /// Rejected because the stored version has a greater timestamp.
        case older
        /// Rejected because this version is already stored.
        case same
    }

    public var partition: PartitionID
    public var table: String
    /// Distinguishes tables of the same name.
    public var tableID: TableID
    /// The partition that held the key when the table was created.
    ///
    /// Histories use this ID across splits and merges, and treat the logs of a key's successive
    /// partitions as one.
    public var initialPartition: PartitionID
    /// The index of the Raft entry in that combined log.
    public var index: UInt64
    /// The item's encoded key.
    public var key: [UInt8]
    /// The string attribute `w`, with which workloads identify writes.
    public var write: [UInt8]?
    public var isDelete: Bool
    public var timestamp: HybridTimestamp
    public var decision: ApplyOutcome
    /// The timestamp of the previous version or tombstone.
    public var previousTimestamp: HybridTimestamp?
    /// The version's ``ItemRecord/hash``, or zero if it was rejected.
    public var hash: UInt64 = 0
    /// When a leader proposed a client's write; nil if the version came from another region.
    public var proposedAt: Instant?
    /// Whether a client's write lost at once to a stored version with a later timestamp.
    public var isLocalLoss = false
}

/// Produces a partition's ``AppliedWriteRecord``s and checks that no version replaces a newer one.
struct AppliedWriteRecorder: Sendable {
    let initialPartitions: ClosedRange<PartitionID>
    /// Whether timestamps are hybrid, so that those of local writes must increase along the log.
    let isHybrid: Bool
    /// Whether the records omit what takes a lookup: `write`, `previousTimestamp` and the check.
    var isBrief = false
    private var newest = HybridTimestamp.zero
    private(set) var records: [AppliedWriteRecord] = []
    private(set) var violations: [String] = []
    /// The timestamps applied in this turn and not yet visible in the store; nil for a removal.
    private var uncommitted: [ItemKey: HybridTimestamp?] = [:]

    init(initialPartitions: ClosedRange<PartitionID>, isHybrid: Bool, newest: HybridTimestamp) {
        self.initialPartitions = initialPartitions
        self.isHybrid = isHybrid
        self.newest = newest
    }

    private func initialPartition(of key: [UInt8]) -> PartitionID {
        let (first, last) = (
            self.initialPartitions.lowerBound.number, self.initialPartitions.upperBound.number
        )
        let offset = ItemKey(trusted: key).token.multipliedFullWidth(by: last - first + 1).high
        return PartitionID(first + offset)
    }

    mutating func storeDidCommit() { self.uncommitted.removeAll(keepingCapacity: true) }

    mutating func takeRecords() -> [AppliedWriteRecord] { exchange(&self.records, with: []) }

    mutating func recordCommand(
        _ command: PartitionCommand,
        in partition: Partition,
        at index: UInt64,
        store: any Store
    ) {
        switch command {
        case .write(let write): self.recordWrite(write, in: partition, at: index, store: store)
        case .transaction(let command):
            for write in command.writes {
                self.recordWrite(write, in: partition, at: index, store: store)
            }
            for conflict in command.conflicts {
                // If the transaction won, the loser was already applied and is replaced by this
                // write.
                let isWon = command.writes.contains {
                    $0.key.bytes == conflict.key && $0.record.timestamp == conflict.winner
                }
                if !isWon { self.recordLosingWrite(conflict, in: partition, at: index) }
            }
        case .remoteBatch(let batch) where batch.source == partition.region:
            // These items come from a bulk load, not from client writes.
            for winner in batch.winners { self.uncommitted[winner.key] = winner.record.timestamp }
        case .remoteBatch(let batch):
            for winner in batch.winners {
                self.recordVersion(
                    winner.key,
                    winner.record,
                    isRemoval: false,
                    in: partition,
                    at: index,
                    store
                )
            }
            for conflict in batch.conflicts {
                let isWon = batch.winners.contains {
                    $0.key.bytes == conflict.key && $0.record.timestamp == conflict.winner
                }
                if !isWon { self.recordLosingWrite(conflict, in: partition, at: index) }
            }
        case .tombstonesCollected(let keys):
            for key in keys { self.uncommitted[key] = .some(nil) }
        case .localLoss(let conflict):
            self.recordLosingWrite(conflict, in: partition, at: index)
            self.records[self.records.count - 1].isLocalLoss = true
        case .inherited(let command):
            self.newest = max(self.newest, partition.newestTimestamp)
            for entry in command.entries {
                self.uncommitted[entry.key] = .some(entry.record?.timestamp)
            }
        case .transfer, .cursorMoved, .tombstonesKept, .indexStarted, .indexMoved, .indexDropped,
            .indexBatch, .streamChanged, .readerMoved, .readerGone, .archive, .sharedLog:
            break
        }
    }

    private mutating func recordWrite(
        _ write: WriteCommand,
        in partition: Partition,
        at index: UInt64,
        store: any Store
    ) {
        let timestamp = write.record.timestamp
        if self.isHybrid, timestamp <= self.newest {
            let text = "a write of \(timestamp.brief) follows one of \(self.newest.brief)"
            self.recordInvariantViolation(text, in: partition, at: index)
        }
        self.recordVersion(
            write.key,
            write.record,
            isRemoval: write.isRemoval,
            in: partition,
            at: index,
            store
        )
        self.records[self.records.count - 1].proposedAt = write.committedAt
    }

    private mutating func recordVersion(
        _ key: ItemKey,
        _ record: ItemRecord,
        isRemoval: Bool,
        in partition: Partition,
        at index: UInt64,
        _ store: any Store
    ) {
        var against: HybridTimestamp?
        if !self.isBrief {
            against =
                self.uncommitted.updateValue(isRemoval ? nil : record.timestamp, forKey: key)
                ?? (try? partition.readStoredRecord(key, from: store))??.timestamp
        }
        self.newest = max(self.newest, record.timestamp)
        if let against, record.timestamp <= against {
            let text = "a version of \(record.timestamp.brief) replaces one of \(against.brief)"
            self.recordInvariantViolation(text, in: partition, at: index)
        }
        self.records.append(
            AppliedWriteRecord(
                partition: partition.id,
                table: partition.descriptor.name,
                tableID: partition.descriptor.id,
                initialPartition: self.initialPartition(of: key.bytes),
                index: partition.streams.offset + index,
                key: key.bytes,
                write: self.isBrief ? nil : record.item?.writeID,
                isDelete: record.isTombstone,
                timestamp: record.timestamp,
                decision: .applied,
                previousTimestamp: against,
                hash: record.hash
            )
        )
    }

    private mutating func recordInvariantViolation(
        _ text: String,
        in partition: Partition,
        at index: UInt64
    ) {
        self.violations.append("partition \(partition.id.number), entry \(index): \(text)")
    }

    private mutating func recordLosingWrite(
        _ conflict: ConflictRecord,
        in partition: Partition,
        at index: UInt64
    ) {
        var record = AppliedWriteRecord(
            partition: partition.id,
            table: partition.descriptor.name,
            tableID: partition.descriptor.id,
            initialPartition: self.initialPartition(of: conflict.key),
            index: partition.streams.offset + index,
            key: conflict.key,
            write: nil,
            isDelete: false,
            timestamp: conflict.loser,
            decision: conflict.loser == conflict.winner ? .same : .older,
            previousTimestamp: conflict.winner
        )
        switch conflict.loserImage {
        case .deletion: record.isDelete = true
        case .item(let image): record.write = Item(trusted: image).writeID
        case .omitted: break
        }
        self.records.append(record)
    }
}

extension HybridTimestamp {
    fileprivate var brief: String { "\(self.time).\(self.region.rank)" }
}

extension Item {
    /// The string attribute `w`, with which workloads identify writes.
    public var writeID: [UInt8]? {
        guard let value = self[Self.writeAttribute], value.type == .string else { return nil }
        return value.string
    }

    private static let writeAttribute = Array("w".utf8)
}

extension Partition {
    /// Keeps an ``AppliedWriteRecord`` of every version applied from now on.
    ///
    /// `initialPartitions` are the table's partitions at creation. If `isHybrid`, local timestamps
    /// must increase along the log.
    public mutating func startRecordingWrites(
        initialPartitions: ClosedRange<PartitionID>,
        isHybrid: Bool
    ) {
        guard self.recorder == nil else { return }
        self.recorder = AppliedWriteRecorder(
            initialPartitions: initialPartitions,
            isHybrid: isHybrid,
            newest: self.newestTimestamp
        )
    }

    /// Keeps a brief ``AppliedWriteRecord`` of every version applied from now on.
    ///
    /// That costs so little that every leader can do it all the time.
    public mutating func startTracingWrites() {
        self.startRecordingWrites(initialPartitions: self.id...self.id, isHybrid: false)
        self.recorder?.isBrief = true
    }

    /// Stops the recording, and drops the records that were not taken.
    public mutating func stopRecordingWrites() { self.recorder = nil }

    /// The records made since the last call, in order.
    public mutating func takeAppliedWriteRecords() -> [AppliedWriteRecord] {
        self.recorder?.takeRecords() ?? []
    }
}
