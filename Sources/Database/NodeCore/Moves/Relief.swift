import Primitives
import Raft
import RaftGroups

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

    /// Who is to lead a group next: a voter with all that is committed, each in turn.
    static func successor(in group: GroupReplica, _ turn: borrowing Turn, number: Int) -> ReplicaID?
    {
        guard group.serves, !group.isChangingMembers, !group.isHandingOver else { return nil }
        var fit: [ReplicaID] = []
        for status in group.peers where status.isVoter && status.isConfirmed {
            guard status.match >= group.committed,
                turn.peers.isReachable(status.peer.node, now: turn.now)
            else { continue }
            fit.append(status.peer)
        }
        return fit.isEmpty ? nil : fit[number % fit.count]
    }
}
