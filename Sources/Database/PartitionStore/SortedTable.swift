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

        init(_ key: borrowing [UInt8]) {
            (self.high, self.low) = key.withUnsafeBytes { bytes in
                (Self.word(bytes, at: 0), Self.word(bytes, at: 8))
            }
        }

        private static func word(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
            if offset + 8 <= bytes.count {
                let word = bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                return UInt64(bigEndian: word)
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

        /// Whether the entry's key is below another one.
        @inline(__always)
        func isBelow(_ prefix: Prefix, _ key: [UInt8]) -> Bool {
            if self.prefix.high != prefix.high { return self.prefix.high < prefix.high }
            if self.prefix.low != prefix.low { return self.prefix.low < prefix.low }
            if min(self.key.count, key.count) <= Prefix.size { return self.key.count < key.count }
            return ByteOrder.isLess(self.key, key)
        }

        @inline(__always)
        func has(_ prefix: Prefix, _ key: [UInt8]) -> Bool {
            guard self.prefix.high == prefix.high, self.prefix.low == prefix.low,
                self.key.count == key.count
            else { return false }
            return key.count <= Prefix.size || ByteOrder.compare(self.key, key) == .equal
        }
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

        func has(_ prefix: Prefix, _ key: [UInt8], at offset: Int) -> Bool {
            self.entries[offset].has(prefix, key)
        }

        mutating func replaceValue(at offset: Int, by value: consuming [UInt8]) {
            self.entries[offset].value = value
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

        /// Whether all its keys are below another one.
        @inline(__always)
        func isBelow(_ prefix: Prefix, _ key: [UInt8]) -> Bool {
            if self.lastPrefix.high != prefix.high { return self.lastPrefix.high < prefix.high }
            if self.lastPrefix.low != prefix.low { return self.lastPrefix.low < prefix.low }
            return self.entries[self.entries.count - 1].isBelow(prefix, key)
        }

        /// The offset of the first key that is not below `key`.
        func lowerBound(_ prefix: Prefix, _ key: [UInt8]) -> Int {
            self.entries.withUnsafeBufferPointer { entries in
                var start = 0
                var end = entries.count
                while start < end {
                    let middle = (start + end) / 2
                    if entries[middle].isBelow(prefix, key) {
                        start = middle + 1
                    } else {
                        end = middle
                    }
                }
                return start
            }
        }
    }

    private static let runMax = 128

    private var runs: [Run] = []
    private(set) var count = 0

    func value(_ key: [UInt8]) -> [UInt8]? {
        let prefix = Prefix(key)
        let place = self.lowerBound(prefix, key)
        guard place.run < self.runs.count,
            self.runs[place.run].has(prefix, key, at: place.offset)
        else { return nil }
        return self.runs[place.run][place.offset].value
    }

    mutating func put(_ key: consuming [UInt8], _ value: consuming [UInt8]) {
        let prefix = Prefix(key)
        var place = self.lowerBound(prefix, key)
        if place.run < self.runs.count, self.runs[place.run].has(prefix, key, at: place.offset) {
            self.runs[place.run].replaceValue(at: place.offset, by: value)
            return
        }
        self.count += 1
        let entry = Entry(prefix: prefix, key: key, value: value)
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
        let prefix = Prefix(key)
        let place = self.lowerBound(prefix, key)
        guard place.run < self.runs.count, self.runs[place.run].has(prefix, key, at: place.offset)
        else { return }
        self.count -= 1
        self.runs[place.run].remove(place.offset..<place.offset + 1)
        if self.runs[place.run].isEmpty { self.runs.remove(at: place.run) }
    }

    mutating func removeRange(_ from: [UInt8], _ to: [UInt8]) {
        guard ByteOrder.isLess(from, to) else { return }
        let first = self.lowerBound(Prefix(from), from)
        let last = self.lowerBound(Prefix(to), to)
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
        var place = self.lowerBound(Prefix(from), from)
        while place.run < self.runs.count {
            let entry = self.runs[place.run][place.offset]
            if let to, !ByteOrder.isLess(entry.key, to) { return }
            guard Self.show(entry, visit) else { return }
            place.offset += 1
            if place.offset == self.runs[place.run].count { place = (place.run + 1, 0) }
        }
    }

    private func scanBackwards(
        from: [UInt8],
        to: [UInt8]?,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) {
        var place = to.map { self.lowerBound(Prefix($0), $0) } ?? (run: self.runs.count, offset: 0)
        while true {
            if place.offset == 0 {
                guard place.run > 0 else { return }
                place = (run: place.run - 1, offset: self.runs[place.run - 1].count)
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

    /// The place of the first key that is not below `key`; behind the last run if there is none.
    private func lowerBound(_ prefix: Prefix, _ key: [UInt8]) -> (run: Int, offset: Int) {
        // A pointer, because what is in an array is otherwise retained at every step.
        let run = self.runs.withUnsafeBufferPointer { runs in
            var low = 0
            var high = runs.count
            while low < high {
                let middle = (low + high) / 2
                if runs[middle].isBelow(prefix, key) { low = middle + 1 } else { high = middle }
            }
            return low
        }
        return (run, run < self.runs.count ? self.runs[run].lowerBound(prefix, key) : 0)
    }
}
