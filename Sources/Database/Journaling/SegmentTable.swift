import Primitives

/// The in-memory statistics of one segment.
struct JournalSegment: Equatable {
    let number: UInt64
    /// The number of bytes written to the segment.
    var bytes: Int
    var firstTurn: UInt64
    /// The last turn that wrote to it.
    var lastTurn: UInt64
    /// The number of entries written to the segment, including obsolete ones.
    var entries = 0
    var liveEntries = 0
    /// The weight of the written entries and direct writes, and of the live entries.
    var weight = 0
    var liveWeight = 0
    /// Whether the segment index is written, after which nothing is appended.
    var isSealed = false
    /// Whether a read failed, which excludes the segment from compaction.
    var isUnreadable = false

    init(_ number: UInt64, firstTurn: UInt64, bytes: Int) {
        self.number = number
        self.firstTurn = firstTurn
        self.lastTurn = firstTurn - 1
        self.bytes = bytes
    }

    /// Whether more than a third of the segment is obsolete.
    var isSparse: Bool { 3 * self.liveWeight < 2 * self.weight }

    /// The approximate size of the live entries.
    var liveBytes: Int { self.estimateBytes(ofWeight: self.liveWeight) }

    /// Returns the share of the segment's size that entries of this weight take.
    func estimateBytes(ofWeight weight: Int) -> Int {
        guard self.weight > 0 else { return 0 }
        return Int(Double(self.bytes) * Double(weight) / Double(self.weight))
    }
}

/// The journal's segments, oldest first; only the last is appended to.
struct SegmentTable {
    private(set) var all: [JournalSegment] = []
    /// Whether a segment may have become obsolete since the last check.
    var mayHaveObsolete = false

    var newest: JournalSegment? { self.all.last }
    var liveBytes: Int { self.all.reduce(0) { $0 + $1.liveBytes } }

    /// Returns the total size of the segments that contain a turn after `turn`.
    func segmentBytes(afterTurn turn: UInt64) -> Int {
        self.all.reduce(0) { $0 + ($1.lastTurn > turn ? $1.bytes : 0) }
    }

    mutating func appendSegment(_ segment: JournalSegment) {
        precondition(self.all.last.map { $0.number < segment.number } ?? true)
        self.all.append(segment)
    }

    mutating func recordBytesWritten(_ bytes: Int, turn: UInt64) {
        self.all[self.all.count - 1].bytes += bytes
        self.all[self.all.count - 1].lastTurn = turn
    }

    /// Records that the newest segment was sealed with an index of `bytes` bytes.
    mutating func markNewestSegmentSealed(indexBytes bytes: Int, lastTurn: UInt64, entries: Int) {
        let position = self.all.count - 1
        self.all[position].bytes += bytes
        self.all[position].lastTurn = lastTurn
        self.all[position].entries = max(entries, self.all[position].liveEntries)
        // The index of a recovered segment omits the entries that were already obsolete.
        self.all[position].weight = max(self.all[position].weight, entries)
        self.all[position].isSealed = true
    }

    /// Counts entries that were written to a segment.
    mutating func addLiveEntries(_ count: Int, weight: Int, to number: UInt64) {
        guard let position = self.position(of: number) else { return }
        self.all[position].entries += count
        self.all[position].liveEntries += count
        self.all[position].weight += weight
        self.all[position].liveWeight += weight
    }

    /// Counts a direct write, which no log retains.
    mutating func addObsoleteWeight(_ weight: Int, to number: UInt64) {
        guard let position = self.position(of: number) else { return }
        self.all[position].weight += weight
    }

    /// Returns the approximate size of a run's entries after `index`.
    func estimateBytes(of run: LogEntryRun, after index: UInt64) -> Int {
        guard run.end > index, let position = self.position(of: run.segment) else { return 0 }
        let count = Int(min(UInt64(run.count), run.end - 1 - index))
        return self.all[position].estimateBytes(ofWeight: run.weight * count / max(1, run.count))
    }

    /// Marks the entries of a run as obsolete, except for the `kept` parts of it.
    mutating func markEntriesObsolete(_ run: LogEntryRun, keeping kept: LogEntryRun...) {
        let count = kept.reduce(run.count) { $0 - $1.count }
        guard count > 0, let position = self.position(of: run.segment) else { return }
        self.all[position].liveEntries -= count
        self.all[position].liveWeight -= kept.reduce(run.weight) { $0 - $1.weight }
        self.mayHaveObsolete = true
        precondition(self.all[position].liveEntries >= 0, "an entry was dropped twice")
    }

    mutating func markUnreadable(_ number: UInt64) {
        guard let position = self.position(of: number) else { return }
        self.all[position].isUnreadable = true
    }

    /// Removes and returns the segments, other than the newest, with no live entry and no unflushed
    /// turn.
    mutating func removeObsoleteSegments(flushed turn: UInt64) -> [UInt64] {
        self.mayHaveObsolete = false
        guard let newest = self.newest?.number else { return [] }
        func isObsolete(_ segment: JournalSegment) -> Bool {
            segment.liveEntries == 0 && segment.lastTurn <= turn && segment.number != newest
        }
        let dead = self.all.filter(isObsolete).map(\.number)
        if !dead.isEmpty { self.all.removeAll(where: isObsolete) }
        return dead
    }

    /// Returns a segment's position, with a fast path for the newest.
    private func position(of number: UInt64) -> Int? {
        if let last = self.all.last, last.number == number { return self.all.count - 1 }
        let position = self.all.indices.binarySearchFirst { self.all[$0].number >= number }
        return position < self.all.count && self.all[position].number == number ? position : nil
    }
}
