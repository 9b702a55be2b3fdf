public import Primitives
public import Raft

/// A peer that is given a snapshot, and has to go on from the log behind it.
struct Refill {
    let peer: ReplicaID
    /// The items that it is given are as of this entry.
    let applied: LogIndex
    let beganAt: Instant
    /// Until when it may take to catch up; nil while the snapshot is on its way.
    var until: Instant?
}

/// The leader's side of snapshots: it keeps what is written while one is on its way.
///
/// Else a partition that takes longer to send than its log lasts would be sent again and again, for
/// as long as clients write.
extension GroupReplica {
    public func snapshotBegan(to peer: ReplicaID, asOf applied: LogIndex, now: Instant) {
        self.refills.removeAll { $0.peer == peer }
        self.refills.append(Refill(peer: peer, applied: applied, beganAt: now))
    }

    /// A snapshot for a peer arrived, or did not.
    public func snapshotEnded(to peer: ReplicaID, succeeded: Bool, now: Instant) {
        self.raft.snapshotEnded(to: peer)
        guard succeeded else { return self.refills.removeAll { $0.peer == peer } }
        guard let place = self.refills.firstIndex(where: { $0.peer == peer }) else { return }
        // Who is slower than the clients must not have the log kept for ever.
        let took = now.since(self.refills[place].beganAt)
        self.refills[place].until = now + took + GroupTiming.snapshotPatience
    }

    /// Lets go of those for whom what every follower is left is enough, or whose time is over.
    func endRefills(retained: UInt64, now: Instant) {
        let (peers, applied) = (self.peers, self.raft.appliedIndex.value)
        self.refills.removeAll { refill in
            guard let until = refill.until else { return false }
            guard let peer = peers.first(where: { $0.peer == refill.peer }) else { return true }
            return until <= now || peer.match.value + retained >= applied
        }
    }
}
