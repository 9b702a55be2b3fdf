import Primitives

/// How far a partition of an index has taken in the changes of each partition of its table.
///
/// One source sends one batch at a time and goes on when all index partitions concerned have it, so
/// what comes later covers all that came before. A batch that ends at or below what is on record
/// is a repetition. That alone keeps entries in step: a repeated or late batch of a former leader
/// cannot undo anything, and removed entries need no tombstones.
///
/// Heirs of a source send nothing before the index has all of it: once one of them is heard,
/// whatever the source itself sends is a repetition, too.
struct IndexFences: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var source: UInt64
        /// The source's keys in its table.
        var range: KeyRange
        var upTo: UInt64
        /// After a merge, by keys of the index: where a parent had come further than ``upTo``.
        var ahead = KeyLevels()
    }

    /// By source.
    private(set) var entries: [Entry] = []

    init() {}

    /// What an heir has of each source: as much as all its parents had.
    init(of parents: [(range: KeyRange, fences: IndexFences)], in range: KeyRange) {
        for entry in parents.flatMap(\.fences.entries) where self[entry.source] == nil {
            var levels = KeyLevels()
            for parent in parents {
                guard let own = parent.fences[entry.source] else { continue }
                levels.raise(parent.range, to: own.upTo)
                levels.raise(to: own.ahead)
            }
            var joined = entry
            joined.upTo = levels.lowest(in: range)
            joined.ahead = levels.highest > joined.upTo ? levels : KeyLevels()
            self.entries.insert(joined, at: self.place(entry.source))
        }
    }

    subscript(source: UInt64) -> Entry? {
        let place = self.place(source)
        guard place < self.entries.count, self.entries[place].source == source else { return nil }
        return self.entries[place]
    }

    /// Whether all of a source is in up to a log entry of it.
    func includes(_ upTo: UInt64, of source: UInt64, _ range: KeyRange) -> Bool {
        self[source].map { upTo <= $0.upTo } == true
            || self.entries[self.place(source)...].contains {
                $0.source > source && $0.range.overlaps(range)
            }
    }

    /// Whether sources have been heard for all keys of the table.
    var coverAllKeys: Bool { KeyLevels(covering: self.entries.map(\.range)).covers(.whole) }

    mutating func advance(to entry: Entry) {
        let place = self.place(entry.source)
        guard place < self.entries.count, self.entries[place].source == entry.source else {
            self.entries.insert(entry, at: place)
            return self.dropAncestors(of: entry)
        }
        self.entries[place].upTo = max(self.entries[place].upTo, entry.upTo)
        if self.entries[place].ahead.highest <= entry.upTo {
            self.entries[place].ahead = KeyLevels()
        }
    }

    /// Those go for all of whose keys later sources stand.
    private mutating func dropAncestors(of heir: Entry) {
        let all = self.entries
        self.entries.removeAll { entry in
            guard entry.source < heir.source, entry.range.overlaps(heir.range) else { return false }
            let later = all.filter { $0.source > entry.source && $0.range.overlaps(entry.range) }
            return KeyLevels(covering: later.map(\.range)).covers(entry.range)
        }
    }

    private func place(_ source: UInt64) -> Int {
        self.entries.indices.bisect { self.entries[$0].source >= source }
    }

    func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.varint(entry.source)
            entry.range.encode(into: &writer)
            writer.varint(entry.upTo)
            entry.ahead.encode(into: &writer)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) {
            let entry = Entry(
                source: try reader.varint(),
                range: try KeyRange(from: &reader),
                upTo: try reader.varint(),
                ahead: try KeyLevels(from: &reader)
            )
            if let last = self.entries.last, last.source >= entry.source {
                throw DecodingError(offset: reader.offset)
            }
            self.entries.append(entry)
        }
    }
}
