import Checkers
import History

/// Decides whether a customer could have noticed each fault.
///
/// That is so if a call or a request met the fault, or if a customer used an item whose
/// replication it delayed. A fault between regions is also met by customers who fail over while it
/// holds their writes back or misorders them, whichever items they use next. Behind a router, the
/// services' background work does not count.
public struct FaultExercise {
    private let run: RunMeasurements
    private let index: CallRequests?
    private let requests: [ClientAttempt]
    private let calls: [RoutedCall]

    public init(_ run: RunMeasurements) {
        let log = run.observation.routedCalls
        self.run = run
        self.index = log.map { _ in CallRequests(run) }
        self.requests = self.index?.customerRequests ?? run.recordedAttempts
        self.calls = log?.calls ?? []
    }

    /// Returns whether a customer met a fault, or nil if the records cannot show it.
    public func wasMet(_ outage: Outage) -> Bool? {
        let fault = outage.fault
        // A restart is over at once, and the requests that follow it show its cost.
        let grace = fault.kind == .restart ? RunMeasurements.recoveryGrace : 0
        let period = HistoryInterval(outage.from, outage.until.map { $0 + grace } ?? .max)
        let during = self.requests.filter { $0.start <= period.until && $0.end >= period.from }
        let local = during.filter { fault.regions.contains(self.name(of: $0.region)) }
        let calls = self.calls.filter {
            $0.span.from <= period.until && $0.span.until >= period.from
                && fault.regions.contains($0.region ?? "")
        }
        // Without a router, a request that never reached the gateway leaves no trace.
        let isTraceless = self.index == nil && (fault.mayHideRequests || !fault.cacheNodes.isEmpty)
        switch fault.kind {
        case .regionDown, .kill, .restart, .freeze, .disk:
            if !local.isEmpty
                || (fault.mayStopApplication || fault.mayHideRequests) && !calls.isEmpty
            {
                return true
            }
            let hasDelayed = fault.target != .serviceCopy && self.hasDelayed(by: outage, during)
            return hasDelayed ? true : isTraceless ? nil : false
        case .endpoint, .emptyDNS:
            if local.contains(where: { fault.shape == .slow || !$0.isGood }) { return true }
            if fault.mayHideRequests,
                calls.contains(where: {
                    $0.outcome != .responded || $0.status ?? 500 >= 400
                        || $0.reply?.result == .mismatch
                })
            {
                return true
            }
            return self.wasHit(local, during: period) ? true : isTraceless ? nil : false
        case .request: return self.wasHit(local, during: period)
        case .partition, .slow:
            return fault.regions.count == 1 && !local.isEmpty || self.hasCrossed(outage, during)
                || self.hasDelayed(by: outage, during) || self.hasOutrunWrites(in: outage, during)
        case .pauseReplication, .denyReplication:
            return self.hasDelayed(by: outage, during) || self.hasOutrunWrites(in: outage, during)
        case .pauseIndex: return local.contains { $0.index != nil }
        // A program may read a stream itself, which the history does not record.
        case .pauseStream:
            return self.run.observation.triggers.isEmpty ? nil : during.contains { !$0.isRead }
        case .clock:
            let writers = Set(during.filter { !$0.isRead }.map { $0.region })
            let mixesClocks = writers.count > 1 && local.contains { !$0.isRead }
            return self.hasSharedItem(writtenBy: local)
                || mixesClocks && self.hasFailedOver(in: outage, during)
        case .evacuation:
            return self.index == nil
                ? nil : self.calls.contains { fault.regions.contains($0.region ?? "") }
        case .surge: return true
        case .control, .other: return nil
        }
    }

    private func name(of region: RegionRank) -> String { self.run.names.regions[Int(region)] }

    private func wasHit(_ requests: [ClientAttempt], during period: HistoryInterval) -> Bool {
        let times = requests.times(until: self.run.span.until, lingering: 1_000_000) { _ in true }
        return self.run.faultHits.contains {
            period.from <= $0 && $0 <= period.until
                && times.overlaps(HistoryInterval($0, $0 + 1).extended(after: 1_000_000))
        }
    }

    /// Whether a copy called or used another region across the fault.
    private func hasCrossed(_ outage: Outage, _ requests: [ClientAttempt]) -> Bool {
        let isAcross = { (from: String, to: String) in
            from != to && outage.fault.regions.contains(from) && outage.fault.regions.contains(to)
        }
        let copyCalls = self.run.observation.routedCalls?.copyCalls ?? []
        return copyCalls.contains {
            outage.isActive(during: HistoryInterval($0.time, $0.time))
                && isAcross($0.source, $0.destination)
        }
            || requests.contains { request in
                let home = request.caller.flatMap(self.run.homeRegion) ?? request.region
                return isAcross(self.name(of: home), self.name(of: request.region))
            }
    }

    /// Whether a customer waited for replication, or used an item that it had not yet delivered.
    private func hasDelayed(by outage: Outage, _ during: [ClientAttempt]) -> Bool {
        let waitsForQuorum = during.contains {
            guard case .item(let key) = $0.target else { return false }
            return self.run.history.isInMRSCTable(key: Int(key.number))
        }
        if waitsForQuorum { return true }
        let sources = Set(self.requests.map { $0.region })
        let pending = PendingVersions(self.run) { route, span in
            outage.isActive(during: span) && sources.contains(route.from)
                && [route.from, route.to].contains {
                    outage.fault.regions.contains(self.name(of: $0))
                }
        }
        return self.requests.contains { $0.start >= outage.from && pending.mayAffect($0) }
    }

    /// Whether customers had to leave a region during a fault, or began to use another one.
    private func hasFailedOver(in outage: Outage, _ during: [ClientAttempt]) -> Bool {
        let period = HistoryInterval(outage.from, outage.until ?? .max)
        let usual = Set(self.requests.filter { $0.start < outage.from }.map { $0.region })
        let hasLeft = self.run.outages.contains { other in
            [.evacuation, .regionDown].contains(other.fault.kind) && other.isActive(during: period)
                && usual.contains { other.fault.regions.contains(self.name(of: $0)) }
        }
        return hasLeft || !usual.isEmpty && during.contains { !usual.contains($0.region) }
    }

    /// Whether customers failed over to a region that lacked writes which the fault held back.
    private func hasOutrunWrites(in outage: Outage, _ during: [ClientAttempt]) -> Bool {
        guard self.hasFailedOver(in: outage, during) else { return false }
        let writers = Set(self.requests.filter { !$0.isRead }.map { $0.region })
        return self.run.arrivals.traces.contains { route, traces in
            let ends = [route.from, route.to].map { self.name(of: $0) }
            guard writers.contains(route.from), ends.contains(where: outage.fault.regions.contains)
            else { return false }
            let pending = IntervalSet(traces.map { HistoryInterval($0.acknowledged, $0.visible) })
            return during.contains {
                $0.region == route.to && pending.overlaps(HistoryInterval($0.start, $0.start + 1))
            }
        }
    }

    /// Whether another region also wrote one of the items, so that timestamps decided their order.
    private func hasSharedItem(writtenBy local: [ClientAttempt]) -> Bool {
        let writes = { (requests: [ClientAttempt]) in
            Dictionary(grouping: requests.filter { !$0.isRead }) { $0.target }
        }
        let all = writes(self.requests)
        return writes(local).keys.contains { Set(all[$0, default: []].map { $0.region }).count > 1 }
    }
}
