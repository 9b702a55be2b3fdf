import PartitionStore
import Primitives
import Raft

/// Rebuilds the journal's index after a restart, crash or power failure.
///
/// A torn block at the very end was never acknowledged and is dropped. Any other missing or corrupt
/// data is an error, because a node must not silently lose votes or entries that it acknowledged.
///
/// For a segment whose turns the item store has all flushed, only the segment index is read.
struct JournalRecovery {
    private struct DiscoveredSegment {
        var number: UInt64
        var firstTurn: UInt64
        var seal: SegmentIndexLocator?
        /// The last turn, from the seal or, if a power failure lost that, from the next segment's
        /// header.
        var lastTurn: UInt64?
    }

    private let files: any SegmentFiles
    private let items: any ItemStore
    /// The last turn that the item store has fully flushed.
    let flushedTurn: UInt64
    private(set) var index = JournalIndex()
    private(set) var turn: UInt64 = 0

    init(_ files: any SegmentFiles, _ items: any ItemStore) throws(StoreError) {
        self.files = files
        self.items = items
        self.flushedTurn = try items.lastFlushedCommit()
    }

    mutating func recover(owner: UInt64) throws(StoreError) {
        let found = try self.discoverSegments(owner: owner)
        let isNeeded = found.firstIndex { $0.lastTurn.map { $0 > self.flushedTurn } ?? true }
        let firstRead = min(isNeeded ?? .max, found.count - 1)
        for (position, segment) in found.enumerated() {
            if position > 0, found[position - 1].number + 1 == segment.number,
                segment.firstTurn != self.turn + 1
            {
                throw Self.corruptionError(
                    segment: found[position - 1].number,
                    "its end is missing"
                )
            }
            self.turn = segment.firstTurn - 1
            if position < firstRead, try self.loadSegmentIndex(segment) { continue }
            try self.replaySegment(
                segment,
                listsAllGroups: position >= firstRead,
                isNewest: position == found.count - 1
            )
        }
        try self.checkNoEntriesMissing()
    }

    /// Replays the readable blocks up to the first missing turn that the item store lacks too.
    ///
    /// Logs may have gaps afterwards, and may end before the state of the items.
    mutating func salvage(owner: UInt64) throws(StoreError) {
        for number in try self.files.list().sorted() {
            do throws(StoreError) {
                let bytes = try self.files.read(number, at: 0, count: SegmentHeader.blocksStart)
                if SegmentHeader.hasUnknownFormat(bytes) {
                    throw .newerFormat("segment \(number) of the log")
                }
                guard let head = SegmentHeader(bytes), head.number == number, head.owner == owner
                else { continue }
                guard head.firstTurn <= max(self.turn, self.flushedTurn) + 1 else { return }
                self.turn = head.firstTurn - 1
                let segment = DiscoveredSegment(number: number, firstTurn: head.firstTurn)
                try self.replaySegment(segment, listsAllGroups: true, isNewest: false)
            } catch {
                guard case .corrupt = error else { throw error }
            }
        }
    }

    private func checkNoEntriesMissing() throws(StoreError) {
        guard self.flushedTurn <= self.turn else {
            throw .corrupt(
                "the log ends at commit \(self.turn), but the items are at commit "
                    + "\(self.flushedTurn): a power failure lost unsynced writes, or segments are "
                    + "missing; \(rebuildAdvice)"
            )
        }
        for log in self.index.logs.all where !log.isComplete {
            throw .corrupt("the log of group \(log.id.number) lacks entries; \(rebuildAdvice)")
        }
    }

    private static func corruptionError(segment: UInt64, _ what: String) -> StoreError {
        .corrupt("segment \(segment) of the log is damaged: \(what); \(rebuildAdvice)")
    }

    // MARK: Discovering segments

