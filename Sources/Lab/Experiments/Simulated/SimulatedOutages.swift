import ControlAPI
import ExperimentMetrics
import FaultModel
import History
import Primitives
import Simulation

extension ExperimentPlan {
    /// Returns one outage for each fault step, resolved as on a real cluster.
    ///
    /// The history cannot supply these, because it has each of a step's simulated `faults`.
    func simulatedOutages(faults: [[PlannedFault]], report: SimulationReport)
        -> [ExperimentMetrics.Outage]
    {
        var first = 0
        return zip(self.steps, faults).compactMap { step, faults in
            defer { first += faults.count }
            guard let spec = step.fault?.spec else { return nil }
            var targets = FaultTargetResolver(self.topology)
            targets.leader = report.faultLeaders[first]
            // The leader can turn out to be on both sides of a partition.
            let fault = try? FaultModel.Fault(spec, targets)
            let begin = report.clientsBegan.nanoseconds + step.at
            let end = begin + SimulatedFaultTranslator.duration(of: step)
            return ExperimentMetrics.Outage(
                name: "",
                text: step.text,
                fault: fault?.recorded ?? RecordedFault(.other, in: []),
                from: begin,
                until: step.lostRegion == nil ? end : nil
            )
        }
    }
}
