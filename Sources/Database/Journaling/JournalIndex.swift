import Primitives
import Raft

/// What a journal says, folded into what is known of each group and where its entries lie.
///
/// The same function takes in what was just written and what is read back after a restart, so that
/// both lead to the same.
struct JournalIndex {
    var logs = GroupLogs()
    var segments = SegmentTable()

    /// Takes in the records of a block or of a segment's contents, in a buffer that begins at
    /// `start` in the segment.
    mutating func absorb(
        _ bytes: UnsafeRawBufferPointer,
        _ records: Range<Int>,
        in segment: UInt64,
        at start: Int
    ) {
        var offset = records.lowerBound
        while offset < records.upperBound {
            guard let record = Record(bytes, at: offset) else {
                preconditionFailure("a record that was checked cannot be read")
            }
            self.absorb(record, bytes, in: segment, at: start + offset)
            offset = record.payload.upperBound
        }
    }

    private mutating func absorb(
        _ record: Record,
        _ bytes: UnsafeRawBufferPointer,
        in segment: UInt64,
        at offset: Int
    ) {
        switch record.kind {
        case .put, .deleteRange: return
        case .gone: return self.forget(record.group)
        default: break
        }
        let place = self.logs.add(record.group)
        switch record.kind {
        case .entry: self.append(record, place, in: segment, at: offset)
        case .moved:
            guard self.logs[place].has(record.index) else { return }
            let run = Run(
                segment: segment,
                first: record.index,
                count: 1,
                term: record.term,
                weight: record.byteCount,
                places: [UInt32(offset)]
            )
            self.logs[place].runs.replace(by: run, &self.segments)
        case .places:
            let run = Run(
                segment: segment,
                first: record.index,
                count: record.payload.count / 4,
                term: record.term,
                weight: record.payload.count / 4,
                places: [],
                placesAt: offset + Record.headBytes
            )
            self.logs[place].runs.replace(by: run, &self.segments)
        case .base:
            guard self.logs[place].has(record.index) else { return }
            self.logs[place].facts.base = record.position
            self.logs[place].runs.drop(before: record.index + 1, &self.segments)
        case .restarted:
            self.logs[place].runs.drop(from: 0, &self.segments)
            self.logs[place].facts.restart(at: record.position)
            self.logs[place].waiting = nil
            self.logs[place].waitingNext = nil
        case .facts: self.replace(trusted(try? GroupFacts(decoding: record.bytes(bytes))), place)
        default: self.logs[place].facts.take(record, bytes)
        }
    }

    private mutating func append(
        _ record: Record,
        _ place: Int,
        in segment: UInt64,
        at offset: Int
    ) {
        if record.index <= self.logs[place].facts.last.index.value {
            self.logs[place].runs.drop(from: record.index, &self.segments)
        }
        self.logs[place].runs.append(
            record.index,
            term: record.term,
            weight: record.byteCount,
            in: segment,
            at: UInt32(offset),
            &self.segments
        )
        self.logs[place].facts.last = record.position
    }

    /// All that is known of a group at the beginning of a segment; entries that were read from the
    /// contents of earlier ones may have been given up meanwhile.
    private mutating func replace(_ facts: GroupFacts, _ place: Int) {
        self.logs[place].facts = facts
        self.logs[place].runs.drop(before: facts.base.index.value + 1, &self.segments)
        self.logs[place].runs.drop(from: facts.last.index.value + 1, &self.segments)
    }

    mutating func forget(_ group: PartitionID) {
        guard let place = self.logs.place(of: group) else { return }
        self.logs[place].runs.drop(from: 0, &self.segments)
        self.logs.remove(group)
    }
}

extension Record {
    fileprivate var byteCount: Int { Self.headBytes + self.payload.count }

    fileprivate var position: LogPosition {
        LogPosition(index: LogIndex(self.index), term: Term(self.term))
    }
}

extension GroupFacts {
    /// The log begins anew behind an entry, and nothing is known but the vote.
    fileprivate mutating func restart(at base: LogPosition) {
        let (term, votedFor) = (self.term, self.votedFor)
        self = GroupFacts()
        self.term = term
        self.votedFor = votedFor
        self.base = base
        self.last = base
    }

    fileprivate mutating func take(_ record: Record, _ bytes: UnsafeRawBufferPointer) {
        switch record.kind {
        case .vote:
            var reader = ByteReader(record.bytes(bytes))
            self.term = Term(record.term)
            self.votedFor = record.payload.isEmpty ? nil : trusted(try? reader.replica())
        case .members:
            var reader = ByteReader(record.bytes(bytes))
            self.membersIndex = LogIndex(record.index)
            self.members =
                record.payload.isEmpty ? .none : trusted(try? Configuration(decoding: &reader))
        case .applied: self.applied = LogIndex(record.index)
        case .installing: self.isInstalling = record.detail == 1
        default: preconditionFailure("\(record.kind) is no fact of a group")
        }
    }

}

/// What was just written, or was found to make sense, can be read.
private func trusted<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("the journal holds what it never wrote") }
    return value
}
