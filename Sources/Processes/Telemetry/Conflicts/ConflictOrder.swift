/// The conflicts that can be listed, sorted by decision time and number.
struct ConflictOrder: Sendable {
    struct Entry: Equatable {
        var at: UInt64
        var number: Int
        var loser: UInt64
        var key: UInt64
        /// The table's index in its ``ConflictIndex``.
        var table: Int

        func precedes(_ other: Entry) -> Bool {
            if self.at != other.at { return self.at < other.at }
            return self.number != other.number
                ? self.number < other.number : self.loser < other.loser
        }
    }

    /// The entries, oldest first.
    private(set) var entries: [Entry] = []

    /// Returns the number of entries before a time and number.
    func countBefore(at: UInt64, number: Int) -> Int {
        let end = Entry(at: at, number: number, loser: 0, key: 0, table: 0)
        var (low, high) = (0, self.entries.count)
        while low < high {
            let middle = (low + high) / 2
            if self.entries[middle].precedes(end) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Merges the changes in one pass, which starts at the oldest of them.
    mutating func update(removing: [Entry], adding: [Entry]) {
        var removed = removing.sorted { $0.precedes($1) }[...]
        var added = adding.sorted { $0.precedes($1) }[...]
        var start = self.entries.count
        for case let first? in [removed.first, added.first] {
            start = min(start, self.countBefore(at: first.at, number: first.number))
        }
        let tail = Array(self.entries[start...])
        self.entries.removeLast(tail.count)
        for entry in tail {
            while let next = added.first, next.precedes(entry) {
                self.entries.append(added.removeFirst())
            }
            if entry == removed.first { removed.removeFirst() } else { self.entries.append(entry) }
        }
        self.entries += added
    }
}
