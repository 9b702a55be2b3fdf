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
    mutating func scheduleNextTick(now: Instant, hasEffects: Bool) -> Instant {
        if !self.context.turn.scheduler.flushed.isEmpty {
            self.context.timers.recordActivity(now: now)
        }
        guard !self.context.timers.isTickImminent(now: now) else {
            return self.context.timers.nextTick
        }
        if hasEffects || self.needsFullTickRate(now: now) {
            self.context.timers.requestTick(after: now)
        } else if !self.context.turn.scheduler.ticking.isEmpty
            || self.context.features.hasStrongTables
        {
            self.context.timers.requestTick(every: 2, after: now)
        }
        if self.context.requests.calls.count > 0 || !self.context.requests.awaitingCatalog.isEmpty {
            self.context.timers.recordActivity(now: now)
        }
        let loss = self.context.turn.peers.liveness.nextLoss
        self.context.timers.requestPeriodicTick(
            now: now,
            alignedBefore: self.context.settings.minimizesWakeUps ? loss ?? .distantFuture : .zero
        )
        if let loss { self.context.timers.requestTick(after: max(now, loss)) }
        if let release = self.context.turn.scheduler.nextRelease {
            self.context.timers.requestTick(after: max(now, release))
        }
        return self.context.timers.nextTick
    }

    private mutating func needsFullTickRate(now: Instant) -> Bool {
        if self.context.turn.scheduler.hasWork || self.replicas.catalogWasReplaced { return true }
        if self.context.requests.needsEveryTick || self.staleReads.lookups.count > 0 { return true }
        if self.hasHeldResponses || self.replicator.hasWaitingBatches { return true }
        if self.context.outbox.hasDeferredAcknowledgements { return true }
        if !self.workExecutor.unrecordedTokens.isEmpty { return true }
        if !self.tables.eagerSync.isEmpty || self.context.timers.isReconcilingEagerly(now: now) {
            return true
        }
        if !self.context.catalog.nodeList.isBalanced || self.autoSplit.sizeScanner.current != nil {
            return true
        }
        if self.context.admission.isThrottling
            || self.context.drain.isDraining(self.context.settings.id, now: now)
        {
            return true
        }
        return self.context.settings.minimizesWakeUps
            ? self.triggers.hasPendingWork(self.context.groups) : !self.triggers.readers.isEmpty
    }
}
