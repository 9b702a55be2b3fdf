import Catalog
import Placement
import Primitives
import Raft
import RaftGroups

/// One node's part in the moves of its region.
///
/// The catalog's leader plans them (`RingRounds`). The leader of each moving group changes its
/// members (``MemberWish``), fills the new ones at a pace (``MoveTraffic``) and reports.
struct MoveDesk {
    var rounds = RingRounds()
    var traffic = MoveTraffic()

    /// What the leader of a group tells the catalog's now, if anything: soon when it is done, else
    /// only to show that it is at work.
    static func report(on move: Move, isDone: Bool, _ rhythm: Rhythm) -> Message? {
        guard rhythm.isDue(every: isDone ? 2 : 25) else { return nil }
        return .moveReport(move.partition, since: move.since, isDone: isDone)
    }

    /// What is to be proposed to the catalog, if its replica here leads alone.
    mutating func round(
        _ catalog: Catalog,
        _ layout: ClusterLayout,
        _ groups: GroupTable,
        _ turn: borrowing Turn
    ) -> [RingCommand] {
        let (peers, now) = (turn.peers, turn.now)
        guard RingRounds.isNeeded(catalog, layout), let group = groups[.catalog],
            group.leadsAlone(peers, now: now)
        else { return [] }
        let view = RingRounds.View(
            present: group.wholeMembers(peers).filter(catalog.isCurrent).map(\.node)
                .filter { peers.liveness.answers($0, now: now) },
            absent: peers.liveness.silentNodes(for: RingLimits.patience, now: now),
            voters: group.isChangingMembers ? nil : group.members.voters.map(\.node)
        )
        return self.rounds.round(catalog, layout, view, now: now)
    }
}

extension Catalog {
    /// Whether a replica is being filled because its partition moves.
    @inline(__always) func isArriving(_ replica: ReplicaID, in group: GroupReplica) -> Bool {
        !self.moves.underWay.isEmpty && self.moves[group.id]?.guests.contains(replica) == true
            && !group.members.voters.contains(replica)
    }
}
