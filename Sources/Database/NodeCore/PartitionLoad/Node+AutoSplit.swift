import Catalog
import Placement
import Primitives
import RaftGroups

/// Passes the reports and decisions of the ``AutoSplitController`` to the catalog.
extension Node {
    mutating func tickAutoSplit() {
        let now = self.turn.now
        self.autoSplit.advanceSizeScan(self.groups, &self.turn)
        guard let limits = self.settings.splits,
            self.admission.loadMeters.endPeriod(after: limits.period, now: now),
            let period = self.admission.loadMeters.last
        else { return }
        if let report = self.autoSplit.report(period, self.catalog, self.groups, limits, self.turn) {
            self.sendToCatalogLeader(.partitionLoad(report))
        }
        guard self.catalogLeader == self.settings.id else {
            self.autoSplit.policy = SplitPolicy()
            return
        }
        for decision in self.autoSplit.policy.decide(self.catalog, limits, now: now) {
            self.proposeRepartition(decision.reshaping, cause: decision.cause)
        }
    }

    /// Proposes a split or merge; the catalog shows whether it has started.
    mutating func proposeRepartition(_ reshaping: RepartitionPlan, cause: Repartition.Cause) {
        let command = CatalogCommand.lineage(.begin(reshaping, cause, at: self.turn.wall))
        self.proposeToCatalog(command, .internalChange)
    }
}
