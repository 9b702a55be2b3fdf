import PartitionStore
import Primitives
import Raft

/// Reads a journal back, from whatever a crash, a power cut or a rotten disk left of it.
///
/// A block at the very end that is not whole was never acknowledged, and is dropped. Anything else
/// that is missing or damaged is an error: what this node has promised its peers must not be
/// forgotten in silence.
///
/// Of segments that say nothing that the items lack only the contents are read.
struct Recovery {
    private struct Found {
        var number: UInt64
        var firstTurn: UInt64
        var seal: SegmentSeal?
        /// The seal may have been lost in a power cut; the next segment knows where this one ends.
        var lastTurn: UInt64?
    }

    private let files: any SegmentFiles
    private let items: any ItemStore
    /// The last turn of which the items have everything on disk.
    let flushed: UInt64
    private(set) var index = JournalIndex()
    private(set) var turn: UInt64 = 0

    init(_ files: any SegmentFiles, _ items: any ItemStore) throws(StoreError) {
        self.files = files
        self.items = items
        self.flushed = try items.flushedTurn()
    }

    mutating func run(owner: UInt64) throws(StoreError) {
        let found = try self.heads(owner)
        let isNeeded = found.firstIndex { $0.lastTurn.map { $0 > self.flushed } ?? true }
        let firstRead = min(isNeeded ?? .max, found.count - 1)
        for (place, segment) in found.enumerated() {
            if place > 0, found[place - 1].number + 1 == segment.number,
                segment.firstTurn != self.turn + 1
            {
                throw Self.damage(found[place - 1].number, "its end is missing")
            }
            self.turn = segment.firstTurn - 1
            if place < firstRead, try self.takeContents(segment) { continue }
            try self.read(
                segment,
                knowsAll: place >= firstRead,
                isNewest: place == found.count - 1
            )
        }
        try self.check()
    }

    private func check() throws(StoreError) {
        guard self.flushed <= self.turn else {
            throw .corrupt(
                "the log ends at commit \(self.turn), but the items are at commit "
                    + "\(self.flushed): a power failure lost unsynced writes, or segments are "
                    + "missing; \(refillAdvice)"
            )
        }
        for log in self.index.logs.all where !log.isWhole {
            throw .corrupt("the log of group \(log.id.number) lacks entries; \(refillAdvice)")
        }
    }

    private static func damage(_ segment: UInt64, _ what: String) -> StoreError {
        .corrupt("segment \(segment) of the log is damaged: \(what); \(refillAdvice)")
    }

    // MARK: Which segments there are

