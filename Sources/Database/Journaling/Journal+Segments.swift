import PartitionStore
public import Primitives
public import Raft

/// Beginning, filing, emptying and giving up segments.
extension Journal {
    func hasRoom(for bytes: Int) -> Bool {
        guard self.isOpen, let newest = self.index.segments.newest else { return false }
        return newest.bytes + bytes <= self.capacity
    }

    /// Begins a segment with the facts of all groups, so that those before are needed for their
    /// entries alone.
    ///
    /// With `sync` it is on disk before anything follows: of what is not, a power cut may leave the
    /// later part alone.
    func openSegment(for bytes: Int, sync: Bool) throws(StoreError) {
        try self.fileNewest()
        let number = (self.index.segments.newest?.number ?? 0) + 1
        var facts = RecordBuffer(behind: Block.headBytes)
        for log in self.index.logs.all where self.bug != .factsLeftBehind {
            facts.add(.facts, log.id, log.facts.encoded)
        }
        let head = SegmentHead(number: number, owner: self.owner, firstTurn: self.turn + 1)
        let start = SegmentHead.blocksStart
        let needed = start + facts.bytes.count + bytes
        // Else the facts of very many groups would fill a segment, and every turn begin another.
        self.capacity = max(self.settings.segmentBytes, 4 * facts.bytes.count)
        try self.files.create(number, bytes: max(self.capacity, needed))
        // In one piece, so that the beginning of what follows vouches for the head.
        Block.seal(&facts, segment: number, turn: self.turn + 1)
        try self.files.write(head.encoded + facts.bytes, to: number, at: 0)
        if sync { try self.files.sync(number) }
        let segment = Segment(number, firstTurn: self.turn + 1, bytes: start)
        self.index.segments.open(segment)
        self.isOpen = true
        self.wrote(&facts, to: segment)
    }

    /// Writes the contents behind the last block of the newest segment, and says where they are.
    private func fileNewest() throws(StoreError) {
        guard let segment = self.index.segments.newest, !segment.isFull else { return }
        var contents = RecordBuffer()
        var places: [(log: Int, first: UInt64, at: Int)] = []
        for (place, log) in self.index.logs.all.enumerated() {
            for run in log.runs.runs where run.segment == segment.number && !run.places.isEmpty {
                var writer = ByteWriter(reserving: 4 * run.count)
                for place in run.places { writer.u32(place) }
                let at = segment.bytes + contents.byteCount + Record.headBytes
                places.append((place, run.first, at))
                contents.add(.places, log.id, index: run.first, term: run.term, writer.bytes)
            }
        }
        let seal = SegmentSeal(
            contents: segment.bytes..<segment.bytes + contents.byteCount,
            lastTurn: segment.lastTurn,
            entries: UInt64(segment.entries),
            contentsChecksum: XXHash64.hash(contents.bytes)
        )
        try self.files.write(contents.bytes, to: segment.number, at: segment.bytes)
        try self.files.write(
            seal.encoded(for: segment.number),
            to: segment.number,
            at: SegmentSeal.offset
        )
        for (log, first, at) in places {
            self.index.logs[log].runs.filed(segment.number, first, at: at)
        }
        self.index.segments.filed(
            contents.byteCount,
            lastTurn: segment.lastTurn,
            entries: segment.entries
        )
        self.isOpen = false
    }

    // MARK: What may go

    /// The log before an entry is needed no more, once the items have on disk what they have now.
    ///
    /// Until then it is what a crash is recovered from.
    public func compact(_ group: PartitionID, through base: LogPosition) {
        guard let place = self.index.logs.place(of: group) else { return }
        if self.bug == .segmentDroppedUnflushed { return self.cutShort(group, base) }
        // What this turn changes may be part of it.
        let turn = self.pending.isEmpty ? self.turn : self.turn + 1
        if self.index.logs[place].waiting == nil {
            self.index.logs[place].waiting = (base, turn)
        } else {
            self.index.logs[place].waitingNext = (base, turn)
        }
        if turn <= self.flushed { self.cutShort(place) }
    }

    /// Whether segments may go as soon as the items are on disk.
    var waitsForItems: Bool {
        self.index.segments.all.count > 1 && self.index.logs.all.contains { $0.waiting != nil }
    }

