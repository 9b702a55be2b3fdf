public import Primitives
public import Raft

/// What a node may ask of its replicas.
///
/// Parts of the consensus are read where they lie; to ask it for a computed value copies it whole,
/// which the helpers that take it by reference avoid.
extension GroupReplica {
    public var replica: ReplicaID { self.raft.id }
    public var term: Term { self.raft.term }
    /// Whom to ask; itself while it leads.
    public var leader: ReplicaID? { self.raft.leader }
    public var isLeader: Bool { self.raft.isLeader }
    public var isVoter: Bool { self.members.voters.contains(self.replica) }
    public var committed: LogIndex { self.raft.commitIndex }
    public var applied: LogIndex { self.raft.appliedIndex }
    public var members: Configuration { self.raft.configuration }
    /// The entry that named them.
    public var membersIndex: LogIndex { self.raft.configurationIndex }
    public var waiterCount: Int { self.waiters.count }
    /// Its contents are on their way in a snapshot.
    public var isInstalling: Bool { self.incoming != nil }

    /// Whether eventually consistent reads may be answered from what it holds.
    ///
    /// One that replaces a lost disk goes through all that its partition ever was, and has a vote
    /// only when it has arrived.
    public var answersReads: Bool {
        let isEarly = self.raft.bug == .readWhileFilled && !self.members.voters.isEmpty
        return (self.raft.isVoter || isEarly) && !self.isInstalling
    }

    /// It leads and has applied all that its predecessors did.
    public var serves: Bool {
        guard let readyAt = self.raft.readyAt else { return false }
        return self.raft.appliedIndex >= readyAt
    }

    public var isChangingMembers: Bool {
        func ask(_ raft: inout Replica) -> Bool { raft.isConfigurationPending }
        return ask(&self.raft)
    }

    /// The other members as their leader sees them.
    public var peers: [Replica.PeerStatus] {
        func ask(_ raft: inout Replica) -> [Replica.PeerStatus] { raft.peerStatuses }
        return ask(&self.raft)
    }

    /// The group's members other than this replica, learners included.
    var others: [ReplicaID] {
        let members = self.raft.configuration
        return (members.voters + members.learners).filter { $0 != self.raft.id }
    }

    func member(on node: NodeID) -> ReplicaID? { self.others.first { $0.node == node } }

    func isConfirmed(by peer: ReplicaID) -> Bool {
        func ask(_ raft: inout Replica) -> Bool { raft.isConfirmed(by: peer) }
        return ask(&self.raft)
    }

    // MARK: How the group is led

    /// For how long no majority can have followed the leader here, which goes on as one; nil when
    /// too few were ever heard.
    public func silence(_ peers: Peers, now: Instant) -> Nanoseconds? {
        let members = self.raft.configuration
        let heard = members.voters.compactMap { voter -> Instant? in
            guard voter != self.raft.id, let peer = peers.liveness[voter.node] else { return nil }
            // Who has not confirmed since may have come back without the disk.
            guard !self.isConfirmed(by: voter), let goneAt = peer.goneAt else {
                return peer.heardAt
            }
            return min(goneAt, peer.heardAt)
        }.sorted(by: >)
        let needed = members.majority - 1
        guard needed > 0 else { return 0 }
        guard heard.count >= needed else { return nil }
        return now.since(max(heard[needed - 1], self.leadsSince ?? .zero))
    }

    /// Whether the group is led here as far as anybody can tell; on slow links no leader ever holds
    /// a lease, and writes are served all the same.
    public func leads(_ peers: Peers, now: Instant) -> Bool {
        guard self.serves, let silence = self.silence(peers, now: now) else { return false }
        return silence <= NodeTiming.silence
    }

    // MARK: The log

    /// The ends of the log: the entry before its first, and its last.
    public var logEnds: (base: LogPosition, last: LogPosition) {
        func ask(_ raft: inout Replica) -> (LogPosition, LogPosition) { (raft.base, raft.last) }
        return ask(&self.raft)
    }

    /// The term of a log entry, or nil when the log does not show it.
    public func term(at index: LogIndex) -> Term? {
        func ask(_ raft: inout Replica) -> Term? { raft.term(at: index, self.stored.log) }
        return ask(&self.raft)
    }

    public func entries(from first: LogIndex, through last: LogIndex) -> [Entry]? {
        func ask(_ raft: inout Replica) -> [Entry]? {
            raft.entries(from: first, through: last, self.stored.log)
        }
        return ask(&self.raft)
    }
}

/// How one replica stands, for whoever compares replicas of a group with each other.
public struct GroupView: Sendable {
    /// Finds the replica again as long as nothing was stepped.
    public var slot: Int
    public var id: PartitionID
    public var replica: ReplicaID
    public var term: Term
    public var isLeader: Bool
    public var isLeaderReady: Bool
    public var leader: ReplicaID?
    public var commit: LogIndex
    public var applied: LogIndex
    public var base: LogPosition
    public var last: LogPosition
    /// Its contents are on their way in a snapshot.
    public var isInstalling: Bool
    /// How often it was made anew of a snapshot, or of one that was given up.
    public var installs: UInt32
    public var answersReads: Bool

    public init(_ group: GroupReplica) {
        let ends = group.logEnds
        self.slot = group.slot
        self.id = group.id
        self.replica = group.raft.id
        self.term = group.raft.term
        self.isLeader = group.raft.isLeader
        self.isLeaderReady = group.serves
        self.leader = group.raft.leader
        self.commit = group.raft.commitIndex
        self.applied = group.raft.appliedIndex
        self.base = ends.base
        self.last = ends.last
        self.isInstalling = group.incoming != nil
        self.installs = group.installs
        self.answersReads = group.answersReads
    }
}
