import PartitionStore
public import Primitives
public import Raft

/// Opens, seals, compacts and deletes segments.
extension Journal {
    func segmentHasRoom(for bytes: Int) -> Bool {
        guard self.isOpen, let newest = self.index.segments.newest else { return false }
        let free = self.capacity - newest.bytes
        return bytes <= free || free > self.settings.unusedBytesMax
    }

    /// Seals the current segment and opens one that starts with every group's metadata.
    ///
    /// Earlier segments are then not needed for metadata. With `sync`, the header is made durable
    /// first, because a power failure could otherwise keep later blocks but lose the header.
    func openSegment(for bytes: Int, sync: Bool) throws(StoreError) {
        try self.sealNewestSegment()
        let number = (self.index.segments.newest?.number ?? 0) + 1
        var metadata = JournalRecordBuffer(reservingHeader: JournalBlock.headerBytes)
        for log in self.index.logs.all where self.bug != .factsLeftBehind {
            metadata.appendRecord(.metadata, log.id, log.metadata.encoded)
        }
        let head = SegmentHeader(number: number, owner: self.owner, firstTurn: self.turn + 1)
        let start = SegmentHeader.blocksStart
        let needed = start + metadata.bytes.count + bytes
        // Grow with the metadata, or many groups would force a new segment on every turn.
        self.capacity = max(self.settings.segmentBytes, 4 * metadata.bytes.count)
        try self.files.create(number, bytes: max(self.capacity, needed))
        // Write both in one call, so that a valid first block implies a written header.
        JournalBlock.writeHeader(into: &metadata, segment: number, turn: self.turn + 1)
        try self.files.write(head.encoded + metadata.bytes, to: number, at: 0)
        if sync { try self.files.sync(number) }
        let segment = JournalSegment(number, firstTurn: self.turn + 1, bytes: start)
        self.index.segments.appendSegment(segment)
        self.isOpen = true
        self.indexWrittenBlock(&metadata, in: segment)
    }

    /// Appends the index of entry offsets to the newest segment and writes the seal that locates
    /// it.
    private func sealNewestSegment() throws(StoreError) {
        guard let segment = self.index.segments.newest, !segment.isSealed else { return }
        var segmentIndex = JournalRecordBuffer()
        var locations: [(log: Int, first: UInt64, at: Int)] = []
        for (position, log) in self.index.logs.all.enumerated() {
            for run in log.runs.runs where run.segment == segment.number && !run.offsets.isEmpty {
                var writer = ByteWriter(reserving: 4 * run.count)
                for position in run.offsets { writer.writeU32(position) }
                let at = segment.bytes + segmentIndex.byteCount + JournalRecord.headerBytes
                locations.append((position, run.first, at))
                segmentIndex.appendRecord(
                    .offsets,
                    log.id,
                    index: run.first,
                    term: run.term,
                    writer.bytes
                )
            }
        }
        let seal = SegmentIndexLocator(
            indexRange: segment.bytes..<segment.bytes + segmentIndex.byteCount,
            lastTurn: segment.lastTurn,
            entries: UInt64(segment.entries),
            indexChecksum: XXHash64.hash(segmentIndex.bytes)
        )
        try self.files.write(segmentIndex.bytes, to: segment.number, at: segment.bytes)
        try self.files.write(
            seal.encoded(for: segment.number),
            to: segment.number,
            at: SegmentIndexLocator.offset
        )
        for (log, first, at) in locations {
            self.index.logs[log].runs.replaceOffsetsWithIndexRef(
                segment: segment.number,
                first: first,
                offsetsAt: at
            )
        }
        self.index.segments.markNewestSegmentSealed(
            indexBytes: segmentIndex.byteCount,
            lastTurn: segment.lastTurn,
            entries: segment.entries
        )
        self.isOpen = false
    }

    // MARK: Truncation

    /// Truncates a group's log through `base` once the item store has flushed the current turn.
    ///
    /// Until then, crash recovery needs those entries.
    public func scheduleTruncation(_ group: PartitionID, through base: LogPosition) {
        guard let position = self.index.logs.slot(of: group) else { return }
        if self.bug == .segmentDroppedUnflushed { return self.truncate(group, through: base) }
        // The pending turn may apply entries up to `base`, so wait for it too.
        let turn = self.pending.isEmpty ? self.turn : self.turn + 1
        if self.index.logs[position].pendingTruncation == nil {
            self.index.logs[position].pendingTruncation = (base, turn)
        } else {
            self.index.logs[position].nextTruncation = (base, turn)
        }
        if turn <= self.flushedTurn { self.truncateIfFlushed(slot: position) }
    }

    /// Whether a flush of the item store could make segments obsolete.
    var awaitsItemFlush: Bool {
        self.index.segments.all.count > 1
            && self.index.logs.all.contains { $0.pendingTruncation != nil }
    }

    /// Prevents truncation of a group's log until the matching ``unpinLog(_:)``.
    public func pinLog(_ group: PartitionID) { self.adjustPinCount(group, by: 1) }
    public func unpinLog(_ group: PartitionID) { self.adjustPinCount(group, by: -1) }

    private func adjustPinCount(_ group: PartitionID, by count: Int) {
        guard let position = self.index.logs.slot(of: group) else { return }
        self.index.logs[position].pinCount = max(0, self.index.logs[position].pinCount + count)
        // An idle node has no further flush that would run a postponed truncation.
        self.truncateIfFlushed(slot: position)
    }

