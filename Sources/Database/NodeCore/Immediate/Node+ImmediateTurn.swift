import Primitives
import RaftGroups

extension Node {
    /// Flushes the turn's replicas in immediate mode, and releases the responses that waited.
    ///
    /// Each step can enable the next one, so a one-node region creates a table or updates an index
    /// within a single turn. Work that remains after the last round continues in the next turn.
    mutating func flushAndRelease() {
        for _ in 0..<NodeLimits.immediateRoundsMax {
            while self.turn.schedule.hasNext, let group = self.turn.schedule.next() {
                self.flush(group)
            }
            if !self.requests.unindexed.isEmpty { self.releaseIndexedWrites() }
            if self.timers.isEager(now: self.turn.now) { self.reconcileEagerly() }
            if !self.requests.tableWaits.isEmpty { self.releaseTableWaits() }
            if !self.requests.deliveries.isEmpty { self.advanceDeliveries() }
            guard self.turn.schedule.hasNext else { return }
        }
    }
}
