import Catalog
import DynamoAPI
import Primitives
import RaftGroups

extension Node {
    /// Flushes the turn's replicas in immediate mode, and releases the responses that waited.
    ///
    /// Each step can enable the next one, so a one-node region creates a table or updates an index
    /// within a single turn. Work that remains after the last round continues in the next turn.
    mutating func flushAndSendHeldResponses() {
        for _ in 0..<NodeLimits.immediateRoundsMax {
            while self.context.turn.scheduler.hasNext,
                let group = self.context.turn.scheduler.nextReplicaToFlush()
            {
                self.flushReplica(group)
            }
            if !self.indexBarrier.unindexed.isEmpty { self.acknowledgeIndexedWrites() }
            if self.context.timers.isReconcilingEagerly(now: self.context.turn.now) {
                self.reconcileTablesNow()
            }
            if !self.tables.tableWaits.isEmpty { self.resumeWaitingTableRequests() }
            if !self.deliveryController.deliveries.isEmpty {
                self.deliveryController.advanceDeliveries(&self.context)
                self.triggers.pollStreamsAndInvokeFunctions(
                    self.context.catalog,
                    self.context.groups,
                    &self.context.turn,
                    &self.context.outbox
                )
            }
            guard self.context.turn.scheduler.hasNext else { return }
        }
    }

    /// Whether a response waits for an index, a table change or a delivery.
    @inline(__always) var hasHeldResponses: Bool {
        !self.indexBarrier.unindexed.isEmpty || !self.tables.tableWaits.isEmpty
            || !self.deliveryController.deliveries.isEmpty
    }

    /// Advances tables in transient states now, ahead of the periodic reconciliation.
    private mutating func reconcileTablesNow() {
        self.replicator.advanceBackfillsNow(&self.context)
        for report in PartitionProgressReporter.tableProgressReports(self.context)
            + PartitionProgressReporter.indexReadyReports(self.context)
        { self.sendToCatalogLeader(report) }
        self.tables.reconcileTablesWithWaiters(&self.context)
    }

    /// Continues the requests whose tables are stable, deleted or overdue.
    private mutating func resumeWaitingTableRequests() {
        let waits = self.tables.tableWaits
        self.tables.tableWaits = []
        for wait in waits {
            guard let action = self.tables.nextAction(forWaiting: wait, &self.context) else {
                self.tables.tableWaits.append(wait)
                continue
            }
            self.performRouteAction(action, for: wait.request)
        }
    }

    /// Acknowledges the writes that the indexes now contain.
    ///
    /// After a timeout or a change of leader the client gets an internal server error. As on
    /// DynamoDB, that error means that the write may have been applied.
    private mutating func acknowledgeIndexedWrites() {
        // Releasing one part of a batch or transaction can hold another.
        let writes = self.indexBarrier.unindexed
        self.indexBarrier.unindexed = []
        for write in writes {
            let group = self.context.groups[partition: write.partition]
            if group?.indexesHaveApplied(through: write.entry) == true {
                self.sendResponse(write.pending)
            } else if group?.isReadyLeader != true || write.deadline <= self.context.turn.now {
                self.reportUnknownOutcome(write.pending, wasRead: false)
            } else {
                self.indexBarrier.unindexed.append(write)
            }
        }
    }
}
