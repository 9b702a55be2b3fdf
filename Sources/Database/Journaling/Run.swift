import Primitives

/// Entries of one group that lie in one segment, follow each other and are of one term.
struct Run: Equatable {
    var segment: UInt64
    var first: UInt64
    var count: Int
    var term: UInt64
    /// The approximate size of the entries in bytes.
    ///
    /// A segment's index has no sizes, so entries recovered from it weigh 1 each.
    var weight: Int
    /// Where each entry lies, in rising order, while the segment is being written.
    var places: [UInt32]
    /// Where the place of the first entry stands in the segment's contents, once it is full.
    var placesAt: Int = 0

    var end: UInt64 { self.first + UInt64(self.count) }

    /// Leaves out the entries before an index.
    mutating func drop(before index: UInt64) {
        guard index > self.first else { return }
        let count = Int(min(UInt64(self.count), index - self.first))
        if self.places.isEmpty {
            self.placesAt += 4 * count
        } else {
            self.places.removeFirst(count)
        }
        self.first += UInt64(count)
        self.shrink(to: self.count - count)
    }

    /// Leaves out the entries from an index on.
    mutating func drop(from index: UInt64) {
        guard index < self.end else { return }
        self.shrink(to: index > self.first ? Int(index - self.first) : 0)
        if !self.places.isEmpty { self.places.removeSubrange(self.count...) }
    }

    private mutating func shrink(to count: Int) {
        guard count < self.count else { return }
        self.weight = self.weight * count / self.count
        self.count = count
    }
}

/// Where the entries of one group's log lie, in the order of their indexes.
///
/// Counts are kept of what lives in each segment, so whatever adds or drops entries is given the
/// table of segments.
struct RunList {
    private(set) var runs: [Run] = []

    /// The run that has an entry, found from the end, where most is asked for.
    func run(with index: UInt64) -> Run? {
        guard let place = self.place(of: index) else { return nil }
        return self.runs[place]
    }

    private func place(of index: UInt64) -> Int? {
        let place = self.firstPlace(endingBehind: index)
        guard place < self.runs.count, self.runs[place].first <= index else { return nil }
        return place
    }

    private func firstPlace(endingBehind index: UInt64) -> Int {
        self.runs.indices.bisect { self.runs[$0].end > index }
    }

    /// The next run that lies in a segment and has an entry of this index or a later one.
    func run(in segment: UInt64, from index: UInt64) -> Run? {
        self.runs[self.firstPlace(endingBehind: index)...].first { $0.segment == segment }
    }

    /// Whether every entry in `first..<end` has a place, and no other has.
    func covers(_ first: UInt64, _ end: UInt64) -> Bool {
        var next = first
        for run in self.runs {
            guard run.first == next, run.count > 0 else { return false }
            next = run.end
        }
        return next == end
    }

    // MARK: Changes

    /// An entry at the end of the log.
    mutating func append(
        _ index: UInt64,
        term: UInt64,
        weight: Int,
        in segment: UInt64,
        at place: UInt32,
        _ segments: inout SegmentTable
    ) {
        segments.add(1, weight: weight, to: segment)
        if let last = self.runs.indices.last, self.runs[last].segment == segment,
            self.runs[last].term == term, self.runs[last].end == index,
            !self.runs[last].places.isEmpty
        {
            self.runs[last].places.append(place)
            self.runs[last].count += 1
            self.runs[last].weight += weight
        } else {
            self.runs.append(
                Run(
                    segment: segment,
                    first: index,
                    count: 1,
                    term: term,
                    weight: weight,
                    places: [place]
                )
            )
        }
    }

    /// Entries that lie elsewhere from now on.
    ///
    /// A log that was kept for days has a run in each of thousands of segments: only those that
    /// overlap are touched.
    mutating func replace(by run: Run, _ segments: inout SegmentTable) {
        segments.add(run.count, weight: run.weight, to: run.segment)
        let start = self.firstPlace(endingBehind: run.first)
        var end = start
        var parts = [run]
        while end < self.runs.count, self.runs[end].first < run.end {
            let old = self.runs[end]
            var before = old
            var after = old
            before.drop(from: run.first)
            after.drop(before: run.end)
            segments.remove(old, keeping: before, after)
            if before.count > 0 { parts.insert(before, at: 0) }
            if after.count > 0 { parts.append(after) }
            end += 1
        }
        self.runs.replaceSubrange(start..<end, with: parts)
        self.join(at: run.first)
    }

    /// Entries that were moved one by one lie in one run again.
    private mutating func join(at index: UInt64) {
        guard let place = self.place(of: index), place > 0 else { return }
        let run = self.runs[place]
        let previous = self.runs[place - 1]
        // Those that were moved may lie behind entries that follow them.
        guard previous.segment == run.segment, previous.term == run.term,
            previous.end == run.first, let last = previous.places.last,
            let next = run.places.first, last < next
        else { return }
        self.runs[place - 1].places += run.places
        self.runs[place - 1].count += run.count
        self.runs[place - 1].weight += run.weight
        self.runs.remove(at: place)
    }

    /// Drops the entries before an index.
    mutating func drop(before index: UInt64, _ segments: inout SegmentTable) {
        var gone = 0
        while gone < self.runs.count, self.runs[gone].end <= index {
            segments.remove(self.runs[gone])
            gone += 1
        }
        if gone > 0 { self.runs.removeFirst(gone) }
        guard let first = self.runs.first, first.first < index else { return }
        self.runs[0].drop(before: index)
        segments.remove(first, keeping: self.runs[0])
    }

    /// Drops the entries from an index on.
    mutating func drop(from index: UInt64, _ segments: inout SegmentTable) {
        while let last = self.runs.last, last.first >= index {
            segments.remove(last)
            self.runs.removeLast()
        }
        guard let last = self.runs.last, last.end > index else { return }
        self.runs[self.runs.count - 1].drop(from: index)
        segments.remove(last, keeping: self.runs[self.runs.count - 1])
    }

    /// A segment is full: where the entries of a run lie is in its contents from now on.
    mutating func filed(_ segment: UInt64, _ first: UInt64, at place: Int) {
        guard let run = self.place(of: first), self.runs[run].segment == segment else { return }
        self.runs[run].placesAt = place
        self.runs[run].places = []
    }
}
