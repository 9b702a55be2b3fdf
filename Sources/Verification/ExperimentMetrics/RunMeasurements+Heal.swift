import History

/// A regional outage during which service did not return.
public struct UnmitigatedOutage: Sendable {
    public let text: String
    /// Whether the router had begun to serve some customers from another region.
    public let hasPartialFailover: Bool
}

extension RunMeasurements {
    /// Returns an outage whose downtime only its heal ended, so that its length decided the RTO.
    public func unmitigatedOutage(_ subject: MetricSelector) -> UnmitigatedOutage? {
        let downtimes = self.measureDowntimes(subject)
        let found = self.outages.compactMap { outage -> UnmitigatedOutage? in
            let regions = self.affectedRegions(in: outage)
            guard let heal = outage.until, !regions.isEmpty, outage.fault.kind != .restart else {
                return nil
            }
            let span = HistoryInterval(outage.from, heal)
            let lasting = downtimes.filter { downtime in
                // A request that began just before the heal may still have been served in time.
                downtime.certain.parts(in: span).contains {
                    3 * $0.length >= span.length
                        && $0.until + ClientAttempt.timeout + Downtime.precision >= heal
                }
            }
            guard !lasting.isEmpty else { return nil }
            let hasMoved = lasting.allSatisfy {
                self.hasMovedCustomers(of: $0.route, from: regions, during: span)
            }
            return UnmitigatedOutage(text: outage.text, hasPartialFailover: hasMoved)
        }
        return found.first { !$0.hasPartialFailover } ?? found.first
    }

    /// Whether a location that had failed in some regions was later served in another.
    private func hasMovedCustomers(
        of name: String?,
        from regions: [RegionRank],
        during span: HistoryInterval
    ) -> Bool {
        let moves = self.routes ?? []
        guard let move = moves.first(where: { $0.kind == .redirected && $0.time >= span.from })
        else { return false }
        let all = self.routed?.allRoutes ?? []
        let named = all.filter { $0.name == name }
        return (named.isEmpty ? all : named).contains { route in
            let calls = zip(route.calls, route.attempts).filter { $1.start < span.until }
            let failed = Set(calls.filter { !$1.isGood }.map { $0.0.origin?.location })
            return calls.contains {
                $1.start >= move.time && $1.tookEffect && !regions.contains($1.region)
                    && failed.contains($0.origin?.location)
            }
        }
    }
}
