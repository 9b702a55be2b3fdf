public import DataModel
public import GlobalReplication
public import Primitives

/// What one replica did with one version of an item: a line of a history's apply log.
///
/// Kept only for partitions that were told to record. What a version was compared against is
/// looked up where it is applied, so that a leader's wrong decision shows at every replica. Changes
/// that a leader found superseded by what their own writer had seen are in no log, and so in no
/// record.
public struct ApplyRecord: Equatable, Sendable {
    public enum Decision: UInt8, Sendable {
        /// Stored.
        case applied
        /// Refused: a version with a greater stamp stays.
        case older
        /// Refused: it is the version that is stored.
        case same
    }

    public var partition: PartitionID
    public var table: String
    /// Tells the table from others of its name.
    public var tableID: TableID
    /// The partition that had the key when the table was placed.
    ///
    /// Histories name it, whatever became of it: a key has one line of partitions, and they have
    /// one log between them.
    public var founder: PartitionID
    /// Of the Raft entry that brought it, counted along that line.
    public var index: UInt64
    /// The item's encoded key.
    public var key: [UInt8]
    /// The version's string attribute `w`, by which workloads tell writes apart.
    public var write: [UInt8]?
    public var isDelete: Bool
    public var stamp: Stamp
    public var decision: Decision
    /// The stamp of the version that was there before, a tombstone's too.
    public var against: Stamp?
    /// See ``ItemRecord/hash``; zero for a version that was refused.
    public var hash: UInt64 = 0
}

/// Makes a partition's ``ApplyRecord``s, and watches that no version replaces a newer one.
struct ApplyRecorder: Sendable {
    let founders: ClosedRange<PartitionID>
    /// Hybrid stamps of a partition's own writes rise along its log.
    let isHybrid: Bool
    private var newest = Stamp.zero
    private(set) var records: [ApplyRecord] = []
    private(set) var broken: [String] = []
    /// What was applied in this turn, which the store does not show yet; nil where nothing is left.
    private var turn: [ItemKey: Stamp?] = [:]

    init(founders: ClosedRange<PartitionID>, isHybrid: Bool, newest: Stamp) {
        self.founders = founders
        self.isHybrid = isHybrid
        self.newest = newest
    }

    private func founder(of key: [UInt8]) -> PartitionID {
        let (first, last) = (self.founders.lowerBound.number, self.founders.upperBound.number)
        let place = ItemKey(trusted: key).token.multipliedFullWidth(by: last - first + 1).high
        return PartitionID(first + place)
    }

    mutating func turnCommitted() { self.turn.removeAll(keepingCapacity: true) }

    mutating func takeRecords() -> [ApplyRecord] { exchange(&self.records, with: []) }

    mutating func record(
        _ command: Command,
        _ partition: Partition,
        at index: UInt64,
        _ store: any Store
    ) {
        switch command {
        case .write(let write): self.apply(write, partition, at: index, store)
        case .transaction(let command):
            for write in command.writes { self.apply(write, partition, at: index, store) }
            for conflict in command.conflicts {
                // One that came in between was there, and is replaced by what is written here.
                let isWon = command.writes.contains {
                    $0.key.bytes == conflict.key && $0.record.stamp == conflict.winner
                }
                if !isWon { self.refuse(conflict, partition, index) }
            }
        case .remoteBatch(let batch) where batch.source == partition.region:
            // Loaded: no client has written them.
            for winner in batch.winners { self.turn[winner.key] = winner.record.stamp }
        case .remoteBatch(let batch):
            for winner in batch.winners {
                self.apply(winner.key, winner.record, false, partition, index, store)
            }
            for conflict in batch.conflicts {
                let isWon = batch.winners.contains {
                    $0.key.bytes == conflict.key && $0.record.stamp == conflict.winner
                }
                if !isWon { self.refuse(conflict, partition, index) }
            }
        case .tombstonesCollected(let keys):
            for key in keys { self.turn[key] = .some(nil) }
        case .localLoss(let conflict):
            self.refuse(conflict, partition, index)
        case .inherited(let command):
            self.newest = max(self.newest, partition.newest)
            for entry in command.entries { self.turn[entry.key] = .some(entry.record?.stamp) }
        case .handover, .cursorMoved, .tombstonesKept, .indexStarted, .indexMoved, .indexDropped,
            .indexBatch, .streamChanged, .readerMoved, .readerGone, .archive, .sharedLog:
            break
        }
    }

