public import PartitionStore
public import Primitives
public import Raft

/// Entries are read in the order of their indexes, from any segment, without holding more than is
/// asked for.
extension Journal {
    /// The term of an entry; nil when it is not there.
    public func term(_ group: PartitionID, at index: LogIndex) -> Term? {
        guard let place = self.index.logs.place(of: group) else { return nil }
        return self.index.logs[place].runs.run(with: index.value).map { Term($0.term) }
    }

    /// The entries from `from` on, none after `through`; nil when the first is not there.
    ///
    /// At least one, and no more once their payloads reach `bytesMax`.
    public func entries(
        _ group: PartitionID,
        _ from: LogIndex,
        through: LogIndex,
        bytesMax: Int
    ) throws(StoreError) -> [Entry]? {
        guard let place = self.index.logs.place(of: group) else { return nil }
        var found: [Entry] = []
        var bytes = 0
        var next = from.value
        while next <= through.value, found.isEmpty || bytes < bytesMax,
            var run = self.index.logs[place].runs.run(with: next)
        {
            run.drop(from: through.value + 1)
            let entries = try self.read(run, next, bytesMax: bytesMax - bytes)
            for entry in entries { bytes += entry.payload.count }
            found += entries
            next += UInt64(entries.count)
        }
        return found.isEmpty ? nil : found
    }

    /// Some entries of a run, from an index on, at least one.
    func read(
        _ run: Run,
        _ first: UInt64,
        bytesMax: Int
    ) throws(StoreError) -> [Entry] {
        var entries: [Entry] = []
        var bytes = 0
        var left = run
        left.drop(before: first)
        let places = try self.places(of: left)
        var position = 0
        while position < places.count, entries.isEmpty || bytes < bytesMax {
            // As many as lie close together are read at once.
            let start = Int(places[position])
            var end = position + 1
            let reach = start + min(self.settings.readBytes, max(bytesMax - bytes, 512))
            // Places rise, unless they have been damaged.
            while end < places.count, Int(places[end]) < reach, places[end] > places[end - 1] {
                end += 1
            }
            let last = Int(places[end - 1])
            let window = try self.files.read(
                run.segment,
                at: start,
                count: last - start + Self.entryGuess
            )
            for place in places[position..<end] where entries.isEmpty || bytes < bytesMax {
                let index = left.first + UInt64(entries.count)
                let entry = try self.entry(window, from: start, at: Int(place), run, index)
                bytes += entry.payload.count
                entries.append(entry)
            }
            position = end
        }
        return entries
    }

    /// What is read of the last entry of a window before its length is known.
    private static let entryGuess = 2_048
    /// Places that are looked up at once.
    private static let placesMax = 1_024

    private func places(of run: Run) throws(StoreError) -> [UInt32] {
        let count = min(run.count, Self.placesMax)
        guard run.places.isEmpty else { return Array(run.places.prefix(count)) }
        let bytes = try self.files.read(run.segment, at: run.placesAt, count: 4 * count)
        guard bytes.count == 4 * count else { throw self.damage(run.segment, run.placesAt) }
        return bytes.withUnsafeBytes { raw in (0..<count).map { raw.u32(at: 4 * $0) } }
    }

    private func entry(
        _ window: [UInt8],
        from start: Int,
        at place: Int,
        _ run: Run,
        _ index: UInt64
    ) throws(StoreError) -> Entry {
        if let entry = Entry(window, at: place - start, index, run.term) { return entry }
        // It reaches out of what was read, or is damaged.
        let head = try self.files.read(run.segment, at: place, count: Record.headBytes)
        if let length = head.withUnsafeBytes({ Record.length($0, at: 0) }) {
            let bytes = try self.files.read(run.segment, at: place, count: length)
            if let entry = Entry(bytes, at: 0, index, run.term) { return entry }
        }
        throw self.damage(run.segment, place)
    }

    private func damage(_ segment: UInt64, _ place: Int) -> StoreError {
        .corrupt("segment \(segment) of the log is damaged at byte \(place); \(refillAdvice)")
    }
}

extension Entry {
    /// The entry of an index and a term, if that is what lies there, whole and sound.
    fileprivate init?(_ bytes: [UInt8], at offset: Int, _ index: UInt64, _ term: UInt64) {
        let entry = bytes.withUnsafeBytes { raw -> Entry? in
            guard let record = Record(raw, at: offset), record.isSound(raw),
                record.kind == .entry || record.kind == .moved, record.index == index,
                record.term == term, let kind = Entry.Kind(rawValue: record.detail)
            else { return nil }
            return Entry(
                term: Term(term),
                index: LogIndex(index),
                kind: kind,
                payload: record.bytes(raw)
            )
        }
        guard let entry else { return nil }
        self = entry
    }
}
