import Primitives
import Raft

/// The in-memory index of a journal: each group's metadata and entry locations.
///
/// Commits and recovery update it through the same function, so both produce the same state.
struct JournalIndex {
    var logs = RaftGroupLogs()
    var segments = SegmentTable()

    /// Applies the records of a block or segment index; `bytes` begins at offset `start` of the
    /// segment.
    mutating func applyRecords(
        _ bytes: UnsafeRawBufferPointer,
        _ records: Range<Int>,
        in segment: UInt64,
        at start: Int
    ) {
        var offset = records.lowerBound
        while offset < records.upperBound {
            guard let record = JournalRecord(bytes, at: offset) else {
                preconditionFailure("a record that was checked cannot be read")
            }
            self.applyRecord(record, bytes, in: segment, at: start + offset)
            offset = record.payload.upperBound
        }
    }

    private mutating func applyRecord(
        _ record: JournalRecord,
        _ bytes: UnsafeRawBufferPointer,
        in segment: UInt64,
        at offset: Int
    ) {
        switch record.kind {
        case .put, .deleteRange:
            return self.segments.addObsoleteWeight(record.byteCount, to: segment)
        case .removed: return self.removeGroup(record.group)
        default: break
        }
        let slot = self.logs.findOrAddSlot(for: record.group)
        switch record.kind {
        case .entry: self.appendEntry(record, slot, in: segment, at: offset)
        case .moved:
            guard self.logs[slot].contains(record.index) else { return }
            let run = LogEntryRun(
                segment: segment,
                first: record.index,
                count: 1,
                term: record.term,
                weight: record.byteCount,
                offsets: [UInt32(offset)]
            )
            self.logs[slot].runs.replaceOverlapping(with: run, segments: &self.segments)
        case .offsets:
            let run = LogEntryRun(
                segment: segment,
                first: record.index,
                count: record.payload.count / 4,
                term: record.term,
                weight: record.payload.count / 4,
                offsets: [],
                offsetsStart: offset + JournalRecord.headerBytes
            )
            self.logs[slot].runs.replaceOverlapping(with: run, segments: &self.segments)
        case .base:
            guard self.logs[slot].contains(record.index) else { return }
            self.logs[slot].metadata.base = record.position
            self.logs[slot].runs.dropEntries(before: record.index + 1, &self.segments)
        case .restarted:
            self.logs[slot].runs.dropEntries(from: 0, &self.segments)
            self.logs[slot].metadata.reset(at: record.position)
            self.logs[slot].pendingTruncation = nil
            self.logs[slot].nextTruncation = nil
        case .metadata:
            self.replaceMetadata(
                unwrapOrTrap(try? RaftGroupMetadata(decoding: record.payloadBytes(in: bytes))),
                slot: slot
            )
        default: self.logs[slot].metadata.apply(record, bytes)
        }
    }

    private mutating func appendEntry(
        _ record: JournalRecord,
        _ slot: Int,
        in segment: UInt64,
        at offset: Int
    ) {
        if record.index <= self.logs[slot].metadata.last.index.value {
            self.logs[slot].runs.dropEntries(from: record.index, &self.segments)
        }
        self.logs[slot].runs.append(
            record.index,
            term: record.term,
            weight: record.byteCount,
            in: segment,
            at: UInt32(offset),
            &self.segments
        )
        self.logs[slot].metadata.last = record.position
    }

    /// Installs the metadata from a segment's first block.
    ///
    /// It drops entries that earlier segments' indexes list but that have since been truncated.
    private mutating func replaceMetadata(_ metadata: RaftGroupMetadata, slot: Int) {
        self.logs[slot].metadata = metadata
        self.logs[slot].runs.dropEntries(before: metadata.base.index.value + 1, &self.segments)
        self.logs[slot].runs.dropEntries(from: metadata.last.index.value + 1, &self.segments)
    }

    mutating func removeGroup(_ group: PartitionID) {
        guard let slot = self.logs.slot(of: group) else { return }
        self.logs[slot].runs.dropEntries(from: 0, &self.segments)
        self.logs.remove(group)
    }
}

extension JournalRecord {
    fileprivate var byteCount: Int { Self.headerBytes + self.payload.count }

    fileprivate var position: LogPosition {
        LogPosition(index: LogIndex(self.index), term: Term(self.term))
    }
}

extension RaftGroupMetadata {
    /// Resets the log to start after `base`, keeping only the term and vote.
    fileprivate mutating func reset(at base: LogPosition) {
        let (term, votedFor) = (self.term, self.votedFor)
        self = RaftGroupMetadata()
        self.term = term
        self.votedFor = votedFor
        self.base = base
        self.last = base
    }

    fileprivate mutating func apply(_ record: JournalRecord, _ bytes: UnsafeRawBufferPointer) {
        switch record.kind {
        case .vote:
            var reader = ByteReader(record.payloadBytes(in: bytes))
            self.term = Term(record.term)
            self.votedFor = record.payload.isEmpty ? nil : unwrapOrTrap(try? reader.readReplicaID())
        case .members:
            var reader = ByteReader(record.payloadBytes(in: bytes))
            self.membersIndex = LogIndex(record.index)
            self.members =
                record.payload.isEmpty ? .none : unwrapOrTrap(try? Configuration(decoding: &reader))
        case .applied: self.applied = LogIndex(record.index)
        case .installing: self.isInstalling = record.detail == 1
        default: preconditionFailure("\(record.kind) is not a record of group state")
        }
    }

}

/// Unwraps a value decoded from a record that was just written or already validated.
private func unwrapOrTrap<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("a validated journal record is malformed") }
    return value
}
