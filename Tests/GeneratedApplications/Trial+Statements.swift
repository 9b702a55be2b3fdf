import ExperimentMetrics

/// Checks that the meters report only events that happened.
extension Trial {
    /// The statements that the models, or the meters' own figures, contradict.
    var falseStatements: [String] {
        var found: [String] = []
        let read = { self.measurements.measureMetric(MetricSelector($0)) }
        let isDetected = self.routeChanges?.contains { [.detected, .switched].contains($0.kind) }
        if isDetected != true, read(.failoverDetection).value != nil {
            found.append("a failover's detection time, but no health check or operator reacted")
        }
        if !self.visits.contains(where: { !$0.wasGood }), read(.detection).value != nil {
            found.append("a detection time, but no request failed")
        }
        if self.measurements.hasDNSChanged == false, read(.failoverDecision).value != nil {
            found.append("a failover's decision time, but DNS did not change")
        }
        let rto = self.comparisons[0]
        let reasons = [self.measurements.inconclusiveReason, rto.caveat].compactMap { $0 }
        if reasons.contains(where: { $0.contains("affected no client") }),
            max(rto.measured.low, rto.truth.low) > 0
        {
            found.append("a fault affected no client despite \(rto)")
        }
        if self.haveClientsReturned,
            self.measurements.recoveryNotes.contains(where: { $0.contains("did not return") })
        {
            found.append("clients did not return, but every failed region served them again")
        }
        return found
    }

    /// Whether every failed region that had served clients did so again after the last heal.
    private var haveClientsReturned: Bool {
        let faults = self.scenario.faults
        guard let heal = faults.map({ $0.until ?? .infinity }).max() else { return false }
        let served = self.visits.filter { $0.wasServed }
        return Set(faults.flatMap { $0.regions })
            .intersection(served.filter { $0.start < faults[0].from }.map { $0.region })
            .isSubset(of: served.filter { $0.start > heal }.map { $0.region })
    }
}

/// A request as the virtual database or router saw it.
struct Visit {
    var region: Int
    var start: Seconds
    var wasServed = false
    /// Whether it was served within a second.
    var wasGood = false

    mutating func finish(at time: Seconds, served: Bool) {
        self.wasServed = served
        self.wasGood = served && time - self.start < 1
    }
}
