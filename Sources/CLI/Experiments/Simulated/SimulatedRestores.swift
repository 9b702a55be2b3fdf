import CommandKit
import ExperimentMetrics
import FaultModel
import Primitives
import Simulation
import Topology

/// The steps on tables that a simulation knows: backups of the load's table, and restores of it.
///
/// Simulated clients have one table, and what they ask is planned before the run.
struct SimulatedRestores {
    /// Nil without such steps.
    private(set) var backups: BackupPlan?
    /// For each restore: the place of its step.
    private var places: [Int] = []

    /// - Throws: what of the steps cannot be simulated.
    init(_ plan: ExperimentPlan, of table: String) throws(FaultError) {
        let regions = plan.topology.regions.map(\.name)
        var backups = BackupPlan(continuousIn: [])
        for (place, step) in plan.steps.enumerated() {
            guard let work = step.table, work.watched == nil else { continue }
            let region = regions.firstIndex(of: work.region) ?? 0
            var moment = step.at
            switch work.action {
            case .backUp where work.table == table:
                if !backups.continuousIn.contains(region) { backups.continuousIn.append(region) }
                continue
            case .restore(_, .time(let time)) where work.table == table: moment = time
            case .restore(_, .latest) where work.table == table: break
            default:
                throw .notSimulated(
                    "\"\(step.text)\" is not simulated: the only simulated table steps "
                        + "are back-up and restore of \(table)"
                )
            }
            let isKept = plan.steps.contains {
                $0.table?.action == .backUp && $0.table?.region == work.region && $0.at <= moment
            }
            guard isKept, moment <= step.at else {
                throw FaultError(
                    "\"\(step.text)\" has a restore time that no backup covers",
                    hint: "Begin with {at: 0s, do: back-up \(table) in \(work.region)}."
                )
            }
            backups.restores.append(
                PlannedRestore(at: step.at, region: region, to: moment, into: region)
            )
            self.places.append(place)
        }
        guard !self.places.contains(where: { plan.steps.dropFirst($0 + 1).first?.pause != nil })
        else {
            throw .notSimulated("a simulated step cannot wait for a restore to finish")
        }
        if !backups.continuousIn.isEmpty { self.backups = backups }
    }

    /// Enters what became of the restores.
    func tell(_ reports: [RestoreReport], to events: inout RunEvents) {
        for (number, place) in self.places.enumerated() {
            guard number < reports.count, let ended = reports[number].ended else {
                events.steps[place].problem = "the backups did not cover the restore time"
                continue
            }
            events.steps[place].endedAt = ended.nanoseconds
            events.steps[place].outcome =
                Figures.count(reports[number].items, "item") + "; reading them took no virtual time"
            events.findings.note(.restore, ended.since(reports[number].began))
        }
    }
}
