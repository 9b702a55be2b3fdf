public import Primitives
public import Raft

/// Read-only access to a replica's state.
///
/// Stored properties of the Raft state are read in place. Computed ones go through `inout` helpers,
/// because a direct call would copy the whole state.
extension RaftGroupReplica {
    public var replica: ReplicaID { self.raft.id }
    public var term: Term { self.raft.term }
    /// The known leader, which may be this replica.
    public var leader: ReplicaID? { self.raft.leader }
    public var isLeader: Bool { self.raft.isLeader }
    public var isVoter: Bool { self.members.voters.contains(self.replica) }
    public var committed: LogIndex { self.raft.commitIndex }
    public var applied: LogIndex { self.raft.appliedIndex }
    public var members: Configuration { self.raft.configuration }
    /// The log index of the current configuration.
    public var membersIndex: LogIndex { self.raft.configurationIndex }
    public var waiterCount: Int { self.waiters.count }
    /// Whether the replica is receiving a snapshot.
    public var isInstalling: Bool { self.incomingSnapshot != nil }

    /// Whether the replica may serve eventually consistent reads.
    ///
    /// A replica that replaces a lost disk replays old states of the partition, so it serves only
    /// after it has caught up and become a voter.
    public var canServeReads: Bool {
        let isEarly = self.raft.bug == .readWhileFilled && !self.members.voters.isEmpty
        return (self.raft.isVoter || isEarly) && !self.isInstalling
    }

    /// Whether the replica is the leader and has applied all entries of earlier terms.
    public var isReadyLeader: Bool {
        guard let readyAt = self.raft.readyAt else { return false }
        return self.raft.appliedIndex >= readyAt
    }

    public var isChangingMembers: Bool {
        func readInPlace(_ raft: inout Replica) -> Bool { raft.isConfigurationPending }
        return readInPlace(&self.raft)
    }

    /// The other members as their leader sees them.
    public var peers: [Replica.PeerStatus] {
        func readInPlace(_ raft: inout Replica) -> [Replica.PeerStatus] {
            raft.peerStatuses
        }
        return readInPlace(&self.raft)
    }

    /// The group's members other than this replica, learners included.
    var otherMembers: [ReplicaID] {
        let members = self.raft.configuration
        return (members.voters + members.learners).filter { $0 != self.raft.id }
    }

    func findMember(on node: NodeID) -> ReplicaID? { self.otherMembers.first { $0.node == node } }

    func isLeadershipConfirmed(by peer: ReplicaID) -> Bool {
        func readInPlace(_ raft: inout Replica) -> Bool {
            raft.isLeadershipConfirmed(by: peer)
        }
        return readInPlace(&self.raft)
    }

    // MARK: Leadership

    /// Returns the time since this leader last had contact with a majority, or nil if it never had.
    public func timeSinceQuorumContact(_ peers: ClusterPeers, now: Instant) -> Nanoseconds? {
        let members = self.raft.configuration
        let contacts = members.voters.compactMap { voter -> Instant? in
            guard voter != self.raft.id, let peer = peers.liveness[voter.node] else { return nil }
            // A peer that has not confirmed since reconnecting may have lost its disk.
            guard !self.isLeadershipConfirmed(by: voter), let goneAt = peer.goneAt else {
                return peer.lastContact
            }
            return min(goneAt, peer.lastContact)
        }.sorted(by: >)
        let needed = members.majority - 1
        guard needed > 0 else { return 0 }
        guard contacts.count >= needed else { return nil }
        return now.since(max(contacts[needed - 1], self.leadsSince ?? .zero))
    }

    /// Returns whether this is a ready leader in recent contact with a majority.
    ///
    /// This is weaker than a lease. On slow links a leader never holds a lease but still serves
    /// writes.
    public func isActiveLeader(_ peers: ClusterPeers, now: Instant) -> Bool {
        guard self.isReadyLeader, let silence = self.timeSinceQuorumContact(peers, now: now) else {
            return false
        }
        return silence <= FailoverTiming.failureTimeout
    }

    // MARK: The log

    /// The ends of the log: the entry before its first, and its last.
    public var logBounds: (base: LogPosition, last: LogPosition) {
        func readInPlace(_ raft: inout Replica) -> (LogPosition, LogPosition) {
            (raft.base, raft.last)
        }
        return readInPlace(&self.raft)
    }

    /// The term of a log entry, or nil when the log does not show it.
    public func term(at index: LogIndex) -> Term? {
        func readInPlace(_ raft: inout Replica) -> Term? {
            raft.term(at: index, self.stored.log)
        }
        return readInPlace(&self.raft)
    }

    public func entries(from first: LogIndex, through last: LogIndex) -> [Entry]? {
        func readInPlace(_ raft: inout Replica) -> [Entry]? {
            raft.entries(from: first, through: last, self.stored.log)
        }
        return readInPlace(&self.raft)
    }
}

/// A snapshot of one replica's Raft state, for comparing the replicas of a group.
public struct RaftReplicaView: Sendable {
    /// The replica's slot, valid until the node's next step.
    public var slot: Int
    public var id: PartitionID
    public var replica: ReplicaID
    public var term: Term
    public var isLeader: Bool
    public var isLeaderReady: Bool
    public var leader: ReplicaID?
    /// The candidate that the replica has voted for in its term.
    public var vote: ReplicaID?
    public var commit: LogIndex
    public var applied: LogIndex
    public var base: LogPosition
    public var last: LogPosition
    /// Whether the replica is receiving a snapshot.
    public var isInstalling: Bool
    /// The number of times that an installed or abandoned snapshot reset the replica.
    public var installs: UInt32
    public var canServeReads: Bool

    public init(_ group: RaftGroupReplica) {
        let ends = group.logBounds
        self.slot = group.slot
        self.id = group.id
        self.replica = group.raft.id
        self.term = group.raft.term
        self.isLeader = group.raft.isLeader
        self.isLeaderReady = group.isReadyLeader
        self.leader = group.raft.leader
        self.vote = group.raft.votedFor
        self.commit = group.raft.commitIndex
        self.applied = group.raft.appliedIndex
        self.base = ends.base
        self.last = ends.last
        self.isInstalling = group.incomingSnapshot != nil
        self.installs = group.snapshotInstallCount
        self.canServeReads = group.canServeReads
    }
}
