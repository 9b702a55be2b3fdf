import Catalog
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import Raft
import RaftGroups

/// Exchanges heartbeats within the region, and lets nodes that lost their disk rejoin.
struct MembershipController {
    /// Identifies this run of the process.
    let boot: UInt64

    /// Sends a join request to every node of the region, since any of them may lead the catalog.
    func sendJoinRequests(_ context: inout NodeContext) {
        for peer in context.turn.peers.liveness.peers
        where context.turn.peers.isConnected(to: peer.node) {
            context.outbox.send(.join(boot: self.boot), to: peer.node)
        }
    }

    /// Sends a heartbeat to each peer in the region, if one is due.
    func sendHeartbeats(_ context: inout NodeContext) {
        if context.turn.peers.liveness.unresponsiveCount(now: context.turn.now) > 0 {
            context.timers.recordActivity(now: context.turn.now)
        }
        if context.timers.beginHeartbeatIfDue(now: context.turn.now) {
            // An isolated node still requests responses, but no lease.
            let isIsolated = context.turn.peers.liveness.isIsolated(now: context.turn.now)
            if isIsolated {
                context.turn.peers.liveness.recordHeartbeatWithoutLease(now: context.turn.now)
            }
            let boot = isIsolated ? 0 : self.boot
            for peer in context.turn.peers.liveness.peers {
                context.outbox.send(.heartbeat(sentAt: context.turn.now, boot: boot), to: peer.node)
            }
        }
    }

    func handleJoinRequest(from node: NodeID, boot: UInt64, _ context: inout NodeContext) {
        context.catalogLease.recordJoinRequest(from: node, now: context.turn.now)
        guard context.leadsCatalog(now: context.turn.now) else { return }
        // A registered process retries until it gets a response, and every leader returns the same
        // incarnation. A later process has lost another disk and gets a new one.
        if let incarnation = context.catalog.incarnation(of: node, boot: boot) {
            let response = Message.joinResponse(incarnation: incarnation, boot: boot)
            context.outbox.send(response, to: node)
            return
        }
        // The command may already be in flight; a duplicate has no effect.
        let current = context.catalog.currentReplica(on: node)
        let next = ReplicaID(node: node, incarnation: current.incarnation + 1)
        context.proposeToCatalog(.registerNode(next, boot: boot), .internalChange)
    }

    func handleHeartbeatResponse(from sender: NodeID, sentAt: Instant, _ context: inout NodeContext)
    {
        let now = context.turn.now
        context.turn.peers.liveness.recordHeartbeatResponse(from: sender, sentAt: sentAt, now: now)
        context.renewCatalogLease(acknowledgedBy: sender, sentAt: sentAt)
        // With a slow round trip, the lease could lapse between an idle node's heartbeats.
        if now.since(sentAt) > FailoverTiming.heartbeat { context.timers.recordActivity(now: now) }
    }

    /// Transfers leadership to the preferred replica once it is stable and caught up.
    ///
    /// Otherwise leaders would stay unbalanced after a failover.
    func restorePreferredLeader(
        _ group: RaftGroupReplica,
        to preferred: ReplicaID,
        _ context: inout NodeContext
    ) -> Bool {
        guard preferred != group.replica,
            !context.drain.isDraining(preferred.node, now: context.turn.now),
            let peer = context.turn.peers.liveness[preferred.node], peer.isConnected, !peer.isLost,
            context.turn.now.since(peer.aliveSince) > FailoverTiming.leaderReturnDelay,
            // With a stale catalog, the new leader would transfer it straight back.
            group.members.epoch <= context.catalog.version,
            let status = group.peers.first(where: { $0.peer == preferred }),
            status.isVoter, status.isConfirmed, group.isUpToDate(status, now: context.turn.now)
        else { return false }
        group.transferLeadership(to: preferred, &context.turn)
        return true
    }
}
