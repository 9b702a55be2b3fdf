public import PartitionStore
public import Primitives
public import Raft

/// Reads log entries from the segments in index order, with bounded memory.
extension Journal {
    /// Returns an entry's term, or nil if the log does not contain it.
    public func entryTerm(of group: PartitionID, at index: LogIndex) -> Term? {
        guard let location = self.index.logs.slot(of: group) else { return nil }
        return self.index.logs[location].runs.findRun(containing: index.value).map { Term($0.term) }
    }

    /// Reads the entries in `from...through`, or returns nil if the first is missing.
    ///
    /// It returns at least one entry and stops once the payloads reach `bytesMax`.
    public func readEntries(
        of group: PartitionID,
        from: LogIndex,
        through: LogIndex,
        bytesMax: Int
    ) throws(StoreError) -> [Entry]? {
        guard let location = self.index.logs.slot(of: group) else { return nil }
        var found: [Entry] = []
        var bytes = 0
        var next = from.value
        while next <= through.value, found.isEmpty || bytes < bytesMax,
            var run = self.index.logs[location].runs.findRun(containing: next)
        {
            run.dropEntries(from: through.value + 1)
            let entries = try self.readEntries(of: run, from: next, bytesMax: bytesMax - bytes)
            for entry in entries { bytes += entry.payload.count }
            found += entries
            next += UInt64(entries.count)
        }
        return found.isEmpty ? nil : found
    }

    /// Reads at least one entry of a run, starting at index `first`.
    func readEntries(
        of run: LogEntryRun,
        from first: UInt64,
        bytesMax: Int
    ) throws(StoreError) -> [Entry] {
        var entries: [Entry] = []
        var bytes = 0
        var left = run
        left.dropEntries(before: first)
        let offsets = try self.readEntryOffsets(of: left)
        var position = 0
        while position < offsets.count, entries.isEmpty || bytes < bytesMax {
            // Coalesce nearby entries into one read.
            let start = Int(offsets[position])
            var end = position + 1
            let reach = start + min(self.settings.readBytes, max(bytesMax - bytes, 512))
            // Offsets increase unless the segment index is corrupt.
            while end < offsets.count, Int(offsets[end]) < reach, offsets[end] > offsets[end - 1] {
                end += 1
            }
            let last = Int(offsets[end - 1])
            let window = try self.files.read(
                run.segment,
                at: start,
                count: last - start + Self.entryBytesEstimate
            )
            for location in offsets[position..<end] where entries.isEmpty || bytes < bytesMax {
                let index = left.first + UInt64(entries.count)
                let entry = try self.decodeEntry(window, from: start, at: Int(location), run, index)
                bytes += entry.payload.count
                entries.append(entry)
            }
            position = end
        }
        return entries
    }

    /// The bytes to read for a window's last entry, whose length is not yet known.
    private static let entryBytesEstimate = 2_048
    /// The number of entry offsets to load at once.
    private static let offsetsMax = 1_024

    private func readEntryOffsets(of run: LogEntryRun) throws(StoreError) -> [UInt32] {
        let count = min(run.count, Self.offsetsMax)
        guard run.offsets.isEmpty else { return Array(run.offsets.prefix(count)) }
        let bytes = try self.files.read(run.segment, at: run.offsetsStart, count: 4 * count)
        guard bytes.count == 4 * count else {
            throw self.corruptionError(segment: run.segment, offset: run.offsetsStart)
        }
        return bytes.withUnsafeBytes { raw in (0..<count).map { raw.loadUInt32(at: 4 * $0) } }
    }

    private func decodeEntry(
        _ window: [UInt8],
        from start: Int,
        at location: Int,
        _ run: LogEntryRun,
        _ index: UInt64
    ) throws(StoreError) -> Entry {
        if let entry = Entry(window, at: location - start, index, run.term) { return entry }
        // The entry extends past the window or is corrupt. Read it on its own.
        if let length = window.withUnsafeBytes({ JournalRecord.length($0, at: location - start) }) {
            let bytes = try self.files.read(run.segment, at: location, count: length)
            if let entry = Entry(bytes, at: 0, index, run.term) { return entry }
        }
        throw self.corruptionError(segment: run.segment, offset: location)
    }

    private func corruptionError(segment: UInt64, offset location: Int) -> StoreError {
        .corrupt("segment \(segment) of the log is damaged at byte \(location); \(rebuildAdvice)")
    }
}

extension Entry {
    /// Decodes the entry at an offset, or returns nil unless its checksum, index and term match.
    fileprivate init?(_ bytes: [UInt8], at offset: Int, _ index: UInt64, _ term: UInt64) {
        let entry = bytes.withUnsafeBytes { raw -> Entry? in
            guard let record = JournalRecord(raw, at: offset), record.hasValidChecksum(raw),
                record.kind == .entry || record.kind == .moved, record.index == index,
                record.term == term, let kind = Entry.Kind(rawValue: record.detail)
            else { return nil }
            return Entry(
                term: Term(term),
                index: LogIndex(index),
                kind: kind,
                payload: record.payloadBytes(in: raw)
            )
        }
        guard let entry else { return nil }
        self = entry
    }
}