    /// Ties each log's latest truncation to the flush through `turn` that has just begun.
    ///
    /// Later requests would otherwise replace it, and its entries would wait for a second flush.
    func itemStoreDidBeginFlush(through turn: UInt64) {
        for slot in self.index.logs.all.indices {
            guard let next = self.index.logs[slot].nextTruncation, next.turn <= turn else {
                continue
            }
            self.index.logs[slot].pendingTruncation = next
            self.index.logs[slot].nextTruncation = nil
        }
    }

    /// Records that the item store has flushed `turn`, and runs the truncations that waited for it.
    func itemStoreDidFlush(through turn: UInt64) {
        guard turn > self.flushedTurn else { return }
        self.flushedTurn = turn
        self.index.segments.mayHaveObsolete = true
        for position in self.index.logs.all.indices { self.truncateIfFlushed(slot: position) }
    }

    /// Deletes obsolete segments and picks one to compact if needed.
    ///
    /// With `compactsSparse`, a sparse segment is compacted even if total garbage is within limits.
    func collectGarbage(compactsSparse: Bool) {
        guard self.index.segments.mayHaveObsolete else { return }
        self.removeObsoleteSegments()
        self.pickSegmentToCompact(compactsSparse: compactsSparse)
    }

    private func truncateIfFlushed(slot position: Int) {
        guard let waiting = self.index.logs[position].pendingTruncation,
            waiting.turn <= self.flushedTurn,
            self.index.logs[position].pinCount == 0
        else { return }
        var base = waiting.base
        self.index.logs[position].pendingTruncation = self.index.logs[position].nextTruncation
        self.index.logs[position].nextTruncation = nil
        if let next = self.index.logs[position].pendingTruncation, next.turn <= self.flushedTurn {
            base = next.base
            self.index.logs[position].pendingTruncation = nil
        }
        self.truncate(self.index.logs[position].id, through: base)
    }

    private func truncate(_ group: PartitionID, through base: LogPosition) {
        self.pending.appendRecord(.base, group, index: base.index.value, term: base.term.value)
    }

    private func removeObsoleteSegments() {
        for number in self.index.segments.removeObsoleteSegments(flushed: self.flushedTurn) {
            self.files.remove(number)
            if self.compactingSegment == number { self.compactingSegment = nil }
        }
    }

    // MARK: Compaction

    /// Returns the flushed segment that is most worth compacting, if any is.
    private func findSegmentToCompact(compactsSparse: Bool) -> JournalSegment? {
        let settings = self.settings
        let full = self.index.segments.all.dropLast().filter {
            $0.liveEntries > 0 && !$0.isUnreadable && $0.lastTurn <= self.flushedTurn
        }
        // A slow log or a restart leaves whole files with a few entries, which are cheap to move.
        let nearlyEmpty = full.filter { $0.liveBytes < settings.segmentBytes / 32 }
        if nearlyEmpty.count * settings.segmentBytes > settings.garbageBytesMin {
            return nearlyEmpty.first
        }
        let emptiest = full.min { one, other in
            one.liveBytes * other.bytes < other.liveBytes * one.bytes
        }
        if compactsSparse, emptiest?.isSparse == true { return emptiest }
        // Garbage in other segments does not count, because moving entries cannot free it.
        let garbage = full.reduce(0) { $0 + $1.bytes - $1.liveBytes }
        let allowed = self.liveBytes * settings.garbagePercentMax / 100
        return garbage > max(allowed, settings.garbageBytesMin) ? emptiest : nil
    }

    private func pickSegmentToCompact(compactsSparse: Bool) {
        guard self.compactingSegment == nil,
            let number = self.findSegmentToCompact(compactsSparse: compactsSparse)?.number
        else { return }
        self.compactingSegment = number
        self.compactionCursors = self.index.logs.all.compactMap { log in
            log.runs.firstRun(inSegment: number, from: 0).map { (log.id, $0.first) }
        }
    }

    /// Copies a bounded batch of live entries from the segment being compacted to the pending
    /// block.
    ///
    /// The batch grows with the `newBytes` of the last turn, so that writers cannot outrun it.
    func compactNextEntryBatch(newBytes: Int) {
        guard let segment = self.compactingSegment else { return }
        let bytesMax = max(self.settings.movedBytesMax, newBytes)
        var bytes = 0
        while let next = self.compactionCursors.last, bytes < bytesMax {
            // Skip entries that were truncated since compaction began.
            let run = self.index.logs.slot(of: next.group).flatMap {
                self.index.logs[$0].runs.firstRun(inSegment: segment, from: next.index)
            }
            guard let run else {
                self.compactionCursors.removeLast()
                continue
            }
            let limit = bytesMax - bytes
            let first = max(run.first, next.index)
            guard let entries = try? self.readEntries(of: run, from: first, bytesMax: limit),
                let last = entries.last
            else {
                // Keep the unreadable segment. A reader that needs it will report the error.
                self.index.segments.markUnreadable(segment)
                return self.compactionCursors.removeAll()
            }
            self.pending.appendEntries(.moved, entries, of: next.group)
            bytes += entries.reduce(0) { $0 + $1.size }
            self.compactionCursors[self.compactionCursors.count - 1].index = last.index.value + 1
        }
        if self.bug == .movedEntriesLost { self.files.remove(segment) }
        if self.compactionCursors.isEmpty, bytes == 0 { self.compactingSegment = nil }
    }

}
