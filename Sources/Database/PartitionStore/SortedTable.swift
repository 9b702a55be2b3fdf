import DataModel

/// Keys in byte order with their values, as a list of short sorted runs.
///
/// An insertion moves at most one run, and a copy shares all runs until one of the two changes.
/// The first bytes of a key stand beside it as two numbers, so that a search seldom looks at the
/// key itself: a simulated cluster spends much of its time here.
struct SortedTable {
    /// The first sixteen bytes of a key as a number, filled up with zeros.
    ///
    /// Where two of them differ they are in the order of their keys. Where they are equal, the
    /// lengths decide if one key is no longer than this, and the keys themselves only if not.
    private struct Prefix {
        static let size = 16

        var high: UInt64
        var low: UInt64

        init(_ key: UnsafeRawBufferPointer) {
            self.high = Self.word(key, at: 0)
            self.low = Self.word(key, at: 8)
        }

        @inline(__always)
        func order(_ other: Prefix) -> ScalarOrder {
            if self.high != other.high { return self.high < other.high ? .less : .greater }
            if self.low != other.low { return self.low < other.low ? .less : .greater }
            return .equal
        }

        private static func word(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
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
            for place in offset..<(offset + 8) {
                word = word << 8 | UInt64(place < bytes.count ? bytes[place] : 0)
            }
            return word
        }
    }

    private struct Entry {
        var prefix: Prefix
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

    /// Neighbouring entries, never none.
    private struct Run {
        private(set) var entries: [Entry]
        /// Of the last entry: to look into `entries` counts a reference, at every step of a search.
        private(set) var lastPrefix: Prefix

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

    private var runs: [Run] = []
    private(set) var count = 0

    func value(_ key: [UInt8]) -> [UInt8]? {
        let place = self.lowerBound(key)
        return place.isMatch ? self.runs[place.run].entries[place.offset].value : nil
    }

    /// Stores `value` without retaining it, and leaves the previous value, if any, in its place.
    mutating func put(_ key: [UInt8], taking value: inout [UInt8]) {
        let place = self.lowerBound(key)
        guard place.isMatch else { return self.insert(key, exchange(&value, with: []), at: place) }
        self.runs[place.run].swapValue(at: place.offset, with: &value)
    }

    @inline(never)
    private mutating func insert(_ key: [UInt8], _ value: consuming [UInt8], at place: Position) {
        var place = place
        self.count += 1
        let entry = Entry(prefix: key.withUnsafeBytes { Prefix($0) }, key: key, value: value)
        if self.runs.isEmpty {
            self.runs.append(Run([entry]))
            return
        }
        // A key between two runs goes to the end of the former.
        if place.offset == 0, place.run > 0 {
            place.run -= 1
            place.offset = self.runs[place.run].count
        }
        self.runs[place.run].insert(entry, at: place.offset)
        guard self.runs[place.run].count > Self.runMax else { return }
        let entries = self.runs[place.run].entries
        self.runs[place.run] = Run(Array(entries[..<(Self.runMax / 2)]))
        self.runs.insert(Run(Array(entries[(Self.runMax / 2)...])), at: place.run + 1)
    }

    mutating func remove(_ key: [UInt8]) {
        let place = self.lowerBound(key)
        guard place.isMatch else { return }
        self.count -= 1
        self.runs[place.run].remove(place.offset..<place.offset + 1)
        if self.runs[place.run].isEmpty { self.runs.remove(at: place.run) }
    }

    mutating func removeRange(_ from: [UInt8], _ to: [UInt8]) {
        guard ByteOrder.isLess(from, to) else { return }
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
    }

    func scan(
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        if reverse { return self.scanBackwards(from: from, to: to, visit) }
        var place = self.lowerBound(from)
        while place.run < self.runs.count {
            let entry = self.runs[place.run][place.offset]
            if let to, !ByteOrder.isLess(entry.key, to) { return }
            guard Self.show(entry, visit) else { return }
            place.offset += 1
            if place.offset == self.runs[place.run].count {
                place = Position(run: place.run + 1, offset: 0)
            }
        }
    }

    private func scanBackwards(
        from: [UInt8],
        to: [UInt8]?,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        var place = to.map { self.lowerBound($0) } ?? Position(run: self.runs.count, offset: 0)
        while true {
            if place.offset == 0 {
                guard place.run > 0 else { return }
                place = Position(run: place.run - 1, offset: self.runs[place.run - 1].count)
            }
            place.offset -= 1
            let entry = self.runs[place.run][place.offset]
            if ByteOrder.isLess(entry.key, from) { return }
            guard Self.show(entry, visit) else { return }
        }
    }

    private static func show(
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
                let prefix = Prefix(key)
                let (run, _) = Self.search(count: runs.count) { index in
                    let order = runs[index].lastPrefix.order(prefix)
                    guard order == .equal else { return order }
                    return Self.order(runs[index].entries[runs[index].count - 1].key, key)
                }
                guard run < runs.count else { return Position(run: run, offset: 0) }
                let (offset, isMatch) = runs[run].entries.withUnsafeBufferPointer { entries in
                    Self.search(count: entries.count) { index in
                        let order = entries[index].prefix.order(prefix)
                        return order == .equal ? Self.order(entries[index].key, key) : order
                    }
                }
                return Position(run: run, offset: offset, isMatch: isMatch)
            }
        }
    }

    /// Finds the first index whose order is not `less` by binary search.
    @inline(__always)
    private static func search(
        count: Int,
        _ order: (Int) -> ScalarOrder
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
    private static func order(_ stored: [UInt8], _ key: UnsafeRawBufferPointer) -> ScalarOrder {
        guard min(stored.count, key.count) > Prefix.size else {
            return stored.count == key.count ? .equal : stored.count < key.count ? .less : .greater
        }
        return stored.withUnsafeBytes { ByteOrder.compare($0, key) }
    }
}
