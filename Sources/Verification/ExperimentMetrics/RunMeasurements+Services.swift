import Checkers
import History

/// What the requests of an application's services cannot show.
extension RunMeasurements {
    /// Why a run with a router has not tested its steps, even if every call was served.
    public var untestedApplicationReason: String? {
        guard let routed = self.routed else { return nil }
        if self.attempts.isEmpty, self.unrecordedWrites.isEmpty,
            self.outages.contains(where: { $0.fault.target != .serviceCopy && !$0.isEvacuation })
        {
            return "no service read or wrote an item in this cluster; check that the calls need "
                + "DynamoDB, and that the services use AWS_ENDPOINT_URL_DYNAMODB"
        }
        return self.outages.first { outage in
            let regions = self.affectedRegions(in: outage)
            return outage.isEvacuation
                && !routed.attempts.contains {
                    outage.from <= $0.start && $0.start <= outage.until ?? .max
                        && !regions.contains($0.region)
                }
        }.map {
            "\($0.text) moved no customer; it needs another healthy region, and new "
                + "connections for longer than the router's ttl"
        }
    }

    /// Widens a reading that takes the requests of cut-off or stopped copies for their customers'.
    func allowingForUnseenCustomers(_ reading: MetricReading, _ subject: MetricSelector)
        -> MetricReading
    {
        guard [.rto, .unavailable, .errorWindow, .availability].contains(subject.metric),
            self.routed == nil, !self.isOpenLoop, !self.serviceAttempts.isEmpty,
            subject.service == nil, let low = reading.lowerBound, let high = reading.value
        else { return reading }
        if case .never = reading { return reading }
        if let region = self.selectedRegions(subject).first(where: self.servedItselfWhileCut) {
            let reason =
                "the services in \(self.names.regions[Int(region)]) kept working while no "
                + "customer could reach them; add a router, or expect rto of a service"
            return subject.metric == .availability
                ? .between(0, high, reason) : .atLeast(low, reason)
        }
        guard subject.metric == .errorWindow,
            self.outages.contains(where: { $0.fault.mayStopApplication }),
            self.programDowntime(subject).possible.longest > high + Downtime.second
        else { return reading }
        return .atLeast(
            low,
            "a stopped service sends no request that could fail; add a router, or expect rto"
        )
    }

    /// Returns sentences about what the metrics of a run with these services leave out.
    public func notes(onServices services: [String]) -> [String] {
        guard !services.isEmpty else { return [] }
        let active = Set(self.serviceAttempts.compactMap { $0.caller }).map(self.serviceName)
        var notes = services.filter { !active.contains($0) }.map {
            "\($0) read and wrote no item through its endpoint. If it should have, check that "
                + "it uses AWS_ENDPOINT_URL_DYNAMODB."
        }
        if self.observation.ending == .programExited, !self.outages.isEmpty,
            self.observedUntil < self.healedAt ?? 0
        {
            notes.append(
                "The program ended before the last heal, so this run tested neither the rest "
                    + "of the fault nor a failback."
            )
        }
        let count = self.conflicts.grouped { $0.key.number }.map(self.countUnacknowledgedLosers)
            .reduce(0, +)
        if count > 0 {
            notes.append(
                "At least \(count == 1 ? "1 write was" : "\(count) writes were") applied, never "
                    + "acknowledged and then overwritten, which an audit may count but lost omits."
            )
        }
        return notes
    }

    /// Counts the losers of one item's conflicts that were unacknowledged and no write built on.
    private func countUnacknowledgedLosers(of conflicts: [WriteConflict]) -> Int {
        let (key, history) = (Int(conflicts[0].key.number), self.history)
        let operations = history.operations[key].map(history.operationAtRow)
        let unanswered = operations.filter {
            $0.kind.isWrite && ($0.outcome == .open || $0.outcome == .ok && $0.isUnacknowledged)
        }
        guard !unanswered.isEmpty else { return 0 }
        var losers = Set(conflicts.map { $0.loser })
        for write in AcknowledgedWrites(key, history).known
        where !history.operationAtRow(write.row).isUnacknowledged {
            losers.remove(write.timestamp)
        }
        var held: [RegionRank: HistoryTimestamp] = [:]
        for record in history.applied[key].lazy.map(history.replicaApplyRecord) {
            if let base = held[record.region] {
                guard base < record.timestamp else { continue }
                if record.timestamp.region == record.region { losers.remove(base) }
            }
            held[record.region] = record.timestamp
        }
        return unanswered.grouped { $0.region }.reduce(0) { sum, writes in
            sum + min(writes.count, losers.count { $0.region == writes[0].region })
        }
    }
}
