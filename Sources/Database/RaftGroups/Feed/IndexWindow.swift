import Primitives

/// How much a node has on its way to global indexes at once, of all its partitions together.
///
/// Each pair of a partition and an index has one batch under way, but ten indexes make ten times
/// the bytes of every write. Sent all at once they lie before the greetings on the streams between
/// nodes, until leases run out. So long batches leave in the order in which they ask; short ones,
/// as ordinary writes make them, do not wait for those.
///
/// A turn sends only so much of either kind. Where groups have one replica a batch arrives in the
/// turn in which it leaves, and that turn would go on until a whole backfill is done.
struct IndexWindow {
    private struct Place {
        let sequence: UInt64
        let bytes: Int
        /// When it asked last: while it waits it does so with every tick.
        var askedAt: Instant
    }

    private var places: [Place] = []
    /// What the latest turn has sent.
    private var sent = (at: Instant.zero, short: 0, long: 0)

    /// Whether a batch may leave; it is asked again until then.
    mutating func admits(_ sequence: UInt64, bytes: Int, now: Instant) -> Bool {
        if self.sent.at != now { self.sent = (now, 0, 0) }
        guard bytes > GroupLimits.indexBatchShortBytes else {
            guard self.sent.short < GroupLimits.indexWindowBytes else { return false }
            self.sent.short += bytes
            return true
        }
        let before = self.bytes(before: sequence, bytes, now: now)
        guard max(before, self.sent.long) < GroupLimits.indexWindowBytes else { return false }
        self.sent.long += bytes
        return true
    }

    /// Of the batches that asked earlier and have not arrived; a new one is given the last place.
    private mutating func bytes(before sequence: UInt64, _ bytes: Int, now: Instant) -> Int {
        // What finds no leader, or has lost its own, must not keep other indexes waiting.
        self.places.removeAll { now.since($0.askedAt) > GroupTiming.indexWindowPatience }
        var before = 0
        for index in self.places.indices {
            guard self.places[index].sequence != sequence else {
                self.places[index].askedAt = now
                return before
            }
            before += self.places[index].bytes
        }
        self.places.append(Place(sequence: sequence, bytes: bytes, askedAt: now))
        return before
    }

    mutating func arrived(_ sequence: UInt64) {
        guard let index = self.places.firstIndex(where: { $0.sequence == sequence }) else { return }
        self.places.remove(at: index)
    }
}