    /// Someone reads a group's log from its beginning: it is not cut short until released.
    public func hold(_ group: PartitionID) { self.changeHolds(group, by: 1) }
    public func release(_ group: PartitionID) { self.changeHolds(group, by: -1) }

    private func changeHolds(_ group: PartitionID, by count: Int) {
        guard let place = self.index.logs.place(of: group) else { return }
        self.index.logs[place].holds = max(0, self.index.logs[place].holds + count)
    }

    /// The items have on disk all that was committed up to a turn.
    func itemsFlushed(through turn: UInt64) {
        guard turn > self.flushed else { return }
        self.flushed = turn
        self.index.segments.mayHaveDead = true
        for place in self.index.logs.all.indices { self.cutShort(place) }
    }

    /// Gives up what the last turns left without use.
    ///
    /// With `compactsSparse`, a sparse segment is emptied even if total garbage is within limits.
    func tidyUp(compactsSparse: Bool) {
        guard self.index.segments.mayHaveDead else { return }
        self.removeDead()
        self.considerEmptying(compactsSparse: compactsSparse)
    }

    private func cutShort(_ place: Int) {
        guard let waiting = self.index.logs[place].waiting, waiting.turn <= self.flushed,
            self.index.logs[place].holds == 0
        else { return }
        var base = waiting.base
        self.index.logs[place].waiting = self.index.logs[place].waitingNext
        self.index.logs[place].waitingNext = nil
        if let next = self.index.logs[place].waiting, next.turn <= self.flushed {
            base = next.base
            self.index.logs[place].waiting = nil
        }
        self.cutShort(self.index.logs[place].id, base)
    }

    private func cutShort(_ group: PartitionID, _ base: LogPosition) {
        self.pending.add(.base, group, index: base.index.value, term: base.term.value)
    }

    private func removeDead() {
        for number in self.index.segments.takeDead(flushed: self.flushed) {
            self.files.remove(number)
            if self.emptied == number { self.emptied = nil }
        }
    }

    // MARK: Moving

    /// Chooses the segment with the least that lives, if there is too much garbage.
    private func considerEmptying(compactsSparse: Bool) {
        guard self.emptied == nil else { return }
        let segments = self.index.segments
        let living = segments.livingBytes
        let allowed = max(
            living * self.settings.garbagePercentMax / 100,
            self.settings.garbageBytesMin
        )
        let isOverLimit = segments.bytes - living > allowed
        guard isOverLimit || compactsSparse else { return }
        let full = segments.all.dropLast().filter {
            $0.living > 0 && !$0.isKept && $0.lastTurn <= self.flushed
        }
        let emptiest = full.min { one, other in
            one.livingBytes * other.bytes < other.livingBytes * one.bytes
        }
        guard let emptiest, isOverLimit || emptiest.isSparse else { return }
        let number = emptiest.number
        self.emptied = number
        self.unmoved = self.index.logs.all.compactMap { log in
            log.runs.run(in: number, from: 0).map { (log.id, $0.first) }
        }
    }

    /// Adds to the pending block some entries of the segment that is being emptied.
    func moveSome() {
        guard let segment = self.emptied else { return }
        var bytes = 0
        while let next = self.unmoved.last, bytes < self.settings.movedBytesMax {
            // What its log gave up meanwhile is passed over.
            let run = self.index.logs.place(of: next.group).flatMap {
                self.index.logs[$0].runs.run(in: segment, from: next.index)
            }
            guard let run else {
                self.unmoved.removeLast()
                continue
            }
            let limit = self.settings.movedBytesMax - bytes
            let first = max(run.first, next.index)
            guard let entries = try? self.read(run, first, bytesMax: limit),
                let last = entries.last
            else {
                // Damaged: it stays where it is, for whoever needs it to find out.
                self.index.segments.keep(segment)
                return self.unmoved.removeAll()
            }
            self.pending.add(.moved, entries, of: next.group)
            bytes += entries.reduce(0) { $0 + $1.size }
            self.unmoved[self.unmoved.count - 1].index = last.index.value + 1
        }
        if self.bug == .movedEntriesLost { self.files.remove(segment) }
        if self.unmoved.isEmpty, bytes == 0 { self.emptied = nil }
    }

}
