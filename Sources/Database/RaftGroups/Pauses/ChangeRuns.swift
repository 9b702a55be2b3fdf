import GlobalReplication
import Primitives

/// A set of a partition's own changes, stored as runs of consecutive ordinals.
struct ChangeRuns {
    struct Run {
        /// The totals before the run's first change, and with its last.
        var before: ChangeTotals
        var after: ChangeTotals
        /// The log entry of the last change.
        var lastEntry: UInt64
    }

    /// Ascending, with a gap between any two.
    private(set) var all: [Run] = []

    var isEmpty: Bool { self.all.isEmpty }

    var totals: ChangeTotals {
        self.all.reduce(into: ChangeTotals()) { sum, run in
            sum.changes += run.after.changes - run.before.changes
            sum.bytes += run.after.bytes - min(run.before.bytes, run.after.bytes)
        }
    }

    /// The position of the first run that ends at or after an ordinal.
    private func position(of ordinal: UInt64) -> Int {
        self.all.indices.bisect { self.all[$0].after.changes >= ordinal }
    }

    func run(containing ordinal: UInt64) -> Run? {
        let position = self.position(of: ordinal)
        return position < self.all.count && self.all[position].before.changes < ordinal
            ? self.all[position] : nil
    }

    /// Adds a run that overlaps no other.
    mutating func insert(_ run: Run) {
        precondition(run.before.changes < run.after.changes, "a run has at least one change")
        var (run, position) = (run, self.position(of: run.after.changes))
        if position < self.all.count, self.all[position].before.changes == run.after.changes {
            let next = self.all.remove(at: position)
            (run.after, run.lastEntry) = (next.after, next.lastEntry)
        }
        if position > 0, self.all[position - 1].after.changes == run.before.changes {
            position -= 1
            run.before = self.all.remove(at: position).before
        }
        self.all.insert(run, at: position)
    }

    /// Removes the changes up to `totals`, and returns whether there were any.
    mutating func remove(through totals: ChangeTotals) -> Bool {
        guard let first = self.all.first, first.before < totals else { return false }
        self.all.removeFirst(self.position(of: totals.changes + 1))
        if !self.all.isEmpty { self.all[0].before = max(self.all[0].before, totals) }
        return true
    }

    func encode(first count: Int, into writer: inout ByteWriter) {
        for run in self.all.prefix(count) {
            run.before.encode(into: &writer)
            run.after.encode(into: &writer)
            writer.varint(run.lastEntry)
        }
    }
}

extension ChangeRuns {
    init(from reader: inout ByteReader) throws(DecodingError) {
        while !reader.isAtEnd {
            let run = Run(
                before: try ChangeTotals(from: &reader),
                after: try ChangeTotals(from: &reader),
                lastEntry: try reader.varint()
            )
            guard run.before < run.after, self.all.last.map({ $0.after < run.before }) != false
            else { throw DecodingError(offset: reader.offset) }
            self.all.append(run)
        }
    }
}
