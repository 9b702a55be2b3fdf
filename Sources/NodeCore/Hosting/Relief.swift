import Consensus
import Groups
import Primitives

/// A node that is about to stop, and shall lead nothing by then.
///
/// Every node of its region is told: the one hands over what it leads, and the others neither give
/// it back nor ask it who leads. So nobody waits for a lease to end, and no write is under way
/// there when it stops.
struct Relief {
    private var node: NodeID?
    /// It ends by itself, because whoever asked for it may be gone.
    private var until = Instant.zero

    mutating func begin(of node: NodeID, until: Instant) {
        self.node = node
        self.until = until
    }

    func covers(_ node: NodeID, now: Instant) -> Bool { node == self.node && now < self.until }

    /// Hands over every group that has a voter with all that is committed; others wait for a later
    /// tick.
    ///
    /// - Returns: the groups that were handed over.
    func handOver(_ groups: GroupTable, _ turn: inout Turn) -> [GroupReplica] {
        var handed: [GroupReplica] = []
        for case let group? in groups.slots where group.serves {
            guard !group.isChangingMembers, !group.isHandingOver else { continue }
            let successors = group.peers.filter { status in
                status.isVoter && status.isConfirmed && status.match >= group.committed
                    && turn.peers.isReachable(status.peer.node, now: turn.now)
            }
            guard !successors.isEmpty else { continue }
            group.handOver(to: successors[handed.count % successors.count].peer, &turn)
            handed.append(group)
        }
        return handed
    }
}

extension Node {
    /// The groups that are led here, and have another voter that could.
    public var transferableCount: Int {
        self.groups.slots.count { group in
            group.map { $0.isLeader && $0.members.voters.count > 1 } ?? false
        }
    }
}
