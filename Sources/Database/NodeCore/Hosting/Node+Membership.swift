import Catalog
import DynamoAPI
import Placement
import Primitives
import Raft
import RaftGroups

/// Groups follow the members that the catalog names.
///
/// A node that lost its disk comes back empty, gets a new incarnation from the catalog's leader,
/// and takes its former places in every group as a learner that becomes a voter once caught up.
extension Node {
    /// Asks every node of the region to be let in again; one of them leads the catalog.
    mutating func askToJoin() {
        for peer in self.turn.peers.liveness.peers where self.turn.peers.isConnected(to: peer.node)
        {
            self.outbox.send(.join(boot: self.boot), to: peer.node)
        }
    }

    mutating func nodeAsksToJoin(_ node: NodeID, boot: UInt64) {
        // Without its disk it leads nothing. Who began to follow its former process after that had
        // greeted last cannot tell from the next greeting that it is another one.
        self.nodeRestarted(node)
        guard self.leadsCatalog(now: self.turn.now) else { return }
        // A process that was registered asks again until an answer arrives, and every leader gives
        // it the same one. A later process of the node has lost another disk: it gets a new name.
        if let incarnation = self.catalog.incarnation(of: node, boot: boot) {
            let welcome = Message.welcome(incarnation: incarnation, boot: boot)
            self.outbox.send(welcome, to: node)
            return
        }
        // It may be on its way already; the second command changes nothing.
        let current = self.catalog.current(node)
        let next = ReplicaID(node: node, incarnation: current.incarnation + 1)
        self.proposeToCatalog(.registerNode(next, boot: boot), .internalChange)
    }

    mutating func welcomed(_ incarnation: UInt32, boot: UInt64) {
        guard self.identity == nil, boot == self.boot else { return }
        self.identity = ReplicaID(node: self.settings.id, incarnation: incarnation)
        for origin in self.requests.abandon() { self.fail(origin, .internalServer) }
        self.outbox.add(.adoptIncarnation(incarnation))
        _ = self.found(.catalog, .none)
    }

    /// Its host goes on with another node in this one's place, which knows of no request.
    var isReplaced: Bool { self.settings.incarnation == 0 && self.identity != nil }

    // MARK: Members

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

    /// One step of every group led here towards the members that the catalog names.
    mutating func reconcileMembers() {
        for case let group? in self.groups.slots where group.serves && !group.isChangingMembers {
            guard let wish = MemberWish(of: group.id, self.catalog) else { continue }
            if group.approach(wish, self.catalog, &self.turn) {
                self.settle(group)
            } else {
                self.returnLeadership(group, to: wish.voters[0])
            }
        }
    }

    /// Every tick, so that a group has an even number of voters for no longer than it must.
    mutating func tendMoves() {
        guard !self.catalog.roster.isAtRest else { return }
        self.moving.traffic.tick(bytesPerSecond: self.settings.moveBytesPerSecond * self.turn.haste)
        self.resumeSnapshots()
        for id in [.catalog] + self.catalog.moves.underWay.map(\.partition) {
            guard let group = self.groups[id], group.serves, !group.isChangingMembers,
                let wish = MemberWish(of: id, self.catalog)
            else { continue }
            let isDone = wish.isMet(by: group.members)
            if group.approach(wish, self.catalog, &self.turn) { self.settle(group) }
            guard let move = self.catalog.moves[id],
                let report = MoveDesk.report(on: move, isDone: isDone, self.rhythm)
            else { continue }
            self.tellCatalog(report)
        }
    }

    // MARK: Leaders

    /// Hands over what is led here; a group without a successor waits for a later tick.
    mutating func handOverAll() {
        for case (let number, let group?) in self.groups.slots.enumerated() {
            guard let successor = Relief.successor(in: group, self.turn, number: number) else {
                continue
            }
            group.handOver(to: successor, &self.turn)
            self.settle(group)
        }
    }

    /// The groups that are led here, and have another voter that could.
    public var transferableCount: Int {
        self.groups.slots.count { group in
            group.map { $0.isLeader && $0.members.voters.count > 1 } ?? false
        }
    }

    /// Hands leadership to the replica that the map prefers, once its node has been up for a while
    /// and holds the whole log: after a failure leaders would otherwise stay where they fled to.
    private mutating func returnLeadership(_ group: GroupReplica, to preferred: ReplicaID) {
        guard preferred != group.replica, !self.relief.covers(preferred.node, now: self.turn.now),
            let peer = self.turn.peers.liveness[preferred.node], peer.isConnected, !peer.isLost,
            self.turn.now.since(peer.greetedSince) > NodeTiming.returnDelay,
            // By an older catalog it would be handed back.
            group.members.epoch <= self.catalog.version,
            let status = group.peers.first(where: { $0.peer == preferred }),
            status.isVoter, status.isConfirmed, status.match >= group.committed
        else { return }
        group.handOver(to: preferred, &self.turn)
        self.settle(group)
    }
}
