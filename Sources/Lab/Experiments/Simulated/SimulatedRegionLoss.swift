import ExperimentMetrics
import History
import Primitives
import Topology

/// Cuts a simulated history short, so that a lost region never comes back in it.
///
/// A simulation always heals its faults and checks convergence at the end. The cut drops all of
/// that. It also drops the requests just before it, so that the other writes can reach every
/// surviving region.
struct SimulatedRegionLoss {
    /// The clients' last request starts before this time.
    let trafficEnd: HistoryTime
    let cut: HistoryTime

    /// Returns the time that the dropped requests take up.
    static func replicationGracePeriod(for plan: ExperimentPlan) -> Nanoseconds {
        .seconds(2) + plan.topology.replication.longest
    }

    func eventsWithoutLateRequests(of history: History) -> [HistoryEvent] {
        var droppedRequests: Set<UInt64> = []
        var droppedWrites: Set<InternedWriteID> = []
        return history.events.filter { event in
            switch event {
            case .invoke(let invocation):
                guard invocation.time >= self.trafficEnd else { return true }
                droppedRequests.insert(invocation.id)
                if let write = invocation.write { droppedWrites.insert(write) }
                return false
            case .ok(let completion): return !droppedRequests.contains(completion.id)
            case .fail(let rejection): return !droppedRequests.contains(rejection.id)
            case .info(let unknown): return !droppedRequests.contains(unknown.id)
            case .responseDropped(let departure), .abandoned(let departure):
                return !droppedRequests.contains(departure.id)
            case .apply(let application):
                let isDropped = application.write.name.map(droppedWrites.contains) ?? false
                return application.time ?? 0 < self.cut && !isDropped
            case .delivery(let delivery): return delivery.time < self.cut
            case .pageRequest, .row, .page, .final, .settled: return false
            case .table, .disassociate, .replicaDeletion, .regions, .fault, .heal, .note:
                return true
            }
        }
    }
}

extension ExperimentPlan {
    /// How long simulated clients continue after the last step if a region is lost permanently.
    var simulatedRecoveryWait: Nanoseconds {
        let wait = ExperimentLimits.recoveryWait
        return min(max((self.recoveryLimit ?? 0) + .seconds(2), wait.lowerBound), wait.upperBound)
    }
}
