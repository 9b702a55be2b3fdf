import History
public import Overload

/// Goodput, attempts and the recovery after the heal.
extension RunMeasurements {
    /// Analyzes what the customers offered; nil without a router, a probe or generated customers.
    public func analyzeLoad() -> LoadAnalysis? {
        guard var log = self.observation.load else { return nil }
        let unavailable = (self.responses?.calls ?? []).filter { $0.meaning.isDowntime }
        log.addCalls(of: self.observation, unavailable: Set(unavailable.map(\.place)))
        let disturbances = self.outages.map { outage in
            // What is never healed has become normal once the customers have had time to move.
            let isPermanent =
                outage.isEvacuation
                || outage.fault.downRegions.contains(where: self.observation.lostRegions.contains)
            return Disturbance(
                start: outage.from,
                end: outage.until ?? (isPermanent ? outage.from + log.failbackTime : nil),
                regions: outage.fault.regions
            )
        }
        return LoadAnalysis(log, disturbances: disturbances, until: self.observedUntil)
    }

    func measureLoad(_ metric: ExperimentMetric) -> MetricReading {
        guard self.observation.load?.schedule != nil, let analysis = self.analyzeLoad() else {
            return .unknown("the run had no journey, probe or generated load")
        }
        let noWork = MetricReading.unknown("no customer's call had ended")
        switch metric {
        case .goodput: return analysis.goodput.map { .known(UInt64($0 * 1e6)) } ?? noWork
        case .attempts: return analysis.attempts.map { .known(UInt64($0 * 1e3)) } ?? noWork
        default: break
        }
        switch analysis.recovery {
        case nil: return .unknown("no fault or surge ended during the run")
        case .recovered(let time): return .known(time)
        case .never(let watched):
            return .never(
                watched,
                "goodput was still low \(watched / Downtime.second) s after the heal"
            )
        case .pending(_, let trend):
            let reason =
                trend == .draining
                ? "a backlog was still draining when the run ended"
                : "the run ended before it was clear whether goodput would be normal"
            return .atLeast(analysis.abnormalTimeAfterHeal, reason)
        }
    }
}

extension ExperimentRunMetadata {
    /// The control period and the surges, which the meters treat like faults.
    var periodsWithoutFault: [Outage] {
        let surges = (self.load?.schedule?.surges ?? []).map { surge in
            Outage(
                name: "",
                text: "a surge of customers",
                fault: RecordedFault(.surge, in: []),
                from: surge.period.lowerBound,
                until: surge.period.upperBound
            )
        }
        return (self.controlPeriod.map { [Outage(control: $0)] } ?? []) + surges
    }
}
