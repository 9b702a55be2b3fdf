import ControlAPI
import ExperimentMetrics
import History
import JSON
import Primitives
import RunReports
import Topology

/// The parts of a report that describe the experiment and its steps.
extension RunRecord {
    func addSetup(to report: inout RunReport) {
        report.name = self.plan.name
        report.title = self.plan.title
        report.isInterrupted = self.events.isInterrupted
        report.isOptimized = BuildConfiguration.isOptimized
        report.regions = self.measures.names.regions
        report.parameters = self.plan.shownParameters
        let topology = self.events.isReal ? self.events.topology : self.plan.topology
        // A simulated cluster throttles only if it stands for production.
        let throttles = self.events.isReal || self.plan.production.rate != nil
        let capacity = topology.map { throttles ? $0.tables.capacity : nil }
        report.state(replication: topology?.replication, capacity: capacity.map { .init($0) })
        report.traffic = self.traffic
        report.steps = self.events.steps.map(self.makeStep)
        report.faults = self.measures.outages.filter { !$0.isControl }.map { outage in
            RunReport.Fault {
                $0.id = outage.name.isEmpty ? nil : outage.name
                $0.title = outage.text
                $0.from = self.reportTime(outage.from)
                $0.until = outage.until.map(self.reportTime)
                $0.effect = outage.fault
            }
        }
        guard let scenario = self.plan.scenario else { return }
        report.scenario = RunReport.Scenario {
            $0.name = scenario.name
            $0.title = scenario.title
            $0.ownExpectations = self.plan.hasScenarioExpectations
            $0.primary = scenario.primary
            $0.outage = scenario.outage.map(RunMetricFormat.seconds)
        }
    }

    private var traffic: RunReport.Traffic {
        var traffic = RunReport.Traffic()
        switch self.plan.traffic {
        case .program(let line): traffic.command = line
        case .command: traffic.command = self.plan.shownProgram?.joined(separator: " ")
        case .load(let load):
            traffic.by = .load
            traffic.command = load.text
        case nil: break
        }
        if case .status(let number) = self.events.programEnd { traffic.exitStatus = Int(number) }
        traffic.ended = self.events.programEnd?.text
        traffic.note =
            self.events.attempts == nil
            ? "attempts as the gateway saw them" : "from their intended starts"
        traffic.requests = self.measures.attempts.count
        return traffic
    }

    private func makeStep(_ result: StepResult) -> RunReport.Step {
        let outage = self.measures.outages.last { $0.name == result.fault }
        let end = result.step.isFault && result.fault != nil ? outage?.until : result.endedAt
        let timing = FaultTimingCheck(outages: self.measures.outages)
        return RunReport.Step {
            $0.startDelay = result.startDelay.map(RunMetricFormat.seconds)
            $0.endDelay = timing.faultOverrunDuration(of: result).map(RunMetricFormat.seconds)
            $0.atRequest = result.step.barrier?.request
            $0.at = RunMetricFormat.seconds(result.step.at)
            $0.from = (outage?.from ?? result.begunAt).map(self.reportTime)
            $0.until = end.map(self.reportTime)
            $0.kind = result.step.kindName
            $0.text = result.step.text
            $0.title = outage?.text ?? result.step.text
            $0.fault = result.fault
            $0.problem = result.problem
            $0.proof = result.proof
            $0.outcome = result.outcome
        }
    }
}

extension RunReport {
    /// Records the lag and the capacity limits that the run tested; nil is unknown.
    mutating func state(replication: ReplicationDelay?, capacity: CapacitySetting?) {
        self.replication = Model {
            ($0.model, $0.text) = (
                replication?.name ?? "unknown", replication?.summary ?? "unknown"
            )
        }
        self.capacity = Model {
            ($0.model, $0.text) = (capacity?.text ?? "unknown", capacity?.summary ?? "unknown")
        }
    }
}
