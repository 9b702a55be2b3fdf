import Checkers
public import History

/// The data that separates Atoll's overhead from the configured replication lag.
extension RunMeasurements {
    /// For each route, the span from each write's acknowledgement to its visibility, or to `.max`.
    ///
    /// The spans are in acknowledgement order, and exclude strongly consistent (MRSC) tables.
    public var replicationSpans: [(route: ReplicationRoute, spans: [ClosedRange<HistoryTime>])] {
        self.arrivals.routes.map { route in
            (
                route,
                self.arrivals[route].filter(self.isEventuallyConsistent).map {
                    $0.acknowledged...$0.visible
                }
            )
        }
    }

    /// Returns the run as if each of ``replicationSpans`` had ended at the time that `arrival`
    /// gives.
    public func withReplicationArrivalTimes(
        _ arrival: (ReplicationRoute, ClosedRange<HistoryTime>) -> HistoryTime
    ) -> RunMeasurements {
        var copy = self
        copy.arrivals.replaceArrivalTimes { route, trace, end in
            self.isEventuallyConsistent(trace)
                ? arrival(route, trace.acknowledged...end) : end
        }
        return copy
    }

    private func isEventuallyConsistent(_ trace: WriteReplicationTiming) -> Bool {
        !self.history.isInMRSCTable(key: Int(self.history.operationAtRow(trace.row).key.number))
    }
}
