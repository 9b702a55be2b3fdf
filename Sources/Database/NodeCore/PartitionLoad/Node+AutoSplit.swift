import Catalog
import Placement
import Primitives
import RaftGroups

/// Passes the reports and decisions of the ``AutoSplitController`` to the catalog.
extension Node {
    mutating func tickAutoSplit() {
        let now = self.context.turn.now
        self.autoSplit.advanceSizeScan(self.context.groups, &self.context.turn)
        guard let limits = self.context.settings.splitLimits,
            self.context.admission.loadMeters.endPeriod(after: limits.period, now: now),
            let period = self.context.admission.loadMeters.lastPeriod
        else { return }
        if let report = self.autoSplit.makeLoadReport(
            period,
            self.context.catalog,
            self.context.groups,
            limits,
            self.context.turn
        ) {
            self.sendToCatalogLeader(.partitionLoad(report))
        }
        guard self.context.catalogLeader == self.context.settings.id else {
            self.autoSplit.policy = SplitPolicy()
            return
        }
        for decision in self.autoSplit.policy.planRepartitions(
            self.context.catalog,
            limits,
            now: now
        ) {
            self.tables.proposeRepartition(decision.plan, cause: decision.cause, &self.context)
        }
    }
}
