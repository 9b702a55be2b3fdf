/// The position of an entry in a log; the first entry has index 1, and zero precedes all entries.
public struct LogIndex: Hashable, Comparable, Sendable {
    public var value: UInt64

    public init(_ value: UInt64) { self.value = value }

    public static let zero = LogIndex(0)

    public var next: LogIndex { LogIndex(self.value + 1) }
    /// The index before this one; traps at zero.
    public var previous: LogIndex { LogIndex(self.value - 1) }
    public func advanced(by count: Int) -> LogIndex { LogIndex(self.value + UInt64(count)) }

    /// How many entries lie in `(earlier, self]`; zero when `earlier` is not earlier.
    public func distance(from earlier: LogIndex) -> Int {
        self > earlier ? Int(self.value - earlier.value) : 0
    }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.value < rhs.value }
}

/// A period with at most one leader (Raft §5.1); zero means that no election was ever held.
public struct Term: Hashable, Comparable, Sendable {
    public var value: UInt64

    public init(_ value: UInt64) { self.value = value }

    public static let zero = Term(0)

    public var next: Term { Term(self.value + 1) }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.value < rhs.value }
}

/// An entry's index and term, which together name it: two logs that hold the same position hold
/// the same entries up to it (Raft §5.3, Log Matching).
public struct LogPosition: Hashable, Sendable {
    public var index: LogIndex
    public var term: Term

    public init(index: LogIndex, term: Term) {
        self.index = index
        self.term = term
    }

    public static let zero = LogPosition(index: .zero, term: .zero)

    /// Raft §5.4.1: a higher last term wins; between equal terms the longer log does.
    func isAtLeastAsUpToDate(as other: LogPosition) -> Bool {
        (self.term, self.index) >= (other.term, other.index)
    }
}
