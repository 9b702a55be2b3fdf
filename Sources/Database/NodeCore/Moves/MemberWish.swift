import Catalog
import Placement
import Primitives
import Raft
import RaftGroups

/// Who the members of a group are to be, by one copy of the catalog, and the next step there.
///
/// A group's leader may have an older catalog than its predecessor had. So every configuration
/// carries the version of the catalog that it was chosen by (its epoch), and a leader that is not
/// that far changes nothing: what was reported as moved never moves back.
struct MemberWish {
    enum Step: Equatable {
        case propose(Configuration)
        /// The leader is to lose its vote: another one does that.
        case handOver(to: ReplicaID)
    }

    /// The preferred leader first.
    let voters: [ReplicaID]
    /// All that are given the log, voters or not.
    private let holders: [ReplicaID]
    /// Voters that take over from others: these keep their votes until those are whole.
    private var arriving: [ReplicaID] = []
    /// Learners that may vote while a voter is refilled.
    private var standIns: [ReplicaID] = []
    /// The command that asked for it.
    private var since: UInt64 = 0
    private let version: UInt64
    private let bug: Bug?

    /// Every node of the region learns the catalog.
    init(ofCatalog catalog: Catalog) {
        self.voters = catalog.roster.voters.map(catalog.current)
        self.holders = catalog.replicas
        self.standIns = catalog.roster.entries.filter { $0.phase == .settled }.map(\.replica)
        self.since = catalog.roster.changedAt
        self.version = catalog.version
        self.bug = nil
    }

    /// Nil for a group that the catalog does not name.
    init?(of id: PartitionID, _ catalog: Catalog) {
        guard id != .catalog else {
            self.init(ofCatalog: catalog)
            return
        }
        guard let partition = catalog.place(of: id) else { return nil }
        self.init(partition, catalog)
    }

    private init(_ partition: PlacedPartition, _ catalog: Catalog) {
        self.version = catalog.version
        self.bug = catalog.bug
        guard let move = catalog.moves[partition.id] else {
            self.voters = partition.replicas
            self.holders = partition.replicas
            return
        }
        self.voters = move.target
        self.holders = catalog.holders(of: partition).filter {
            move.target.contains($0) || catalog.roster[$0.node]?.phase != .gone
        }
        self.arriving = move.arriving
        self.since = move.since
    }

    /// The members once all is done.
    var members: Configuration {
        Configuration(voters: self.voters, learners: self.learners(beside: self.voters))
    }

    /// Whether these members, once committed, are the wanted ones for good.
    func isMet(by present: Configuration) -> Bool {
        guard present.epoch >= self.since else { return false }
        if self.bug == .oldCopyDroppedEarly { return true }
        return present.voters.count == self.voters.count
            && present.voters.allSatisfy(self.voters.contains)
    }

    /// Whether nothing is left to do, which is so of nearly all groups at nearly all times.
    func isSettled(_ present: Configuration) -> Bool {
        self.isMet(by: present) && self.hasLearners(present)
    }

    /// One change nearer to the wish than `present`, which is committed; nil when there is none,
    /// or it has to wait.
    ///
    /// `whole` are the members that hold the log and have acknowledged `present`, the leader too;
    /// `isCurrent` is false for a replica on a disk that is lost.
    func step(
        from present: Configuration,
        leader: ReplicaID,
        whole: [ReplicaID],
        isCurrent: (ReplicaID) -> Bool
    ) -> Step? {
        guard present.epoch <= self.version || self.bug == .staleLeaderRegroups else { return nil }
        // A former incarnation goes first: it can never vote again.
        if let lost = present.voters.first(where: { !isCurrent($0) }), lost != leader {
            return self.proposal(present.voters.filter { $0 != lost })
        }
        // Votes change only behind an entry of this wish, which a disk that was lost before cannot
        // have acknowledged.
        guard present.epoch >= self.since, self.hasLearners(present) else {
            return self.proposal(present.voters)
        }
        let isEarly = self.bug == .demotedBeforePromoted && !self.arriving.isEmpty
        if present.voters.count > self.voters.count - (isEarly ? 1 : 0) {
            if let step = self.demotion(present.voters, leader, whole) { return step }
            if !isEarly { return nil }
        }
        return self.promotion(present.voters, whole)
    }

    private func promotion(_ present: [ReplicaID], _ whole: [ReplicaID]) -> Step? {
        let whole = self.bug == .votesBeforeLearning ? whole + self.arriving : whole
        // While one voter is refilled, another copy that is whole votes in its place: the next loss
        // may come before that is done.
        let candidates = self.voters + (present.count < self.voters.count ? self.standIns : [])
        guard let next = candidates.first(where: { whole.contains($0) && !present.contains($0) }),
            Self.canCommit(present + [next], whole)
        else { return nil }
        // The order of the voters is that in which they campaign.
        let voters = present + [next]
        return self.proposal(
            self.voters.filter(voters.contains) + voters.filter { !self.voters.contains($0) }
        )
    }

    private func demotion(_ present: [ReplicaID], _ leader: ReplicaID, _ whole: [ReplicaID])
        -> Step?
    {
        guard self.arriving.filter(present.contains).allSatisfy(whole.contains) else { return nil }
        let extra = present.filter { !self.voters.contains($0) && $0 != leader }
        if let next = extra.last(where: { !whole.contains($0) }) ?? extra.last {
            let voters = present.filter { $0 != next }
            return Self.canCommit(voters, whole) ? self.proposal(voters) : nil
        }
        guard !self.voters.contains(leader) else { return nil }
        return self.voters.first { present.contains($0) && whole.contains($0) }.map(Step.handOver)
    }

    /// Members are in force once they are proposed: a majority of them has to be there.
    private static func canCommit(_ voters: [ReplicaID], _ whole: [ReplicaID]) -> Bool {
        voters.count(where: whole.contains) > voters.count / 2
    }

    private func learners(beside voters: [ReplicaID]) -> [ReplicaID] {
        self.holders.filter { holder in !voters.contains { $0.node == holder.node } }
    }

    private func hasLearners(_ present: Configuration) -> Bool {
        let wanted = self.learners(beside: present.voters)
        return wanted.count == present.learners.count
            && wanted.allSatisfy(present.learners.contains)
    }

    private func proposal(_ voters: [ReplicaID]) -> Step {
        let learners = self.learners(beside: voters)
        return .propose(Configuration(voters: voters, learners: learners, epoch: self.version))
    }
}

extension GroupReplica {
    /// The members that hold the log of a group which is led here, and answer.
    func wholeMembers(_ nodes: Peers) -> [ReplicaID] {
        let peers = self.peers.filter {
            $0.isLevel && $0.isConfirmed && $0.match >= self.membersIndex
                && nodes.isConnected(to: $0.peer.node)
        }
        return [self.replica] + peers.map(\.peer)
    }

    /// Takes the next step of a group that serves here and has no change of members under way.
    ///
    /// - Returns: whether there was one.
    func approach(_ wish: MemberWish, _ catalog: Catalog, _ turn: inout Turn) -> Bool {
        guard !wish.isSettled(self.members) else { return false }
        let step = wish.step(
            from: self.members,
            leader: self.replica,
            whole: self.wholeMembers(turn.peers),
            isCurrent: catalog.isCurrent
        )
        switch step {
        case nil: return false
        case .propose(let members): self.propose(members, &turn)
        case .handOver(let successor): self.handOver(to: successor, &turn)
        }
        return true
    }
}
