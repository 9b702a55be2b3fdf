import Catalog
import Placement
import Primitives
import Raft
import RaftGroups

/// Tracks replicas that move between the nodes of a region.
///
/// The catalog leader plans the moves. The leader of each moving group changes its members
/// (``DesiredMembership``), copies data at a limited rate (``RebalanceThrottle``) and reports its
/// progress.
struct RebalanceController {
    var rounds = RingReconciler()
    var traffic = RebalanceThrottle()

    /// Returns a progress report if one is due: promptly for a finished move, rarely otherwise.
    static func report(on move: Move, isDone: Bool, _ timers: NodeTimers) -> Message? {
        guard timers.isDue(every: isDone ? 2 : 25) else { return nil }
        return .moveReport(move.partition, since: move.since, isDone: isDone)
    }

    /// Returns the commands to propose if this node holds the catalog's leader lease.
    mutating func reconcile(
        _ catalog: Catalog,
        _ layout: ClusterLayout,
        _ groups: GroupTable,
        _ turn: borrowing Turn
    ) -> [RingCommand] {
        let (peers, now) = (turn.peers, turn.now)
        guard RingReconciler.isNeeded(catalog, layout), let group = groups[.catalog],
            group.hasLeaderLease(peers, now: now)
        else { return [] }
        let view = RingReconciler.NodeLiveness(
            present: group.inSyncMembers(peers).filter(catalog.isCurrent).map(\.node)
                .filter { peers.liveness.isResponsive($0, now: now) },
            absent: peers.liveness.unresponsiveNodes(for: RingLimits.timeout, now: now),
            voters: group.isChangingMembers ? nil : group.members.voters.map(\.node)
        )
        return self.rounds.reconcile(catalog, layout, view, now: now)
    }
}

extension Catalog {
    /// Whether a replica is being filled because its partition moves.
    @inline(__always) func isArriving(_ replica: ReplicaID, in group: GroupReplica) -> Bool {
        !self.moves.inFlight.isEmpty && self.moves[group.id]?.extraReplicas.contains(replica) == true
            && !group.members.voters.contains(replica)
    }
}