    private func discoverSegments(owner: UInt64) throws(StoreError) -> [DiscoveredSegment] {
        let numbers = try self.files.list().sorted()
        var found: [DiscoveredSegment] = []
        for number in numbers {
            let bytes = try self.files.read(number, at: 0, count: SegmentHeader.blocksStart)
            // Check the format first, or blocks in an unknown format would look like a torn tail.
            if SegmentHeader.hasUnknownFormat(bytes) {
                throw .newerFormat("segment \(number) of the log")
            }
            if number == numbers.last, try !self.segmentHasBlocks(number) {
                // The process crashed while creating the segment.
                self.files.remove(number)
                continue
            }
            guard let head = SegmentHeader(bytes), head.number == number else {
                throw Self.corruptionError(segment: number, "its header is invalid")
            }
            guard head.owner == owner else {
                throw .corrupt("segment \(number) of the log is another node's; \(rebuildAdvice)")
            }
            if let last = found.last, last.seal == nil, last.number + 1 == number {
                found[found.count - 1].lastTurn = head.firstTurn - 1
            }
            let seal = SegmentIndexLocator(bytes, of: number)
            found.append(
                DiscoveredSegment(
                    number: number,
                    firstTurn: head.firstTurn,
                    seal: seal,
                    lastTurn: seal?.lastTurn
                )
            )
        }
        return found
    }

    /// Whether a segment holds any turn.
    private func segmentHasBlocks(_ number: UInt64) throws(StoreError) -> Bool {
        let bytes = try self.files.read(number, at: 0, count: .max)
        let first = bytes.withUnsafeBytes { JournalBlock($0, at: SegmentHeader.blocksStart) }
        return first?.segment == number
            || Self.hasLaterValidBlock(bytes, afterOffset: 0, of: number, afterTurn: 0)
    }

    // MARK: One segment

    /// Replays a block's direct writes to the item store.
    private func replayStoreWrites(_ bytes: [UInt8], in records: Range<Int>) {
        bytes.withUnsafeBytes { raw in
            var offset = records.lowerBound
            while offset < records.upperBound, let record = JournalRecord(raw, at: offset) {
                self.items.replayJournalRecord(record, from: raw)
                offset = record.payload.upperBound
            }
        }
    }

    /// Loads entry locations from a sealed segment's index.
    ///
    /// - Returns: false if the index is missing or corrupt, so that the segment must be replayed.
    private mutating func loadSegmentIndex(_ segment: DiscoveredSegment) throws(StoreError) -> Bool
    {
        guard let seal = segment.seal else { return false }
        let start = seal.indexRange.lowerBound
        let bytes = try self.files.read(segment.number, at: start, count: seal.indexRange.count)
        guard bytes.count == seal.indexRange.count,
            XXHash64.hash(bytes) == seal.indexChecksum,
            bytes.withUnsafeBytes({
                JournalRecord.areWellFormed($0, in: 0..<$0.count, asSegmentIndex: true)
            })
        else { return false }
        self.turn = seal.lastTurn
        self.index.segments.appendSegment(
            JournalSegment(segment.number, firstTurn: segment.firstTurn, bytes: start)
        )
        bytes.withUnsafeBytes {
            self.index.applyRecords($0, 0..<$0.count, in: segment.number, at: start)
        }
        self.index.segments.markNewestSegmentSealed(
            indexBytes: bytes.count,
            lastTurn: seal.lastTurn,
            entries: Int(seal.entries)
        )
        return true
    }

