import DataModel

/// An ordered byte map, stored as a list of short sorted runs.
///
/// An insertion shifts at most one run, and copies share runs until they are modified. Each entry
/// caches its key's prefix as two integers, so searches rarely read the key. Simulations spend much
/// of their time here.
struct SortedTable {
    /// The first sixteen bytes of a key, zero-padded, as a big-endian number.
    ///
    /// Unequal prefixes order like their keys. For equal prefixes, the lengths decide unless both
    /// keys are longer than the prefix.
    private struct KeyPrefix {
        static let size = 16

        var high: UInt64
        var low: UInt64

        init(_ key: UnsafeRawBufferPointer) {
            self.high = Self.loadBigEndianWord(key, at: 0)
            self.low = Self.loadBigEndianWord(key, at: 8)
        }

        @inline(__always)
        func compare(_ other: KeyPrefix) -> ScalarComparisonResult {
            if self.high != other.high { return self.high < other.high ? .less : .greater }
            if self.low != other.low { return self.low < other.low ? .less : .greater }
            return .equal
        }

        private static func loadBigEndianWord(_ bytes: UnsafeRawBufferPointer, at offset: Int)
            -> UInt64
        {
            if offset + 8 <= bytes.count {
                let word = bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                return UInt64(bigEndian: word)
            }
            if bytes.count >= 8 {
                // Load the last eight bytes, and shift out those before the offset.
                let word = bytes.loadUnaligned(fromByteOffset: bytes.count - 8, as: UInt64.self)
                return UInt64(bigEndian: word) << (8 * (offset + 8 - bytes.count))
            }
            var word: UInt64 = 0
            for position in offset..<(offset + 8) {
                word = word << 8 | UInt64(position < bytes.count ? bytes[position] : 0)
            }
            return word
        }
    }

    private struct Entry {
        var prefix: KeyPrefix
        var key: [UInt8]
        var value: [UInt8]
    }

    /// The position of the first key that is not below a given key; past the last run if none is.
    private struct Position {
        var run: Int
        var offset: Int
        /// Whether the key at this position is the given one.
        var isMatch = false
    }

    /// A non-empty sequence of adjacent entries.
    private struct SortedRun {
        private(set) var entries: [Entry]
        /// The last entry's prefix, cached to avoid retaining `entries` at every search step.
        private(set) var lastPrefix: KeyPrefix

        var count: Int { self.entries.count }
        var isEmpty: Bool { self.entries.isEmpty }

        init(_ entries: [Entry]) {
            self.entries = entries
            self.lastPrefix = entries[entries.count - 1].prefix
        }

        subscript(offset: Int) -> Entry { self.entries[offset] }

        mutating func swapValue(at offset: Int, with value: inout [UInt8]) {
            swap(&self.entries[offset].value, &value)
        }

        mutating func insert(_ entry: Entry, at offset: Int) {
            if offset == self.entries.count {
                self.entries.append(entry)
                self.lastPrefix = entry.prefix
            } else {
                self.entries.insert(entry, at: offset)
            }
        }

        /// May leave the run empty, to be removed at once.
        mutating func remove(_ offsets: Range<Int>) {
            self.entries.removeSubrange(offsets)
            if let last = self.entries.last { self.lastPrefix = last.prefix }
        }
    }

    private static let runMax = 64

    private var runs: [SortedRun] = []
    private(set) var count = 0

    func value(forKey key: [UInt8]) -> [UInt8]? {
        let position = self.lowerBound(key)
        return position.isMatch ? self.runs[position.run].entries[position.offset].value : nil
    }

    /// Stores `value` without retaining it, and leaves the previous value, if any, in its place.
    mutating func put(_ key: [UInt8], swappingValue value: inout [UInt8]) {
        let position = self.lowerBound(key)
        guard position.isMatch else {
            return self.insert(key, exchange(&value, with: []), at: position)
        }
        self.runs[position.run].swapValue(at: position.offset, with: &value)
    }

    @inline(never)
    private mutating func insert(_ key: [UInt8], _ value: consuming [UInt8], at position: Position)
    {
        var position = position
        self.count += 1
        let entry = Entry(prefix: key.withUnsafeBytes { KeyPrefix($0) }, key: key, value: value)
        if self.runs.isEmpty {
            precondition(self.count == 1, "a table without runs has no other keys")
            self.runs.append(SortedRun([entry]))
            return
        }
        // A key between two runs goes to the end of the former.
        if position.offset == 0, position.run > 0 {
            position.run -= 1
            position.offset = self.runs[position.run].count
        }
        self.runs[position.run].insert(entry, at: position.offset)
        guard self.runs[position.run].count > Self.runMax else { return }
        let entries = self.runs[position.run].entries
        precondition(entries.count == Self.runMax + 1, "a run splits as soon as it overflows")
        self.runs[position.run] = SortedRun(Array(entries[..<(Self.runMax / 2)]))
        self.runs.insert(SortedRun(Array(entries[(Self.runMax / 2)...])), at: position.run + 1)
    }

