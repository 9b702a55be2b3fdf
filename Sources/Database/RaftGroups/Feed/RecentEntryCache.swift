/// A committed log entry kept in memory for the replicators.
struct CachedLogEntry {
    var index: UInt64
    /// The command, or nil for an entry internal to Raft.
    var payload: [UInt8]?
}

/// A contiguous cache of a partition's most recently applied entries.
///
/// It is bounded because a region can be unreachable indefinitely. Older entries are read from the
/// log.
struct RecentEntryCache {
    static let entriesMax = 4_096
    static let bytesMax = 4 << 20

    private var entries: [CachedLogEntry] = []
    private var bytes = 0

    var first: CachedLogEntry? { self.entries.first }
    var count: Int { self.entries.count }
    var all: [CachedLogEntry] { self.entries }

    /// Returns the entries from an index on, or nil if that index is no longer cached.
    func entries(from index: UInt64) -> ArraySlice<CachedLogEntry>? {
        guard self.hasEntries(from: index) else { return nil }
        return self.entries.dropFirst(Int(clamping: index - self.entries[0].index))
    }

    /// Whether the entries from an index on are in memory.
    func hasEntries(from index: UInt64) -> Bool {
        !self.entries.isEmpty && self.entries[0].index <= index
    }

    mutating func append(_ entry: CachedLogEntry) {
        precondition(
            self.entries.isEmpty || self.entries[self.count - 1].index + 1 == entry.index,
            "recent entries have no gaps"
        )
        self.entries.append(entry)
        self.bytes += entry.payload?.count ?? 0
    }

    mutating func removeFirst(_ count: Int) {
        guard count > 0 else { return }
        for entry in self.entries.prefix(count) { self.bytes -= entry.payload?.count ?? 0 }
        self.entries.removeFirst(count)
        precondition(
            self.entries.isEmpty ? self.bytes == 0 : self.bytes >= 0,
            "the byte count covers only the cached entries"
        )
    }

    /// Drops the oldest entries beyond the limits.
    mutating func trimToLimits() {
        guard self.entries.count > Self.entriesMax || self.bytes > Self.bytesMax else { return }
        var count = max(0, self.entries.count - Self.entriesMax)
        var kept = self.bytes
        for entry in self.entries.prefix(count) { kept -= entry.payload?.count ?? 0 }
        while kept > Self.bytesMax {
            kept -= self.entries[count].payload?.count ?? 0
            count += 1
        }
        self.removeFirst(count)
        precondition(self.bytes <= Self.bytesMax, "a trimmed cache is within its byte limit")
    }

    mutating func removeAll() {
        self.entries.removeAll()
        self.bytes = 0
    }
}
