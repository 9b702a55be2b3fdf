public import Primitives

/// When entries came into a log, for as long as a reader has not read them.
///
/// Writes of other regions do not tell when they came here. With too many marks neighbours are
/// merged, so that an entry is taken for somewhat older than it is, never for younger.
public struct ArrivalMarks {
    private static let countMax = 64

    /// Entries up to `index`, and behind the mark before, came at that time or later.
    private var marks: [(index: UInt64, at: Instant)] = []

    public init() {}

    /// When the oldest entry came that is not read; nil when all are.
    public var oldest: Instant? { self.marks.first?.at }

    /// The log reaches to `last` by now, and is read up to `read`.
    public mutating func note(read: UInt64, last: UInt64, now: Instant) {
        self.marks.removeAll { $0.index <= read }
        guard last > self.marks.last?.index ?? read else { return }
        if self.marks.count == Self.countMax { self.mergeClosest() }
        self.marks.append((last, now))
    }

    /// Makes one of the two neighbours that cover the least time together.
    private mutating func mergeClosest() {
        let spans = zip(self.marks, self.marks.dropFirst(2)).map { $1.at.since($0.at) }
        guard let place = spans.indices.min(by: { spans[$0] < spans[$1] }) else { return }
        self.marks[place + 1].at = self.marks[place].at
        self.marks.remove(at: place)
    }
}
