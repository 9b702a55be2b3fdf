import Primitives

/// The tallies of a metric at one resolution: the latest so many that have data.
///
/// Only the newest slots change often, so the older ones are packed in blocks.
struct Track: Sendable {
    struct Slot: Sendable {
        var second: Int
        var tally: Tally
    }

    /// Slots in a new block; late samples can make it grow to twice as many before it splits.
    private static let blockSlots = 16
    /// Slots that stay unpacked when a block is made.
    private static let openSlots = 4
    /// About so many of the oldest slots are dropped at once.
    private static let droppedSlots = 64

    private let width: Int
    private let kept: Int
    /// Old slots are dropped up to a multiple of this: where the next coarser track can go on.
    private let seam: Int
    /// The older slots, ascending.
    private var blocks: [PackedSlots] = []
    /// The slots after the last block, ascending.
    private var newest: [Slot] = []
    private var packedCount = 0
    private var packedBytes = 0
    /// Nothing has been dropped from this second on.
    private(set) var wholeFrom = 0

    init(width: Int, kept: Int, seam: Int) {
        self.width = width
        self.kept = kept
        self.seam = seam
    }

    var bytes: Int {
        self.newest.reduce(self.packedBytes) { $0 + MemoryLayout<Slot>.stride + $1.tally.heapBytes }
    }

    mutating func add(_ tally: Tally, at second: Int) {
        guard second >= self.wholeFrom else { return }
        let second = second.floored(to: self.width)
        let index = self.firstBlock(reaching: second)
        if index < self.blocks.count {
            var slots = self.blocks[index].unpacked()
            slots.add(tally, at: second)
            self.replaceBlocks(index..<index + 1, with: slots[...])
        } else {
            self.newest.add(tally, at: second)
        }
        if self.newest.count >= Self.blockSlots + Self.openSlots {
            let end = self.blocks.count
            self.replaceBlocks(end..<end, with: self.newest.prefix(Self.blockSlots))
            self.newest.removeFirst(Self.blockSlots)
        }
        if self.packedCount + self.newest.count >= self.kept + Self.droppedSlots {
            self.dropOldest()
        }
    }

    /// Returns the slots that begin within a span; without `keepsSpread` they may lack percentiles.
    func slots(from: Int, to: Int, keepsSpread: Bool) -> [Slot] {
        guard from < to else { return [] }
        var slots: [Slot] = []
        for block in self.blocks[self.firstBlock(reaching: from)...] {
            guard block.first < to else { break }
            slots += block.unpacked(keepsSpread: keepsSpread).slice(from: from, to: to)
        }
        slots += self.newest.slice(from: from, to: to)
        return slots
    }

    /// Returns the index of the first block that does not end before a second.
    private func firstBlock(reaching second: Int) -> Int {
        self.blocks.indices.bisect { self.blocks[$0].last >= second }
    }

    private mutating func dropOldest() {
        var oldest: [Slot] = []
        var blockCount = 0
        // A track keeps far more slots than `newest` holds, so there are enough blocks.
        while oldest.count <= Self.droppedSlots {
            oldest += self.blocks[blockCount].unpacked()
            blockCount += 1
        }
        self.wholeFrom = oldest[Self.droppedSlots].second.floored(to: self.seam)
        self.replaceBlocks(0..<blockCount, with: oldest.slice(from: self.wholeFrom, to: .max))
    }

    private mutating func replaceBlocks(_ range: Range<Int>, with slots: ArraySlice<Slot>) {
        var packed: [PackedSlots] = []
        var rest = slots
        while !rest.isEmpty {
            let count = rest.count < 2 * Self.blockSlots ? rest.count : Self.blockSlots
            packed.append(PackedSlots(rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        self.packedCount += slots.count - self.blocks[range].reduce(0) { $0 + $1.count }
        self.packedBytes -= self.blocks[range].reduce(0) { $0 + $1.bytes }
        self.packedBytes += packed.reduce(0) { $0 + $1.bytes }
        self.blocks.replaceSubrange(range, with: packed)
    }
}

extension [Track.Slot] {
    /// Merges a tally into the slot of a second, keeping the slots in ascending order.
    fileprivate mutating func add(_ tally: Tally, at second: Int) {
        let index = self.index(of: second)
        if index < self.count, self[index].second == second {
            self[index].tally.merge(tally)
        } else {
            self.insert(Track.Slot(second: second, tally: tally), at: index)
        }
    }

    fileprivate func slice(from: Int, to: Int) -> ArraySlice<Track.Slot> {
        self[self.index(of: from)..<self.index(of: to)]
    }

    /// Returns the index of the first slot that does not begin before a second.
    private func index(of second: Int) -> Int { self.indices.bisect { self[$0].second >= second } }
}

extension Int {
    /// The greatest multiple of `step` that is not greater.
    func floored(to step: Int) -> Int { self - (self % step + step) % step }
}
