import Primitives

/// What is going to happen, the earliest first; equal times in the order of planning.
///
/// Entries are plain words and name things by number: there are millions of them. The sequence
/// number makes the order total, and so the same in every run.
struct Agenda {
    /// What an entry stands for; `a` and `b` of the entry say of what.
    enum Kind: UInt8 {
        /// Machine `a`, start of its process `b`.
        case tick, turn, synced, retryCommit
        /// The first waiting frame of path `a`.
        case frame
        /// Bytes of path `a` reach the receiver's socket.
        case chunk
        /// Path `a`, start of the dialling process `b`.
        case dial
        /// The receiver of path `a` has heard that connection `b` of it is gone.
        case request
        case arrival
        case deadline
        case retry
        case health
        case faultBegins, faultEnds
        case flushDisk
        case milestone
        /// Call `a` of a function ends.
        case functionEnds
        /// Append `a` to the vault ends.
        case appended
    }

    struct Entry: Comparable {
        var at: UInt64
        /// Sequence × 256 + kind.
        var order: UInt64
        var a: UInt32
        var b: UInt32

        var kind: Kind { Kind(rawValue: UInt8(truncatingIfNeeded: self.order))! }

        @inline(__always)
        static func < (one: Self, other: Self) -> Bool {
            one.at != other.at ? one.at < other.at : one.order < other.order
        }
    }

    private var heap = Heap<Entry>()
    private var sequence: UInt64 = 0

    var nextAt: UInt64? { self.heap.first?.at }
    var count: Int { self.heap.count }

    mutating func plan(_ kind: Kind, _ a: Int, _ b: UInt32 = 0, at instant: Instant) {
        self.sequence += 1
        self.heap.insert(
            Entry(
                at: instant.nanoseconds,
                order: self.sequence << 8 | UInt64(kind.rawValue),
                a: UInt32(a),
                b: b
            )
        )
    }

    /// Takes out the first entry if it is due by `limit`.
    mutating func pop(by limit: UInt64) -> Entry? {
        guard let at = self.nextAt, at <= limit else { return nil }
        return self.heap.removeFirst()
    }
}