    private func heads(_ owner: UInt64) throws(StoreError) -> [Found] {
        let numbers = try self.files.list().sorted()
        var found: [Found] = []
        for number in numbers {
            let bytes = try self.files.read(number, at: 0, count: SegmentHead.blocksStart)
            // First: blocks that cannot be read would pass for a turn that was cut short.
            if SegmentHead.isOfOtherLayout(bytes) { throw .later("segment \(number) of the log") }
            if number == numbers.last, try !self.hasBlock(number) {
                // The process died while it made the segment.
                self.files.remove(number)
                continue
            }
            guard let head = SegmentHead(bytes), head.number == number else {
                throw Self.damage(number, "its header is invalid")
            }
            guard head.owner == owner else {
                throw .corrupt("segment \(number) of the log is another node's; \(refillAdvice)")
            }
            if let last = found.last, last.seal == nil, last.number + 1 == number {
                found[found.count - 1].lastTurn = head.firstTurn - 1
            }
            let seal = SegmentSeal(bytes, of: number)
            found.append(
                Found(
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
    private func hasBlock(_ number: UInt64) throws(StoreError) -> Bool {
        let bytes = try self.files.read(number, at: 0, count: .max)
        let first = bytes.withUnsafeBytes { Block($0, at: SegmentHead.blocksStart) }
        return first?.segment == number || Self.hasBlock(bytes, behind: 0, of: number, after: 0)
    }

    // MARK: One segment

    /// Repeats the changes of the items that no entry tells of.
    private func redo(_ bytes: [UInt8], _ records: Range<Int>) {
        bytes.withUnsafeBytes { raw in
            var offset = records.lowerBound
            while offset < records.upperBound, let record = Record(raw, at: offset) {
                self.items.redo(record, raw)
                offset = record.payload.upperBound
            }
        }
    }

    /// Learns from the contents where the entries lie.
    ///
    /// - Returns: false when the contents are damaged, so that the segment has to be read.
    private mutating func takeContents(_ segment: Found) throws(StoreError) -> Bool {
        guard let seal = segment.seal else { return false }
        let start = seal.contents.lowerBound
        let bytes = try self.files.read(segment.number, at: start, count: seal.contents.count)
        guard bytes.count == seal.contents.count,
            XXHash64.hash(bytes) == seal.contentsChecksum,
            bytes.withUnsafeBytes({ Record.makeSense($0, 0..<$0.count, asContents: true) })
        else { return false }
        self.turn = seal.lastTurn
        self.index.segments.open(
            Segment(segment.number, firstTurn: segment.firstTurn, bytes: start)
        )
        bytes.withUnsafeBytes {
            self.index.absorb($0, 0..<$0.count, in: segment.number, at: start)
        }
        self.index.segments.filed(bytes.count, lastTurn: seal.lastTurn, entries: Int(seal.entries))
        return true
    }

    /// Reads all blocks of a segment; where that `knowsAll`, groups that its first block does not
    /// name are gone.
    private mutating func read(
        _ segment: Found,
        knowsAll: Bool,
        isNewest: Bool
    ) throws(StoreError) {
        let bytes = try self.files.read(segment.number, at: 0, count: .max)
        var end = SegmentHead.blocksStart
        self.index.segments.open(
            Segment(segment.number, firstTurn: segment.firstTurn, bytes: end)
        )
        while let block = self.nextBlock(bytes, at: end, of: segment.number) {
            guard bytes.withUnsafeBytes({ Record.makeSense($0, block.records, asContents: false) })
            else { throw Self.damage(segment.number, "invalid record at offset \(end)") }
            let length = block.records.upperBound - end
            bytes.withUnsafeBytes { raw in
                if end == SegmentHead.blocksStart, knowsAll { self.keepNamed(raw, block.records) }
                self.index.absorb(raw, block.records, in: segment.number, at: 0)
            }
            self.turn = block.turn
            self.index.segments.wrote(length, turn: block.turn)
            if block.turn > self.flushed { self.redo(bytes, block.records) }
            end = block.records.upperBound
        }
        try self.checkEnd(bytes, end, segment, isNewest: isNewest)
        // The process may have died before its sync: what was read is built upon from here on.
        try self.files.sync(segment.number)
    }

    private func nextBlock(_ bytes: [UInt8], at offset: Int, of segment: UInt64) -> Block? {
        let block = bytes.withUnsafeBytes { Block($0, at: offset) }
        guard let block else { return nil }
        return block.segment == segment && block.turn == self.turn + 1 ? block : nil
    }

    /// Groups that came to their end while the segments before were written.
    private mutating func keepNamed(_ bytes: UnsafeRawBufferPointer, _ records: Range<Int>) {
        var named: Set<PartitionID> = []
        var offset = records.lowerBound
        while offset < records.upperBound, let record = Record(bytes, at: offset) {
            named.insert(record.group)
            offset = record.payload.upperBound
        }
        for group in self.index.logs.all.map(\.id) where !named.contains(group) {
            self.index.forget(group)
        }
    }

    /// Tells a tail that was cut short from damage with acknowledged turns behind it.
    private func checkEnd(
        _ bytes: [UInt8],
        _ end: Int,
        _ segment: Found,
        isNewest: Bool
    ) throws(StoreError) {
        if let seal = segment.seal {
            guard self.turn == seal.lastTurn else {
                throw Self.damage(segment.number, "corrupt block at offset \(end)")
            }
        } else if isNewest,
            Self.hasBlock(bytes, behind: end, of: segment.number, after: self.turn)
        {
            throw Self.damage(
                segment.number,
                "corrupt block at offset \(end), followed by valid blocks"
            )
        }
    }

    /// Whether anywhere behind an offset lies a block of a later turn.
    private static func hasBlock(
        _ bytes: [UInt8],
        behind start: Int,
        of segment: UInt64,
        after turn: UInt64
    ) -> Bool {
        bytes.withUnsafeBytes { raw in
            var offset = start + 1
            while offset + Block.headBytes <= raw.count {
                if raw.u64(at: offset + 8) == segment, let block = Block(raw, at: offset),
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
    fileprivate func redo(_ record: Record, _ bytes: UnsafeRawBufferPointer) {
        guard record.kind == .put || record.kind == .deleteRange else { return }
        var reader = ByteReader(record.bytes(bytes))
        guard let space = Space(rawValue: record.detail), let key = try? reader.block(),
            let value = try? reader.raw(reader.remaining)
        else { preconditionFailure("the journal holds what it never wrote") }
        if record.kind == .put {
            self.put(space, key, value)
        } else {
            self.deleteRange(space, from: key, to: value)
        }
    }
}
