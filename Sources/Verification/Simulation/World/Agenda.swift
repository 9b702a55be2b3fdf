import Primitives

/// What is going to happen, the earliest first; equal times in the order of planning.
///
/// Entries are plain words and name things by number: there are millions of them. The sequence
/// number makes the order total, and so the same in every run.
struct Agenda {
    /// What an entry stands for, and what its number is of.
    enum Kind: UInt8 {
        /// A machine.
        case tick, turn, synced, retryCommit, flushDisk
        /// A path: its first frame is due, bytes reach its receiver's socket, its sender dials.
        case frame, chunk, dial
        /// A call of a function.
        case functionEnds
        /// An append to the vault.
        case appended
        /// What was given to ``World/at(_:_:)``.
        case errand
        /// Nothing: the gateway checks its nodes.
        case health
        // The world's observer has numbered the rest.
        case request, arrival, deadline, retry, faultBegins, faultEnds, script
    }

    struct Entry: Comparable {
        var at: UInt64
        /// Sequence × 256 + kind.
        var order: UInt64
        var number: UInt32
        /// The ``Machine/life`` for which it was planned, where it is of a process.
        var life: UInt32

        var kind: Kind { Kind(rawValue: UInt8(truncatingIfNeeded: self.order))! }

        @inline(__always)
        static func < (one: Self, other: Self) -> Bool {
            one.at != other.at ? one.at < other.at : one.order < other.order
        }
    }

    private var heap = Heap<Entry>()
    private var sequence: UInt64 = 0

    mutating func plan(_ kind: Kind, _ number: Int, _ life: UInt32 = 0, at instant: Instant) {
        self.sequence += 1
        self.heap.insert(
            Entry(
                at: instant.nanoseconds,
                order: self.sequence << 8 | UInt64(kind.rawValue),
                number: UInt32(number),
                life: life
            )
        )
    }

    /// Takes out the first entry if it is due by `limit`.
    mutating func pop(by limit: UInt64) -> Entry? {
        guard let at = self.heap.first?.at, at <= limit else { return nil }
        return self.heap.removeFirst()
    }
}
