import History

/// Whether the services met an empty DNS record.
extension RunMeasurements {
    /// Why an `empty-dns` fault has tested nothing, although services used its region meanwhile.
    ///
    /// A connection pool can hide the whole of a short fault, but not an outage of hours.
    public var unmetEmptyRecordReason: String? {
        self.outages.first { outage in
            guard outage.fault.kind == .emptyDNS else { return false }
            let regions = self.affectedRegions(in: outage)
            let requests = self.attempts.filter {
                regions.contains($0.region) && outage.from <= $0.start
                    && $0.start <= outage.until ?? .max
            }
            // The history lacks the failed lookups of the global endpoint's clients.
            return !requests.isEmpty
                && requests.allSatisfy { $0.caller != nil && !self.isFailedLookup($0) }
        }.map {
            "no service met \"\($0.text)\": each had an open connection or a cached address; "
                + "let them reconnect during the fault, or use endpoint --shape refuse, which "
                + "fails open connections too"
        }
    }

    /// Whether a request failed because its region's DNS record was empty.
    func isFailedLookup(_ attempt: ClientAttempt) -> Bool {
        attempt.error.map { self.names.displayName($0) } == RecordedFault.failedLookupError
    }
}
