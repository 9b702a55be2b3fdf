import Catalog
import DynamoAPI
import Placement
import Primitives
import Raft
import RaftGroups

/// Reconciles the members of each group with the catalog.
///
/// A node that lost its disk restarts empty and gets a new incarnation from the catalog leader. It
/// rejoins its groups as a learner and becomes a voter once it has caught up.
extension Node {
    /// Sends a join request to every node of the region, since any of them may lead the catalog.
    mutating func sendJoinRequests() {
        for peer in self.turn.peers.liveness.peers where self.turn.peers.isConnected(to: peer.node)
        {
            self.outbox.send(.join(boot: self.boot), to: peer.node)
        }
    }

    mutating func handleJoinRequest(from node: NodeID, boot: UInt64) {
        // A node without its disk leads nothing. A replica that started following the old process
        // after its last heartbeat could not detect the restart from the next heartbeat.
        self.handleNodeRestarted(node)
        guard self.leadsCatalog(now: self.turn.now) else { return }
        // A registered process retries until it gets a response, and every leader returns the same
        // incarnation. A later process has lost another disk and gets a new one.
        if let incarnation = self.catalog.incarnation(of: node, boot: boot) {
            let response = Message.joinResponse(incarnation: incarnation, boot: boot)
            self.outbox.send(response, to: node)
            return
        }
        // The command may already be in flight; a duplicate has no effect.
        let current = self.catalog.currentReplica(on: node)
        let next = ReplicaID(node: node, incarnation: current.incarnation + 1)
        self.proposeToCatalog(.registerNode(next, boot: boot), .internalChange)
    }

    mutating func handleJoinResponse(incarnation: UInt32, boot: UInt64) {
        guard self.identity == nil, boot == self.boot else { return }
        self.identity = ReplicaID(node: self.settings.id, incarnation: incarnation)
        for origin in self.requests.abandonAll() { self.fail(origin, .internalServer) }
        self.outbox.add(.adoptIncarnation(incarnation))
        _ = self.createReplica(.catalog, members: .none)
    }

    /// Whether the host is about to replace this node with a new one that knows none of its
    /// requests.
    var isReplaced: Bool { self.settings.incarnation == 0 && self.identity != nil }

    // MARK: Members

    mutating func applyLayout(_ layout: ClusterLayout) {
        guard layout.version > self.settings.layout.version else { return }
        let gone = layout.members.filter { $0.state == .gone && self.outbox.isMember($0.id) }
        self.settings.layout = layout
        self.reconciler.former = layout.former
        self.outbox.updateMembers(layout)
        self.turn.peers.addNodes(from: layout, now: self.turn.now)
        for member in gone { self.handleConnectionClosed(member.id) }
        self.updateStableMembers()
    }

    /// Excludes joining and leaving nodes, which may be permanently dead, from isolation checks.
    mutating func updateStableMembers() {
        self.turn.peers.liveness.setStableMembers { [nodeList = self.catalog.nodeList, outbox = self.outbox] in
            nodeList[$0]?.phase == .settled && outbox.isMember($0)
        }
    }

    /// Moves each locally led group one step toward its desired members and preferred leader.
    mutating func reconcileMembers() {
        for case let group? in self.groups.slots where group.isReadyLeader && !group.isChangingMembers {
            guard let desired = DesiredMembership(of: group.id, self.catalog) else { continue }
            if group.reconcileMembers(toward: desired, self.catalog, &self.turn) {
                self.finishStep(of: group)
            } else {
                self.returnLeadership(group, to: desired.voters[0])
            }
        }
    }

    /// Advances replica moves on every tick, to minimize the time with an even number of voters.
    mutating func advanceMoves() {
        guard !self.catalog.nodeList.isBalanced else { return }
        self.rebalancer.traffic.tick(bytesPerSecond: self.settings.moveBytesPerSecond * self.turn.copySpeedup)
        self.resumeSnapshots()
        for id in [.catalog] + self.catalog.moves.inFlight.map(\.partition) {
            guard let group = self.groups[id], group.isReadyLeader, !group.isChangingMembers,
                let desired = DesiredMembership(of: id, self.catalog)
            else { continue }
            let isDone = desired.isMet(by: group.members)
            if group.reconcileMembers(toward: desired, self.catalog, &self.turn) { self.finishStep(of: group) }
            guard let move = self.catalog.moves[id],
                let report = RebalanceController.report(on: move, isDone: isDone, self.timers)
            else { continue }
            self.sendToCatalogLeader(report)
        }
    }

    // MARK: Leaders

    /// Transfers every local leadership; a group without a successor is retried on a later tick.
    mutating func transferAllLeaderships() {
        for case (let number, let group?) in self.groups.slots.enumerated() {
            guard let successor = LeadershipDrain.successor(in: group, self.turn, number: number) else {
                continue
            }
            group.transferLeadership(to: successor, &self.turn)
            self.finishStep(of: group)
        }
    }

    /// The number of locally led groups that have another voter.
    public var transferableCount: Int {
        self.groups.slots.count { group in
            group.map { $0.isLeader && $0.members.voters.count > 1 } ?? false
        }
    }

    /// Transfers leadership to the preferred replica once it is stable and caught up.
    ///
    /// Otherwise leaders would stay unbalanced after a failover.
    private mutating func returnLeadership(_ group: GroupReplica, to preferred: ReplicaID) {
        guard preferred != group.replica, !self.drain.isDraining(preferred.node, now: self.turn.now),
            let peer = self.turn.peers.liveness[preferred.node], peer.isConnected, !peer.isLost,
            self.turn.now.since(peer.aliveSince) > NodeTiming.returnDelay,
            // With a stale catalog, the new leader would transfer it straight back.
            group.members.epoch <= self.catalog.version,
            let status = group.peers.first(where: { $0.peer == preferred }),
            status.isVoter, status.isConfirmed, status.match >= group.committed
        else { return }
        group.transferLeadership(to: preferred, &self.turn)
        self.finishStep(of: group)
    }
}
