import ExperimentMetrics
import History
import LoadEngine
import Overload
import Simulation
import Topology

extension CustomerPlan {
    /// The customers of a simulated experiment; nil if it is not about load.
    init?(_ plan: ExperimentPlan, _ load: GeneratedLoadPlan) {
        guard let policy = plan.customerPolicy else { return nil }
        let rates = plan.topology.regions.map { region in
            load.rates.first { $0.region == region.name }?.perSecond ?? 0
        }
        self.init(policy, rates: rates)
        self.surges = plan.surgeSteps.map { .init($0.at..<$0.at + $0.duration, factor: $1) }
        self.failbackTime = plan.failbackTime
        // A lost region would return if the simulation outlasted its fault.
        if plan.lostRegions.isEmpty, let first = plan.steps.map(\.at).min() {
            self.steps = first..<plan.end
        }
    }
}

extension ClientAttempt {
    init(_ attempt: CustomerReport.Attempt) {
        self.init(
            start: attempt.start,
            end: attempt.end,
            region: RegionRank(attempt.region),
            kind: attempt.isWrite ? .putItem : .getItem,
            outcome: Outcome(attempt.result)
        )
    }
}
