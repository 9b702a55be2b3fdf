import CommandKit
import ExperimentMetrics
import History
import Primitives

/// The scenario of a run, and the evidence that a pass needs because of it.
struct AppliedScenario: Sendable {
    let name: String
    let title: String
    let primary: String
    /// The value of `outage`; nil if no step uses it.
    let outage: Nanoseconds?
    /// The length from which an application cannot pass by waiting for the heal.
    let sufficientOutage: Nanoseconds
    let notes: [String]

    /// The time after the first request that a scenario without steps measures like a fault.
    static let controlPeriod: Range<Nanoseconds> = .seconds(3)..<Nanoseconds.seconds(6)

    /// Reports a step that switched a region off, after which no call reached another region.
    private static func findIdleFailover(_ events: ExperimentRunEvents) -> String? {
        guard let calls = events.observation.routedCalls?.calls else { return nil }
        for result in events.steps {
            guard case .route(let region, false) = result.step.action, let start = result.begunAt,
                !calls.contains(where: { $0.span.from >= start && $0.region ?? region != region })
            else { continue }
            return "\(result.step.text) moved no customer, so the scenario tested no failover"
        }
        return nil
    }

    /// Returns why a run that met its expectations has not shown that it survives the scenario.
    func inconclusiveReason(_ events: ExperimentRunEvents, _ measures: RunMeasurements) -> String? {
        if let reason = measures.unusedPrimaryReason { return reason }
        if let reason = Self.findIdleFailover(events) { return reason }
        let length = DisplayFormat.duration(self.sufficientOutage)
        let lossEnds = events.steps.filter { $0.step.lostRegion != nil }.compactMap(\.begunAt)
            .map { $0 + self.sufficientOutage }
        if let exit = events.workloadExitTime,
            let end = lossEnds.max() ?? events.observation.controlPeriod?.until, exit < end
        {
            return "the program ended \(DisplayFormat.duration(end - exit)) before the scenario; "
                + "let it run until Atoll stops it"
        }
        guard let outage = self.outage, outage < self.sufficientOutage, measures.isDownUntilHeal
        else { return nil }
        return "service returned only when the outage of \(DisplayFormat.duration(outage)) ended; "
            + "a test of the failover needs an outage of \(length)"
    }
}
