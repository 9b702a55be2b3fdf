import Catalog
import DynamoAPI
import Primitives
import RaftGroups

/// When a node needs its next tick.
///
/// A step of `tick()` that cannot wait for an idle node's next heartbeat must be listed here. The
/// methods are `mutating` because the compiler may copy the whole node to call any other kind.
extension Node {
    /// Returns the deadline for the next tick; called between turns.
    ///
    /// With `hasEffects`, effects are waiting for the end of another turn.
    mutating func planTick(now: Instant, hasEffects: Bool) -> Instant {
        if !self.turn.schedule.flushed.isEmpty { self.timers.recordActivity(now: now) }
        guard !self.timers.isTickImminent(now: now) else { return self.timers.nextTick }
        if hasEffects || self.needsEveryTick(now: now) {
            self.timers.requestTick(after: now)
        } else if !self.turn.schedule.ticking.isEmpty || self.features.hasStrongTables {
            self.timers.requestTick(every: 2, after: now)
        }
        if self.requests.calls.count > 0 || !self.requests.awaiting.isEmpty {
            self.timers.recordActivity(now: now)
        }
        self.timers.requestPeriodicTick(now: now)
        if let loss = self.turn.peers.liveness.nextLoss {
            self.timers.requestTick(after: max(now, loss))
        }
        return self.timers.nextTick
    }

    private mutating func needsEveryTick(now: Instant) -> Bool {
        if self.turn.schedule.hasWork || self.catalogWasReplaced { return true }
        if self.requests.needsEveryTick || self.staleReads.lookups.count > 0 { return true }
        if !self.exchanged.isEmpty || self.timers.isEager(now: now) { return true }
        if !self.catalog.nodeList.isBalanced || self.autoSplit.sizeScanner.current != nil { return true }
        if !self.triggers.readers.isEmpty || self.admission.isThrottling { return true }
        return !self.settings.replicationDelay.isNone
            || self.drain.isDraining(self.settings.id, now: now)
    }

    /// Whether the control plane, TTL, triggers or backups have timers that need every round.
    mutating func needsRounds() -> Bool {
        if self.identity == nil || !self.isReady || !self.keys.isIdle { return true }
        if self.features.hasBackups || self.reconciler.hasTimers { return true }
        if !self.catalog.sealedTables.isEmpty || !self.catalog.unsettled.isEmpty { return true }
        for position in self.catalog.tables.indices
        where self.catalog.tables[position].options.timeToLive != nil
            || self.catalog.tables[position].hasStreamReaders
            || self.catalog.tables[position].status != .active
        {
            return true
        }
        return false
    }
}