    mutating func remove(_ key: [UInt8]) {
        let position = self.lowerBound(key)
        guard position.isMatch else { return }
        self.count -= 1
        self.runs[position.run].remove(position.offset..<position.offset + 1)
        if self.runs[position.run].isEmpty { self.runs.remove(at: position.run) }
    }

    mutating func removeRange(from: [UInt8], to: [UInt8]) {
        guard ByteComparison.isLess(from, to) else { return }
        let first = self.lowerBound(from)
        let last = self.lowerBound(to)
        guard (first.run, first.offset) < (last.run, last.offset) else { return }
        if first.run == last.run {
            self.count -= last.offset - first.offset
            self.runs[first.run].remove(first.offset..<last.offset)
            if self.runs[first.run].isEmpty { self.runs.remove(at: first.run) }
            return
        }
        for run in self.runs[(first.run + 1)..<last.run] { self.count -= run.count }
        self.count -= self.runs[first.run].count - first.offset + last.offset
        if last.run < self.runs.count { self.runs[last.run].remove(0..<last.offset) }
        self.runs[first.run].remove(first.offset..<self.runs[first.run].count)
        let keptFirst = self.runs[first.run].isEmpty ? first.run : first.run + 1
        self.runs.removeSubrange(keptFirst..<last.run)
        precondition(self.count >= self.runs.count, "every run has at least one key")
    }

    func scan(
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        if reverse { return self.scanBackwards(from: from, to: to, visit) }
        var position = self.lowerBound(from)
        while position.run < self.runs.count {
            let entry = self.runs[position.run][position.offset]
            if let to, !ByteComparison.isLess(entry.key, to) { return }
            guard Self.visitEntry(entry, visit) else { return }
            position.offset += 1
            if position.offset == self.runs[position.run].count {
                position = Position(run: position.run + 1, offset: 0)
            }
        }
    }

    private func scanBackwards(
        from: [UInt8],
        to: [UInt8]?,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        var position = to.map { self.lowerBound($0) } ?? Position(run: self.runs.count, offset: 0)
        while true {
            if position.offset == 0 {
                guard position.run > 0 else { return }
                position = Position(
                    run: position.run - 1,
                    offset: self.runs[position.run - 1].count
                )
            }
            position.offset -= 1
            let entry = self.runs[position.run][position.offset]
            if ByteComparison.isLess(entry.key, from) { return }
            guard Self.visitEntry(entry, visit) else { return }
        }
    }

    private static func visitEntry(
        _ entry: Entry,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) -> Bool {
        entry.key.withUnsafeBytes { key in
            entry.value.withUnsafeBytes { value in visit(key, value) }
        }
    }

    private func lowerBound(_ key: [UInt8]) -> Position {
        // Buffers, because an element of an array is otherwise retained at every step.
        key.withUnsafeBytes { key in
            self.runs.withUnsafeBufferPointer { runs in
                let prefix = KeyPrefix(key)
                let (run, _) = Self.binarySearch(count: runs.count) { index in
                    let order = runs[index].lastPrefix.compare(prefix)
                    guard order == .equal else { return order }
                    return Self.compareKeys(runs[index].entries[runs[index].count - 1].key, key)
                }
                guard run < runs.count else { return Position(run: run, offset: 0) }
                let (offset, isMatch) = runs[run].entries.withUnsafeBufferPointer { entries in
                    Self.binarySearch(count: entries.count) { index in
                        let order = entries[index].prefix.compare(prefix)
                        return order == .equal ? Self.compareKeys(entries[index].key, key) : order
                    }
                }
                return Position(run: run, offset: offset, isMatch: isMatch)
            }
        }
    }

    /// Finds the first index whose order is not `less` by binary search.
    @inline(__always)
    private static func binarySearch(
        count: Int,
        _ order: (Int) -> ScalarComparisonResult
    ) -> (index: Int, isMatch: Bool) {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low &+ high) >> 1
            switch order(middle) {
            case .less: low = middle &+ 1
            case .greater: high = middle
            case .equal: return (middle, true)
            }
        }
        return (low, false)
    }

    /// Compares two keys that have the same prefix.
    @inline(__always)
    private static func compareKeys(_ stored: [UInt8], _ key: UnsafeRawBufferPointer)
        -> ScalarComparisonResult
    {
        guard min(stored.count, key.count) > KeyPrefix.size else {
            return stored.count == key.count ? .equal : stored.count < key.count ? .less : .greater
        }
        return stored.withUnsafeBytes { ByteComparison.compare($0, key) }
    }
}
