import Primitives
import RaftGroups

/// Decides which periodic work a tick does, and when the node needs its next tick.
///
/// The monotonic clock is divided into slots of ``FailoverTiming/tick``. Work with a period of n
/// slots is due in the first tick at or after each multiple of n, so skipped ticks do not delay it.
///
/// A node's slots begin early by a random `lead`: followers that tick at the same instant would
/// split their votes. Periodic ticks that start no election omit it, so the heartbeats of all nodes
/// coincide.
struct NodeTimers {
    /// Slots between two reconcile rounds.
    static let round = FailoverTiming.reconcile / FailoverTiming.tick
    /// Slots between two rounds over members and tombstones; the longest period of any work.
    static let longRound = FailoverTiming.reconcileMembers / FailoverTiming.tick

    /// The deadline for the next tick; between two ticks it only moves earlier.
    private(set) var nextTick = Instant.zero
    /// Whether the last reconcile round saw timers that need every round, even on an idle node.
    var needsRounds = true

    private let lead: Nanoseconds
    /// The slots of the last tick, the tick before it and the last heartbeat; zero for none.
    private var slot: UInt64 = 0
    private var previousSlot: UInt64 = 0
    private var heartbeatSlot: UInt64 = 0
    private var activeUntil: Instant
    private var eagerUntil = Instant.zero

    init(lead: Nanoseconds, now: Instant) {
        self.lead = lead
        self.activeUntil = now + FailoverTiming.idleDelay
    }

    /// Starts a short period in which the node reconciles tables in every turn.
    mutating func beginEagerReconcile(now: Instant) {
        self.eagerUntil = now + FailoverTiming.reconcile
    }

    func isReconcilingEagerly(now: Instant) -> Bool { now < self.eagerUntil }

    /// Keeps heartbeats and reconcile rounds at their full rate for ``FailoverTiming/idleDelay``.
    mutating func recordActivity(now: Instant) { self.activeUntil = now + FailoverTiming.idleDelay }

    // MARK: During a tick

    mutating func beginTick(now: Instant) {
        self.previousSlot = self.slot
        self.slot = self.timeSlot(at: now)
        self.nextTick = .distantFuture
    }

    /// Whether work with a period of `count` slots is due; all work is due in the first tick.
    func isPeriodicWorkDue(everySlots count: UInt64) -> Bool {
        self.previousSlot == 0 || self.slot / count != self.previousSlot / count
    }

    /// Returns true once per heartbeat interval.
    mutating func beginHeartbeatIfDue(now: Instant) -> Bool {
        guard self.heartbeatSlot == 0 || self.nextHeartbeatSlot(now: now) <= self.slot else {
            return false
        }
        self.heartbeatSlot = self.slot
        return true
    }

    // MARK: Planning the next tick

    /// Whether the deadline is at most one slot away, so that no work can need an earlier one.
    func isTickImminent(now: Instant) -> Bool { self.nextTick <= now + FailoverTiming.tick }

    /// Requests a tick at the first multiple of `count` slots after `instant`.
    mutating func requestTick(every count: UInt64 = 1, after instant: Instant) {
        self.scheduleTick(
            atSlot: Self.nextMultiple(of: count, after: self.timeSlot(at: instant)),
            earlyBy: self.lead
        )
    }

    /// Requests a tick for the next heartbeat, and for the next reconcile round if one is needed.
    ///
    /// An active node omits its lead only if the tick's slot ends before `limit`, from which on a
    /// tick may detect a lost peer.
    mutating func requestPeriodicTick(now: Instant, alignedBefore limit: Instant) {
        let isActive = now < self.activeUntil
        let period = isActive || self.needsRounds ? Self.round : Self.longRound
        let slot = min(
            self.nextHeartbeatSlot(now: now),
            Self.nextMultiple(of: period, after: self.slot)
        )
        let isAligned = !isActive || (slot + 1) * FailoverTiming.tick < limit.nanoseconds
        self.scheduleTick(atSlot: slot, earlyBy: isAligned ? 0 : self.lead)
    }

    private mutating func scheduleTick(atSlot slot: UInt64, earlyBy lead: Nanoseconds) {
        self.nextTick = min(self.nextTick, Instant(nanoseconds: slot * FailoverTiming.tick - lead))
    }

    /// An idle node sends three heartbeats in each long round: 160, 160 and 180 ms apart.
    private func nextHeartbeatSlot(now: Instant) -> UInt64 {
        guard now >= self.activeUntil else {
            let interval = FailoverTiming.heartbeat / FailoverTiming.tick
            return Self.nextMultiple(of: interval, after: self.heartbeatSlot)
        }
        let (offset, third) = (self.heartbeatSlot % Self.longRound, Self.longRound / 3)
        let next = offset < 2 * third ? Self.nextMultiple(of: third, after: offset) : Self.longRound
        return self.heartbeatSlot - offset + next
    }

    private func timeSlot(at instant: Instant) -> UInt64 {
        (instant.nanoseconds + self.lead) / FailoverTiming.tick
    }

    private static func nextMultiple(of count: UInt64, after slot: UInt64) -> UInt64 {
        (slot / count + 1) * count
    }
}
