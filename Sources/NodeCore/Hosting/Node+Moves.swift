import Catalog
import Consensus
import Groups
import Placement
import Primitives

/// Nodes come and go: the catalog's leader plans (`RingRounds`), the leader of each moving group
/// changes its members (``MemberWish``) and reports, and every node follows its catalog.
extension Node {
    mutating func take(_ layout: ClusterLayout) {
        guard layout.version > self.settings.layout.version else { return }
        let gone = layout.members.filter { $0.standing == .gone && self.outbox.lists($0.id) }
        self.settings.layout = layout
        self.rounds.former = layout.former
        self.outbox.follow(layout)
        self.turn.peers.follow(layout, now: self.turn.now)
        for member in gone { self.streamClosed(member.id) }
        self.followRoster()
    }

    /// A node that comes or goes may be dead for good: its silence isolates nobody.
    mutating func followRoster() {
        self.turn.peers.liveness.rely { [roster = self.catalog.roster, outbox = self.outbox] in
            roster[$0]?.phase == .settled && outbox.lists($0)
        }
    }

    /// Whether a replica is being filled because its partition moves.
    @inline(__always) func isArriving(_ replica: ReplicaID, in group: GroupReplica) -> Bool {
        !self.catalog.moves.underWay.isEmpty
            && self.catalog.moves[group.id]?.guests.contains(replica) == true
            && !group.members.voters.contains(replica)
    }

    /// Every tick, so that a group has an even number of voters for no longer than it must.
    mutating func tendMoves() {
        guard !self.catalog.roster.isAtRest else { return }
        self.traffic.tick(bytesPerSecond: self.settings.moveBytesPerSecond)
        // The one that has waited longest goes first, so that each has its turn.
        let held = self.outgoingSnapshots.ids(where: \.isHeld).sorted {
            self.outgoingSnapshots[$0]!.deadline < self.outgoingSnapshots[$1]!.deadline
        }
        for stream in held { self.sendChunk(stream) }
        for id in [.catalog] + self.catalog.moves.underWay.map(\.partition) {
            guard let group = self.groups[id], group.serves, !group.isChangingMembers,
                let wish = MemberWish(of: id, self.catalog)
            else { continue }
            let isDone = wish.isMet(by: group.members)
            _ = self.regroup(group, wish)
            guard let move = self.catalog.moves[id], self.rhythm.isDue(every: isDone ? 2 : 25)
            else { continue }
            self.tellCatalog(.moveReport(id, since: move.since, isDone: isDone))
        }
    }

    /// A round of the catalog's leader.
    mutating func reconcileRing() {
        let now = self.turn.now
        guard RingRounds.isNeeded(self.catalog, self.settings.layout), self.leadsCatalog(now: now),
            let group = self.groups[.catalog]
        else { return }
        let answering = self.wholeMembers(of: group).filter(self.catalog.isCurrent).map(\.node)
            .filter { self.turn.peers.liveness.answers($0, now: now) }
        let isDecided = !group.isChangingMembers
        let view = RingRounds.View(
            present: answering,
            absent: self.silentNodes(for: RingLimits.patience, now: now),
            voters: isDecided ? group.members.voters.map(\.node) : nil
        )
        for command in self.ringRounds.round(self.catalog, self.settings.layout, view, now: now) {
            self.proposeToCatalog(.ring(command), .internalChange)
        }
    }

    /// The nodes of the region that have not shown for so long that they hear this one.
    func silentNodes(for span: Nanoseconds, now: Instant) -> [NodeID] {
        self.turn.peers.liveness.peers.filter { now.since($0.acknowledgedAt) > span }.map(\.node)
    }
}
