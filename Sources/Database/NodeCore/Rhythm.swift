import Primitives
import RaftGroups

/// When a node does what time brings; its host ticks at least every ``NodeTiming/tick``.
struct Rhythm {
    private var ticks: UInt64 = 0
    private var reconcileAt = Instant.zero
    private var membersAt = Instant.zero
    private var eagerUntil = Instant.zero

    /// Starts a short period in which the node reconciles tables in every turn.
    mutating func beginEagerPeriod(now: Instant) { self.eagerUntil = now + NodeTiming.reconcile }

    func isEager(now: Instant) -> Bool { now < self.eagerUntil }

    mutating func tick() { self.ticks += 1 }

    /// Once in so many ticks.
    func isDue(every count: UInt64) -> Bool { self.ticks % count == 0 }

    /// A round over tables that are not yet what they should be.
    mutating func reconciles(now: Instant) -> Bool {
        guard self.reconcileAt <= now else { return false }
        self.reconcileAt = now + NodeTiming.reconcile
        return true
    }

    /// A round of every leader over its group's members and tombstones.
    mutating func reconcilesMembers(now: Instant) -> Bool {
        guard self.membersAt <= now else { return false }
        self.membersAt = now + NodeTiming.reconcileMembers
        return true
    }
}
