import Catalog
import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// The copies of one Raft group, as the leader that serves it sees them.
///
/// A disk may be lost while a majority of the group's voters keeps a whole copy (Raft §5.4: every
/// majority of those that are left meets every majority that ever committed an entry). A copy that
/// is still being refilled is none yet, whatever its node says of itself.
public struct GroupCopies: Equatable, Sendable {
    public enum Condition: String, Sendable {
        /// It holds what the leader holds, and votes if it is to.
        case whole
        /// It lacks the end of the log, which it is being given.
        case behind
        /// It is being given everything anew, or waits for that.
        case refilling
        /// Its node does not answer for it: it is down, cut off, or has lost this copy.
        case silent
    }

    public struct Copy: Equatable, Sendable {
        public var replica: ReplicaID
        public var isVoter: Bool
        public var condition: Condition

        public init(replica: ReplicaID, isVoter: Bool, condition: Condition) {
            self.replica = replica
            self.isVoter = isVoter
            self.condition = condition
        }
    }

    public var id: PartitionID
    public var items: UInt64
    /// Of the items, as the leader counts them.
    public var bytes: UInt64
    /// Other members are proposed and not committed: which majority counts is open.
    public var isChanging: Bool
    /// Votes are about to go to other nodes, perhaps before the leader has noticed a loss.
    public var isMoving: Bool
    public var copies: [Copy]

    public init(
        id: PartitionID,
        items: UInt64 = 0,
        bytes: UInt64 = 0,
        isChanging: Bool = false,
        isMoving: Bool = false,
        copies: [Copy]
    ) {
        self.id = id
        self.items = items
        self.bytes = bytes
        self.isChanging = isChanging
        self.isMoving = isMoving
        self.copies = copies
    }

    /// How many voters must keep their copies.
    public var majority: Int { self.copies.count { $0.isVoter } / 2 + 1 }

    /// The voters whose copies are whole and not on these nodes.
    public func whole(without nodes: [NodeID]) -> Int {
        self.copies.count {
            $0.isVoter && $0.condition == .whole && !nodes.contains($0.replica.node)
        }
    }

    /// Whether the group lives on when these nodes lose their disks.
    public func survives(losing nodes: [NodeID]) -> Bool {
        guard self.copies.contains(where: { nodes.contains($0.replica.node) }) else { return true }
        // Any three of them may be the voters soon; a learner that is behind is not made one.
        let doubtful = self.copies.count { copy in
            nodes.contains(copy.replica.node)
                || copy.condition != .whole && (copy.isVoter || copy.condition != .behind)
        }
        guard !self.isMoving || doubtful <= 1 else { return false }
        return !self.isChanging && self.whole(without: nodes) >= self.majority
    }

    /// The same group, by what nodes say of themselves as well: `lives` are those that answer.
    ///
    /// A disk that was lost just now may still count as whole here: its leader has not noticed.
    public func corrected(by lives: [ReplicaID]) -> GroupCopies {
        var group = self
        for place in group.copies.indices
        where !lives.contains(where: group.copies[place].replica.sharesDisk) {
            let node = group.copies[place].replica.node
            let isBack = lives.contains { $0.node == node }
            group.copies[place].condition = isBack ? .refilling : .silent
        }
        return group
    }
}

extension Node {
    /// The copies of every group that this node serves as leader.
    public func groupCopies(now: Instant) -> [GroupCopies] {
        self.groups.slots.compactMap { group in
            guard let group, group.leadsAlone(self.turn.peers, now: now) else { return nil }
            return self.copies(of: group)
        }
    }

    private func copies(of group: GroupReplica) -> GroupCopies {
        let wish = MemberWish(of: group.id, self.catalog)
        let wanted = wish?.voters ?? []
        let statuses = group.peers
        let configuration = group.members
        let members = configuration.voters + configuration.learners
        let move = self.catalog.moves[group.id]
        let isMoving =
            group.id == .catalog
            ? !self.catalog.roster.isAtRest && wish?.isMet(by: configuration) == false
            : move != nil || configuration.epoch > self.catalog.version
        // One that lost its disk is let in later.
        let absent = wanted.filter { !members.contains($0) }
        return GroupCopies(
            id: group.id,
            items: (group as? PartitionReplica)?.partition.itemCount ?? 0,
            bytes: (group as? PartitionReplica)?.partition.sizeBytes ?? 0,
            // Of one or two voters none can be spared, on the way there neither.
            isChanging: group.isChangingMembers || isMoving && wanted.count < 3,
            isMoving: isMoving,
            copies: (members + absent).map { member in
                if self.settings.bug == .copyCountedEarly, wanted.contains(member) {
                    return .init(replica: member, isVoter: true, condition: .whole)
                }
                let isVoter = configuration.voters.contains(member)
                let isArriving = !isVoter && move?.guests.contains(member) == true
                let isLate = wanted.contains(member) && !isVoter && !isArriving
                var condition: GroupCopies.Condition = member == group.replica ? .whole : .refilling
                if let status = statuses.first(where: { $0.peer == member }) {
                    condition = Self.condition(status, isLate: isLate)
                }
                // Nothing is missing without it.
                if isArriving, condition == .refilling { condition = .behind }
                return .init(replica: member, isVoter: isVoter, condition: condition)
            }
        )
    }

    /// How a follower's copy is; `isLate` is for one that is to vote and does not yet.
    private static func condition(
        _ status: Replica.PeerStatus,
        isLate: Bool
    ) -> GroupCopies.Condition {
        if status.isRestoring || isLate { return .refilling }
        if status.isDown || !status.isConfirmed { return .silent }
        return status.isLevel ? .whole : .behind
    }
}
