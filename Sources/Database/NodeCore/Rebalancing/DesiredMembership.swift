import Catalog
import Placement
import Primitives
import Raft
import RaftGroups

/// The members that the catalog assigns to a group, and the next step toward them.
///
/// A leader's catalog may be older than its predecessor's. Each configuration therefore carries the
/// catalog version that produced it (its epoch), and a leader with an older catalog changes
/// nothing. A move that was reported as done is never reverted.
struct DesiredMembership {
    enum Step: Equatable {
        case propose(Configuration)
        /// The leader is to be demoted, which its successor must do.
        case transferLeadership(to: ReplicaID)
    }

    /// The desired voters, with the preferred leader first.
    let voters: [ReplicaID]
    /// All replicas that receive the log, both voters and learners.
    private let allReplicas: [ReplicaID]
    /// Replacement voters; the old voters keep their votes until these are in sync.
    private var arriving: [ReplicaID] = []
    /// Learners that may vote while a voter is rebuilt.
    private var substitutes: [ReplicaID] = []
    /// The index of the catalog command that requested this membership.
    private var since: UInt64 = 0
    private let catalogVersion: UInt64
    private let bug: InjectedBug?

    /// Creates the catalog group's membership, which includes every node of the region.
    init(ofCatalog catalog: Catalog) {
        self.voters = catalog.nodeList.voters.map(catalog.currentReplica)
        self.allReplicas = catalog.replicas
        self.substitutes = catalog.nodeList.entries.filter { $0.phase == .settled }.map(\.replica)
        self.since = catalog.nodeList.changedAt
        self.catalogVersion = catalog.version
        self.bug = nil
    }

    /// Returns nil if the catalog does not list the group.
    init?(of id: PartitionID, _ catalog: Catalog) {
        guard id != .catalog else {
            self.init(ofCatalog: catalog)
            return
        }
        guard let partition = catalog.placement(of: id) else { return nil }
        self.init(partition, catalog)
    }

    private init(_ partition: PlacedPartition, _ catalog: Catalog) {
        self.catalogVersion = catalog.version
        self.bug = catalog.bug
        guard let move = catalog.moves[partition.id] else {
            self.voters = partition.replicas
            self.allReplicas = partition.replicas
            return
        }
        self.voters = move.target
        self.allReplicas = catalog.allReplicas(of: partition).filter {
            move.target.contains($0) || catalog.nodeList[$0.node]?.phase != .gone
        }
        self.arriving = move.arriving
        self.since = move.since
    }

    /// The final configuration.
    var members: Configuration {
        Configuration(voters: self.voters, learners: self.desiredLearners(forVoters: self.voters))
    }

    /// Returns whether a configuration, once committed, permanently has the desired voters.
    func isMet(by current: Configuration) -> Bool {
        guard current.epoch >= self.since else { return false }
        if self.bug == .oldCopyDroppedEarly { return true }
        return current.voters.count == self.voters.count
            && current.voters.allSatisfy(self.voters.contains)
    }

    /// Returns whether both voters and learners are as desired, which is the common case.
    func isReconciled(_ current: Configuration) -> Bool {
        self.isMet(by: current) && self.hasDesiredLearners(current)
    }

    /// Returns the next change from the committed configuration, or nil if none is needed or safe
    /// yet.
    ///
    /// `inSync` lists the members, including the leader, that hold the log and have acknowledged
    /// `current`. `isCurrent` returns false for a replica whose disk was lost.
    func nextStep(
        from current: Configuration,
        leader: ReplicaID,
        inSync: [ReplicaID],
        isCurrent: (ReplicaID) -> Bool
    ) -> Step? {
        guard current.epoch <= self.catalogVersion || self.bug == .staleLeaderRegroups else {
            return nil
        }
        // A former incarnation goes first: it can never vote again.
        if let lost = current.voters.first(where: { !isCurrent($0) }), lost != leader {
            return self.makeProposal(voters: current.voters.filter { $0 != lost })
        }
        // Change voters only after an entry of this epoch, which a disk that was lost earlier
        // cannot have acknowledged.
        guard current.epoch >= self.since, self.hasDesiredLearners(current) else {
            return self.makeProposal(voters: current.voters)
        }
        let isEarly = self.bug == .demotedBeforePromoted && !self.arriving.isEmpty
        if current.voters.count > self.voters.count - (isEarly ? 1 : 0) {
            if let step = self.planDemotion(from: current.voters, leader: leader, inSync: inSync) {
                return step
            }
            if !isEarly { return nil }
        }
        return self.planPromotion(from: current.voters, inSync: inSync)
    }

