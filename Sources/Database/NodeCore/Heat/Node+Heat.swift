import Catalog
import Placement
import Primitives
import RaftGroups

/// Carries what the ``HeatDesk`` says to the catalog.
extension Node {
    mutating func tickHeat() {
        let now = self.turn.now
        self.heat.advanceSurvey(self.groups, &self.turn)
        guard let limits = self.settings.splits,
            self.gate.heat.endPeriod(after: limits.period, now: now),
            let period = self.gate.heat.last
        else { return }
        if let report = self.heat.report(period, self.catalog, self.groups, limits, self.turn) {
            self.tellCatalog(.heat(report))
        }
        guard self.catalogLeader == self.settings.id else {
            self.heat.policy = SplitPolicy()
            return
        }
        for decision in self.heat.policy.round(self.catalog, limits, now: now) {
            self.begin(decision.reshaping, decision.cause)
        }
    }

    /// Proposes a split or a merge; whoever wants it sees in the catalog whether it has begun.
    mutating func begin(_ reshaping: Reshaping, _ cause: Succession.Cause) {
        let command = CatalogCommand.lineage(.begin(reshaping, cause, at: self.turn.wall))
        self.proposeToCatalog(command, .internalChange)
    }
}