    /// Replays all blocks of a segment.
    ///
    /// With `listsAllGroups`, it removes the groups that the first block does not list.
    private mutating func replaySegment(
        _ segment: DiscoveredSegment,
        listsAllGroups: Bool,
        isNewest: Bool
    ) throws(StoreError) {
        let bytes = try self.files.read(segment.number, at: 0, count: .max)
        var end = SegmentHeader.blocksStart
        self.index.segments.appendSegment(
            JournalSegment(segment.number, firstTurn: segment.firstTurn, bytes: end)
        )
        while let block = self.nextBlock(bytes, at: end, of: segment.number) {
            guard
                bytes.withUnsafeBytes({
                    JournalRecord.areWellFormed($0, in: block.records, asSegmentIndex: false)
                })
            else {
                throw Self.corruptionError(
                    segment: segment.number,
                    "invalid record at offset \(end)"
                )
            }
            let length = block.records.upperBound - end
            bytes.withUnsafeBytes { raw in
                if end == SegmentHeader.blocksStart, listsAllGroups {
                    self.removeDeletedRaftGroups(raw, block.records)
                }
                self.index.applyRecords(raw, block.records, in: segment.number, at: 0)
            }
            self.turn = block.turn
            self.index.segments.recordBytesWritten(length, turn: block.turn)
            if block.turn > self.flushedTurn { self.replayStoreWrites(bytes, in: block.records) }
            end = block.records.upperBound
        }
        try self.validateSegmentTail(bytes, end: end, segment: segment, isNewest: isNewest)
        // The process may have crashed before syncing. Sync now, before relying on this data.
        try self.files.sync(segment.number)
    }

    private func nextBlock(_ bytes: [UInt8], at offset: Int, of segment: UInt64) -> JournalBlock? {
        let block = bytes.withUnsafeBytes { JournalBlock($0, at: offset) }
        guard let block else { return nil }
        return block.segment == segment && block.turn == self.turn + 1 ? block : nil
    }

    /// Removes the groups missing from a segment's first block, which were deleted before it.
    private mutating func removeDeletedRaftGroups(
        _ bytes: UnsafeRawBufferPointer,
        _ records: Range<Int>
    ) {
        var named: Set<PartitionID> = []
        var offset = records.lowerBound
        while offset < records.upperBound, let record = JournalRecord(bytes, at: offset) {
            named.insert(record.group)
            offset = record.payload.upperBound
        }
        for group in self.index.logs.all.map(\.id) where !named.contains(group) {
            self.index.removeGroup(group)
        }
    }

    /// Accepts a torn tail, but throws for corruption that acknowledged turns follow.
    private func validateSegmentTail(
        _ bytes: [UInt8],
        end: Int,
        segment: DiscoveredSegment,
        isNewest: Bool
    ) throws(StoreError) {
        if let seal = segment.seal {
            guard self.turn == seal.lastTurn else {
                throw Self.corruptionError(
                    segment: segment.number,
                    "corrupt block at offset \(end)"
                )
            }
        } else if isNewest,
            Self.hasLaterValidBlock(
                bytes,
                afterOffset: end,
                of: segment.number,
                afterTurn: self.turn
            )
        {
            throw Self.corruptionError(
                segment: segment.number,
                "corrupt block at offset \(end), followed by valid blocks"
            )
        }
    }

    /// Whether a valid block of a later turn starts anywhere after an offset.
    private static func hasLaterValidBlock(
        _ bytes: [UInt8],
        afterOffset start: Int,
        of segment: UInt64,
        afterTurn turn: UInt64
    ) -> Bool {
        bytes.withUnsafeBytes { raw in
            var offset = start + 1
            while offset + JournalBlock.headerBytes <= raw.count {
                if raw.loadUInt64(at: offset + 8) == segment,
                    let block = JournalBlock(raw, at: offset),
                    block.turn > turn
                {
                    return true
                }
                offset += 1
            }
            return false
        }
    }
}

extension ItemStore {
    fileprivate func replayJournalRecord(
        _ record: JournalRecord,
        from bytes: UnsafeRawBufferPointer
    ) {
        guard record.kind == .put || record.kind == .deleteRange else { return }
        var reader = ByteReader(record.payloadBytes(in: bytes))
        guard let space = StoreKeyspace(rawValue: record.detail),
            let key = try? reader.readSizedBytes(),
            let value = try? reader.readRawBytes(reader.remaining)
        else { preconditionFailure("a validated journal record is malformed") }
        if record.kind == .put {
            self.put(space, key, value)
        } else {
            self.deleteRange(space, from: key, to: value)
        }
    }
}