    private func planPromotion(from current: [ReplicaID], inSync: [ReplicaID]) -> Step? {
        let inSync = self.bug == .votesBeforeLearning ? inSync + self.arriving : inSync
        // While a voter is rebuilt, an in-sync learner votes instead, in case another disk fails
        // before the rebuild ends.
        let candidates = self.voters + (current.count < self.voters.count ? self.substitutes : [])
        guard let next = candidates.first(where: { inSync.contains($0) && !current.contains($0) }),
            Self.hasInSyncMajority(of: current + [next], inSync: inSync)
        else { return nil }
        // Voters campaign in this order.
        let voters = current + [next]
        return self.makeProposal(
            voters: self.voters.filter(voters.contains)
                + voters.filter { !self.voters.contains($0) }
        )
    }

    private func planDemotion(from current: [ReplicaID], leader: ReplicaID, inSync: [ReplicaID])
        -> Step?
    {
        guard self.arriving.filter(current.contains).allSatisfy(inSync.contains) else { return nil }
        let extra = current.filter { !self.voters.contains($0) && $0 != leader }
        if let next = extra.last(where: { !inSync.contains($0) }) ?? extra.last {
            let voters = current.filter { $0 != next }
            return Self.hasInSyncMajority(of: voters, inSync: inSync)
                ? self.makeProposal(voters: voters) : nil
        }
        guard !self.voters.contains(leader) else { return nil }
        return self.voters.first { current.contains($0) && inSync.contains($0) }.map(
            Step.transferLeadership
        )
    }

    /// Returns whether a majority is in sync, as a configuration takes effect once it is proposed.
    private static func hasInSyncMajority(of voters: [ReplicaID], inSync: [ReplicaID]) -> Bool {
        voters.count(where: inSync.contains) > voters.count / 2
    }

    private func desiredLearners(forVoters voters: [ReplicaID]) -> [ReplicaID] {
        self.allReplicas.filter { holder in !voters.contains { $0.node == holder.node } }
    }

    private func hasDesiredLearners(_ current: Configuration) -> Bool {
        let wanted = self.desiredLearners(forVoters: current.voters)
        return wanted.count == current.learners.count
            && wanted.allSatisfy(current.learners.contains)
    }

    private func makeProposal(voters: [ReplicaID]) -> Step {
        let learners = self.desiredLearners(forVoters: voters)
        return .propose(
            Configuration(voters: voters, learners: learners, epoch: self.catalogVersion)
        )
    }
}

extension RaftGroupReplica {
    /// Returns the members that are caught up with this leader and connected.
    func inSyncMembers(_ nodes: ClusterPeers) -> [ReplicaID] {
        let peers = self.peers.filter {
            $0.isCaughtUp && $0.isConfirmed && $0.match >= self.membersIndex
                && nodes.isConnected(to: $0.peer.node)
        }
        return [self.replica] + peers.map(\.peer)
    }

    /// Starts the next membership change, and returns whether there was one.
    ///
    /// The replica must be a serving leader with no change in flight.
    func reconcileMembers(
        toward desired: DesiredMembership,
        _ catalog: Catalog,
        _ turn: inout EventLoopContext
    ) -> Bool {
        guard !desired.isReconciled(self.members) else { return false }
        let step = desired.nextStep(
            from: self.members,
            leader: self.replica,
            inSync: self.inSyncMembers(turn.peers),
            isCurrent: catalog.isOnCurrentNodeIncarnation
        )
        switch step {
        case nil: return false
        case .propose(let members): self.proposeMembership(members, &turn)
        case .transferLeadership(let successor): self.transferLeadership(to: successor, &turn)
        }
        return true
    }
}