    private mutating func apply(
        _ write: WriteCommand,
        _ partition: Partition,
        at index: UInt64,
        _ store: any Store
    ) {
        let stamp = write.record.stamp
        if self.isHybrid, stamp <= self.newest {
            let text = "a write of \(stamp.brief) follows one of \(self.newest.brief)"
            self.complain(text, partition, index)
        }
        self.apply(write.key, write.record, write.isRemoval, partition, index, store)
    }

    private mutating func apply(
        _ key: ItemKey,
        _ record: ItemRecord,
        _ isRemoval: Bool,
        _ partition: Partition,
        _ index: UInt64,
        _ store: any Store
    ) {
        let against: Stamp?
        if let stamp = self.turn[key] {
            against = stamp
        } else {
            against = (try? partition.storedRecord(key, store))??.stamp
        }
        self.newest = max(self.newest, record.stamp)
        self.turn[key] = .some(isRemoval ? nil : record.stamp)
        if let against, record.stamp <= against {
            let text = "a version of \(record.stamp.brief) replaces one of \(against.brief)"
            self.complain(text, partition, index)
        }
        self.records.append(
            ApplyRecord(
                partition: partition.id,
                table: partition.descriptor.name,
                tableID: partition.descriptor.id,
                founder: self.founder(of: key.bytes),
                index: partition.streams.offset + index,
                key: key.bytes,
                write: record.item?.writeID,
                isDelete: record.isTombstone,
                stamp: record.stamp,
                decision: .applied,
                against: against,
                hash: record.hash
            )
        )
    }

    private mutating func complain(_ text: String, _ partition: Partition, _ index: UInt64) {
        self.broken.append("partition \(partition.id.number), entry \(index): \(text)")
    }

    private mutating func refuse(
        _ conflict: ConflictRecord,
        _ partition: Partition,
        _ index: UInt64
    ) {
        var record = ApplyRecord(
            partition: partition.id,
            table: partition.descriptor.name,
            tableID: partition.descriptor.id,
            founder: self.founder(of: conflict.key),
            index: partition.streams.offset + index,
            key: conflict.key,
            write: nil,
            isDelete: false,
            stamp: conflict.loser,
            decision: conflict.loser == conflict.winner ? .same : .older,
            against: conflict.winner
        )
        switch conflict.loserImage {
        case .deletion: record.isDelete = true
        case .item(let image): record.write = Item(trusted: image).writeID
        case .omitted: break
        }
        self.records.append(record)
    }
}

extension Stamp {
    fileprivate var brief: String { "\(self.time).\(self.region.rank)" }
}

extension Item {
    /// The string attribute `w`, by which workloads tell the writes of a history apart.
    public var writeID: [UInt8]? {
        guard let value = self[Self.writeAttribute], value.type == .string else { return nil }
        return value.string
    }

    private static let writeAttribute = Array("w".utf8)
}

extension Partition {
    /// Keeps an ``ApplyRecord`` of every version that is applied from now on.
    ///
    /// - Parameters:
    ///   - founders: the partitions that its table was placed with.
    ///   - isHybrid: whether stamps are hybrid, and so rise along the log.
    public mutating func recordApplies(founders: ClosedRange<PartitionID>, isHybrid: Bool) {
        guard self.recorder == nil else { return }
        self.recorder = ApplyRecorder(founders: founders, isHybrid: isHybrid, newest: self.newest)
    }

    /// The records made since the last call, in order.
    public mutating func takeApplied() -> [ApplyRecord] { self.recorder?.takeRecords() ?? [] }
}
