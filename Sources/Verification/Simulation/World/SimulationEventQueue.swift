import Primitives

/// The scheduled events in time order, with ties in scheduling order.
///
/// Entries are plain integers, because there are millions. The sequence number makes the order
/// total, and therefore deterministic.
struct SimulationEventQueue: ~Copyable {
    /// The type of an event, which determines what its number refers to.
    enum Kind: UInt8 {
        /// A machine.
        case tick, turn, synced, retryCommit, flushDisk
        /// A path: its first frame is due, bytes reach its receiver's socket, its sender dials.
        case frame, chunk, dial
        /// A call of a function.
        case functionEnds
        /// An append to the backup store.
        case appended
        /// A closure that was scheduled on the world.
        case task
        /// The gateway's health check, which has no number.
        case health
        // The world's observer has numbered the rest.
        case request, arrival, deadline, retry, faultBegins, faultEnds, script
    }

    struct Entry: Comparable {
        var at: UInt64
        /// Sequence × 256 + kind.
        var order: UInt64
        var number: UInt32
        /// The ``SimulatedMachine/processEpoch`` of the event, if it belongs to a
        /// process.
        var processEpoch: UInt32

        var kind: Kind { Kind(rawValue: UInt8(truncatingIfNeeded: self.order))! }

        @inline(__always)
        static func < (_ one: Self, _ other: Self) -> Bool {
            one.at != other.at ? one.at < other.at : one.order < other.order
        }
    }

    /// An entry is imminent if it is due within this span.
    private static var horizon: Nanoseconds { .milliseconds(2) }
    private static var imminentMax: Int { 32 }

    /// Imminent entries in order, which would otherwise sift through the whole heap twice.
    private var imminent = Deque<Entry>()
    /// All other entries.
    private var heap = Heap<Entry>()
    private var sequence: UInt64 = 0
    /// The time of the entry that was removed last.
    private var now: UInt64 = 0

    mutating func schedule(
        _ kind: Kind,
        _ number: Int,
        epoch processEpoch: UInt32 = 0,
        at instant: Instant
    ) {
        self.sequence += 1
        let entry = Entry(
            at: instant.nanoseconds,
            order: self.sequence << 8 | UInt64(kind.rawValue),
            number: UInt32(number),
            processEpoch: processEpoch
        )
        var index = self.imminent.count
        guard entry.at &- self.now < Self.horizon, index < Self.imminentMax else {
            return self.heap.insert(entry)
        }
        self.imminent.append(entry)
        while index > 0, entry.at < self.imminent[index - 1].at {
            let later = self.imminent[index - 1]
            self.imminent[index] = later
            index -= 1
            self.imminent[index] = entry
        }
    }

    /// Takes out the first entry if it is due by `limit`.
    mutating func popEvent(dueBy limit: UInt64) -> Entry? {
        let next: Entry? = self.imminent.isEmpty ? nil : self.imminent[0]
        if let first = self.heap.first, next.map({ first < $0 }) ?? true {
            guard first.at <= limit else { return nil }
            self.now = first.at
            return self.heap.removeFirst()
        }
        guard let next, next.at <= limit else { return nil }
        self.now = next.at
        return self.imminent.removeFirst()
    }
}
