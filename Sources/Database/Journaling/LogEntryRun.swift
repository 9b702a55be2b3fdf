import Primitives

/// Consecutive log entries of one group and term, stored in one segment.
struct LogEntryRun: Equatable {
    var segment: UInt64
    var first: UInt64
    var count: Int
    var term: UInt64
    /// The approximate size of the entries in bytes.
    ///
    /// A segment's index has no sizes, so entries recovered from it weigh 1 each.
    var weight: Int
    /// The ascending file offsets of the entries, kept in memory until the segment is sealed.
    var offsets: [UInt32]
    /// The file position of the run's offsets in the index of a sealed segment.
    var offsetsStart: Int = 0

    var end: UInt64 { self.first + UInt64(self.count) }

    /// Leaves out the entries before an index.
    mutating func dropEntries(before index: UInt64) {
        guard index > self.first else { return }
        let count = Int(min(UInt64(self.count), index - self.first))
        if self.offsets.isEmpty {
            self.offsetsStart += 4 * count
        } else {
            self.offsets.removeFirst(count)
        }
        self.first += UInt64(count)
        self.reduceEntryCount(to: self.count - count)
    }

    /// Leaves out the entries from an index on.
    mutating func dropEntries(from index: UInt64) {
        guard index < self.end else { return }
        self.reduceEntryCount(to: index > self.first ? Int(index - self.first) : 0)
        if !self.offsets.isEmpty { self.offsets.removeSubrange(self.count...) }
    }

    private mutating func reduceEntryCount(to count: Int) {
        guard count < self.count else { return }
        self.weight = self.weight * count / self.count
        self.count = count
    }
}

/// The locations of one group's log entries, in index order.
///
/// Mutations take the segment table, to keep each segment's live count up to date.
struct LogEntryRunList {
    private(set) var runs: [LogEntryRun] = []

    /// Returns the run that contains an entry.
    func findRun(containing index: UInt64) -> LogEntryRun? {
        guard let position = self.position(of: index) else { return nil }
        return self.runs[position]
    }

    private func position(of index: UInt64) -> Int? {
        let position = self.firstPosition(endingAfter: index)
        guard position < self.runs.count, self.runs[position].first <= index else { return nil }
        return position
    }

    private func firstPosition(endingAfter index: UInt64) -> Int {
        self.runs.indices.binarySearchFirst { self.runs[$0].end > index }
    }

    /// Returns the first run in `segment` with an entry at or after `index`.
    func firstRun(inSegment segment: UInt64, from index: UInt64) -> LogEntryRun? {
        self.runs[self.firstPosition(endingAfter: index)...].first { $0.segment == segment }
    }

    /// Whether the runs cover exactly the indexes `first..<end`.
    func covers(from first: UInt64, to end: UInt64) -> Bool {
        var next = first
        for run in self.runs {
            guard run.first == next, run.count > 0 else { return false }
            next = run.end
        }
        return next == end
    }

    // MARK: Changes

    /// Adds the location of an entry at the end of the log.
    mutating func append(
        _ index: UInt64,
        term: UInt64,
        weight: Int,
        in segment: UInt64,
        at position: UInt32,
        _ segments: inout SegmentTable
    ) {
        segments.addLiveEntries(1, weight: weight, to: segment)
        if let last = self.runs.indices.last, self.runs[last].segment == segment,
            self.runs[last].term == term, self.runs[last].end == index,
            !self.runs[last].offsets.isEmpty
        {
            self.runs[last].offsets.append(position)
            self.runs[last].count += 1
            self.runs[last].weight += weight
        } else {
            self.runs.append(
                LogEntryRun(
                    segment: segment,
                    first: index,
                    count: 1,
                    term: term,
                    weight: weight,
                    offsets: [position]
                )
            )
        }
    }

    /// Sets the location of a run's entries, replacing any previous locations.
    ///
    /// It visits only overlapping runs, because an old log may span thousands of segments.
    mutating func replaceOverlapping(with run: LogEntryRun, segments: inout SegmentTable) {
        segments.addLiveEntries(run.count, weight: run.weight, to: run.segment)
        let start = self.firstPosition(endingAfter: run.first)
        var end = start
        var parts = [run]
        while end < self.runs.count, self.runs[end].first < run.end {
            let old = self.runs[end]
            var before = old
            var after = old
            before.dropEntries(from: run.first)
            after.dropEntries(before: run.end)
            segments.markEntriesObsolete(old, keeping: before, after)
            if before.count > 0 { parts.insert(before, at: 0) }
            if after.count > 0 { parts.append(after) }
            end += 1
        }
        self.runs.replaceSubrange(start..<end, with: parts)
        self.mergeWithPrevious(at: run.first)
    }

    /// Merges a run into its predecessor, so that individually moved entries form one run again.
    private mutating func mergeWithPrevious(at index: UInt64) {
        guard let position = self.position(of: index), position > 0 else { return }
        let run = self.runs[position]
        // Do not bind the previous run: a second reference makes each append copy its offsets.
        let previous = position - 1
        // Offsets must ascend, but moved entries may be stored after entries with higher indexes.
        guard self.runs[previous].segment == run.segment, self.runs[previous].term == run.term,
            self.runs[previous].end == run.first, let last = self.runs[previous].offsets.last,
            let next = run.offsets.first, last < next
        else { return }
        self.runs[previous].offsets += run.offsets
        self.runs[previous].count += run.count
        self.runs[previous].weight += run.weight
        self.runs.remove(at: position)
    }

    /// Drops the entries before an index.
    mutating func dropEntries(before index: UInt64, _ segments: inout SegmentTable) {
        var gone = 0
        while gone < self.runs.count, self.runs[gone].end <= index {
            segments.markEntriesObsolete(self.runs[gone])
            gone += 1
        }
        if gone > 0 { self.runs.removeFirst(gone) }
        guard let first = self.runs.first, first.first < index else { return }
        self.runs[0].dropEntries(before: index)
        segments.markEntriesObsolete(first, keeping: self.runs[0])
    }

    /// Drops the entries from an index on.
    mutating func dropEntries(from index: UInt64, _ segments: inout SegmentTable) {
        while let last = self.runs.last, last.first >= index {
            segments.markEntriesObsolete(last)
            self.runs.removeLast()
        }
        guard let last = self.runs.last, last.end > index else { return }
        self.runs[self.runs.count - 1].dropEntries(from: index)
        segments.markEntriesObsolete(last, keeping: self.runs[self.runs.count - 1])
    }

    /// Replaces a run's in-memory offsets with their position in the sealed segment's index.
    mutating func replaceOffsetsWithIndexRef(
        segment: UInt64,
        first: UInt64,
        offsetsAt position: Int
    ) {
        guard let run = self.position(of: first), self.runs[run].segment == segment else { return }
        self.runs[run].offsetsStart = position
        self.runs[run].offsets = []
    }
}
