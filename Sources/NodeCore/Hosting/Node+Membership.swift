import Catalog
import Consensus
import Groups
import Placement
import Primitives
import Service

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

    /// One step of every group led here towards the members that the catalog names.
    mutating func reconcileMembers() {
        for case let group? in self.groups.slots where group.serves && !group.isChangingMembers {
            guard let wish = MemberWish(of: group.id, self.catalog) else { continue }
            if !self.regroup(group, wish) { self.returnLeadership(group, to: wish.voters[0]) }
        }
    }

    /// Takes the next step of a group that serves here and has no change of members under way.
    ///
    /// - Returns: whether there was one.
    mutating func regroup(_ group: GroupReplica, _ wish: MemberWish) -> Bool {
        guard !wish.isSettled(group.members) else { return false }
        let step = wish.step(
            from: group.members,
            leader: group.replica,
            whole: self.wholeMembers(of: group),
            isCurrent: self.catalog.isCurrent
        )
        switch step {
        case nil: return false
        case .propose(let members): group.propose(members, &self.turn)
        case .handOver(let successor): group.handOver(to: successor, &self.turn)
        }
        self.settle(group)
        return true
    }

    /// The members that hold the log of a group which is led here, and answer.
    func wholeMembers(of group: GroupReplica) -> [ReplicaID] {
        let peers = group.peers.filter {
            $0.isLevel && $0.isConfirmed && $0.match >= group.membersIndex
                && self.turn.peers.isConnected(to: $0.peer.node)
        }
        return [group.replica] + peers.map(\.peer)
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
