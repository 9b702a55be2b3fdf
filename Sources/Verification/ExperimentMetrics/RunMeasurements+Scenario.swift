import Checkers
import History

/// The rules for a scenario, whose steps were not written for the application that it tests.
extension RunMeasurements {
    /// Whether a fault is a valid test even if no request reaches its regions.
    ///
    /// A standby has no clients, and clients need not return to a primary that has failed before.
    func mayMissClients(_ outage: Outage) -> Bool {
        guard let primary = self.primaryRank else { return false }
        return !self.affectedRegions(in: outage).contains(primary)
            || self.outages.contains {
                $0.from < outage.from && self.affectedRegions(in: $0).contains(primary)
            }
    }

    private var primaryRank: RegionRank? {
        self.observation.primary.flatMap(self.names.regions.firstIndex).map { RegionRank($0) }
    }

    /// Why the scenario took the wrong region for the primary, if it did.
    public var unusedPrimaryReason: String? {
        guard let primary = self.primaryRank, let routed = self.routed,
            !self.outages.allSatisfy(\.isControl),
            !routed.attempts.contains(where: { $0.region == primary })
        else { return nil }
        return "no customer was routed to \(self.names.regions[Int(primary)]); name the region "
            + "that serves them with --set primary=REGION"
    }

    /// Whether a period of downtime lasted until a fault was healed.
    public var isDownUntilHeal: Bool {
        let heals = self.outages.compactMap(\.until)
        return self.measureDowntimes().flatMap(\.periods).contains { period in
            // A request that began just before the heal may still have been served in time.
            heals.contains { period.from < $0 && $0 <= period.until + ClientAttempt.timeout }
        }
    }

    /// Whether a metric of a scenario has no value only because the clients were never down.
    public func isUnneeded(_ subject: MetricSelector) -> Bool {
        self.observation.primary != nil
            && (subject.metric.isFailoverMetric || subject.metric == .detection)
            && self.measureMetric(subject).value == nil
            && self.measureMetric(MetricSelector(.rto)) == .known(0)
    }

    /// The time from the last loss or heal until the surviving regions had each other's writes.
    func survivorConvergenceTime() -> MetricReading {
        if let lack = self.unknownMetricIfNoData(on: self.arrivals.routes) { return lack }
        let lost = self.wipes.map(\.region)
        return self.convergenceTime(
            on: self.arrivals.routes.filter { !lost.contains($0.from) && !lost.contains($0.to) }
                .flatMap { self.arrivals[$0] },
            since: self.outages.map { $0.until ?? $0.from }.max() ?? self.span.from
        )
    }
}
