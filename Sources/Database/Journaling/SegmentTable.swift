import Primitives

/// A segment as the journal knows it.
struct Segment: Equatable {
    let number: UInt64
    /// What lies in it, or how far it is written.
    var bytes: Int
    var firstTurn: UInt64
    /// The last turn that wrote to it.
    var lastTurn: UInt64
    /// Entries that were written to it, and those among them that their logs still have there.
    var entries = 0
    var living = 0
    /// The sum of ``Run/weight`` over the written entries, and over the live ones.
    var weight = 0
    var livingWeight = 0
    /// Its contents are filed; nothing is written to it any more.
    var isFull = false
    /// Something in it cannot be read, so that it cannot be emptied.
    var isKept = false

    init(_ number: UInt64, firstTurn: UInt64, bytes: Int) {
        self.number = number
        self.firstTurn = firstTurn
        self.lastTurn = firstTurn - 1
        self.bytes = bytes
    }

    /// Whether more than a third of the segment is obsolete.
    var isSparse: Bool { 3 * self.livingWeight < 2 * self.weight }

    /// About the bytes that must be kept.
    var livingBytes: Int {
        guard self.weight > 0 else { return 0 }
        return Int(Double(self.bytes) * Double(self.livingWeight) / Double(self.weight))
    }
}

/// The segments that there are, oldest first; the last one is written to.
struct SegmentTable {
    private(set) var all: [Segment] = []
    /// Since dead segments were taken out, others may have died.
    var mayHaveDead = false

    var newest: Segment? { self.all.last }
    var bytes: Int { self.all.reduce(0) { $0 + $1.bytes } }
    var livingBytes: Int { self.all.reduce(0) { $0 + $1.livingBytes } }

    /// What lies in segments that were written to behind a turn.
    func bytes(behind turn: UInt64) -> Int {
        self.all.reduce(0) { $0 + ($1.lastTurn > turn ? $1.bytes : 0) }
    }

    mutating func open(_ segment: Segment) {
        precondition(self.all.last.map { $0.number < segment.number } ?? true)
        self.all.append(segment)
    }

    mutating func wrote(_ bytes: Int, turn: UInt64) {
        self.all[self.all.count - 1].bytes += bytes
        self.all[self.all.count - 1].lastTurn = turn
    }

    /// The newest segment is full, and has its contents behind it.
    mutating func filed(_ bytes: Int, lastTurn: UInt64, entries: Int) {
        let place = self.all.count - 1
        self.all[place].bytes += bytes
        self.all[place].lastTurn = lastTurn
        self.all[place].entries = max(entries, self.all[place].living)
        // The index of a recovered segment omits the entries that were already obsolete.
        self.all[place].weight = max(self.all[place].weight, entries)
        self.all[place].isFull = true
    }

    /// Entries were written to a segment.
    mutating func add(_ count: Int, weight: Int, to number: UInt64) {
        guard let place = self.place(number) else { return }
        self.all[place].entries += count
        self.all[place].living += count
        self.all[place].weight += weight
        self.all[place].livingWeight += weight
    }

    /// Marks the entries of a run as obsolete, except for the `kept` parts of it.
    mutating func remove(_ run: Run, keeping kept: Run...) {
        let count = kept.reduce(run.count) { $0 - $1.count }
        guard count > 0, let place = self.place(run.segment) else { return }
        self.all[place].living -= count
        self.all[place].livingWeight -= kept.reduce(run.weight) { $0 - $1.weight }
        self.mayHaveDead = true
        precondition(self.all[place].living >= 0, "an entry was dropped twice")
    }

    mutating func keep(_ number: UInt64) {
        guard let place = self.place(number) else { return }
        self.all[place].isKept = true
    }

    /// Takes out the full segments of which nothing is needed: no entry, and no turn that the items
    /// do not have on disk.
    mutating func takeDead(flushed turn: UInt64) -> [UInt64] {
        self.mayHaveDead = false
        guard let newest = self.newest?.number else { return [] }
        func isDead(_ segment: Segment) -> Bool {
            segment.living == 0 && segment.lastTurn <= turn && segment.number != newest
        }
        let dead = self.all.filter(isDead).map(\.number)
        if !dead.isEmpty { self.all.removeAll(where: isDead) }
        return dead
    }

    /// Most is asked of the newest.
    private func place(_ number: UInt64) -> Int? {
        if let last = self.all.last, last.number == number { return self.all.count - 1 }
        let place = self.all.indices.bisect { self.all[$0].number >= number }
        return place < self.all.count && self.all[place].number == number ? place : nil
    }
}
