import Catalog
import DynamoAPI
import Placement
public import Primitives
import Raft
import RaftGroups

/// What one node knows of a group that it does not serve as leader.
public struct GroupAccount: Equatable, Sendable {
    public var id: PartitionID
    /// Whom the copy here follows.
    public var leader: NodeID?
    /// For how long at least there has been nobody to follow, if that is known.
    public var silence: Nanoseconds?
    /// Who elects a leader, by the copy here; without one, by the catalog.
    public var voters: [ReplicaID]
    /// There is a copy here that knows its group.
    public var isHeld: Bool
}

/// How much a node holds of what is placed on it, by the leaders on one node.
public struct Refill: Equatable, Sendable {
    public var replica: ReplicaID
    /// All that the catalog places on it, whoever leads, but for sealed tables.
    public var placed: Int
    /// Of sealed tables, as far as they are led here: others may never have a leader again.
    public var sealed = 0
    public var whole = 0
    public var refilling = 0
    /// Of the groups that are led here.
    public var bytes: UInt64 = 0
    public var bytesWhole: UInt64 = 0
}

extension Node {
    /// Zero while this node came back without its disk and is not let in yet.
    public var incarnation: UInt32 { self.identity?.incarnation ?? 0 }

    /// Every group of the region, as far as this node's catalog goes.
    public var groupIDs: [PartitionID] {
        [.catalog] + self.catalog.homes.flatMap { self.catalog.groups(of: $0).map(\.id) }
    }

    /// What a group is for people: `the catalog`; `music 3` and `music/by-year 3`, the third
    /// partition of a table and of an index.
    public func name(of group: PartitionID) -> String {
        guard group != .catalog else { return "the catalog" }
        guard let home = self.catalog.home(of: group) else { return "\(group.number)" }
        let aside = self.catalog.lineage.isFilled(group) ? "heir" : "retired"
        let place =
            self.catalog.partitions(of: home).firstIndex { $0.id == group }.map { "\($0 + 1)" }
            ?? "(\(aside), group \(group.number))"
        if let table = self.catalog.streamedTable(home) {
            let isSealed = self.catalog.table(home) == nil
            return "\(table.name) \(place)" + (isSealed ? " (deleted)" : "")
        }
        guard let (table, index) = self.catalog.index(home) else { return "\(group.number)" }
        return "\(table.name)/\(index.name) \(place)"
    }

    /// What this node knows of a group; nil for one that it never heard of.
    public func account(of id: PartitionID, now: Instant) -> GroupAccount? {
        guard let group = self.groups[id], !group.members.voters.isEmpty
        else {
            guard let partition = self.catalog.map.partition(id) else { return nil }
            return GroupAccount(id: id, voters: partition.replicas, isHeld: false)
        }
        var account = GroupAccount(id: id, voters: group.members.voters, isHeld: true)
        if group.isLeader {
            account.silence = group.silence(self.turn.peers, now: now)
        } else {
            account.leader = group.leader?.node
            account.silence = group.leaderlessSince.map { now.since($0) }
        }
        return account
    }

    /// How the nodes of the region stand in the groups that are led here.
    public func refills(_ led: [GroupCopies]) -> [Refill] {
        var refills = self.catalog.replicas.map {
            // The catalog's own group is one of them.
            Refill(replica: $0, placed: self.catalog.map.replicaCount(of: $0.node) + 1)
        }
        for group in led {
            let partition = self.catalog.place(of: group.id)
            for place in refills.indices {
                let replica = refills[place].replica
                guard
                    partition?.replicas.contains(where: replica.sharesDisk)
                        ?? (group.id == .catalog)
                else { continue }
                if self.catalog.map.partition(group.id) == nil, group.id != .catalog {
                    refills[place].sealed += 1
                }
                refills[place].bytes += group.bytes
                switch group.copies.first(where: { $0.replica.sharesDisk(with: replica) })?
                    .condition
                {
                case .whole:
                    refills[place].whole += 1
                    refills[place].bytesWhole += group.bytes
                case .refilling, nil: refills[place].refilling += 1
                case .behind, .silent: break
                }
            }
        }
        return refills
    }
}
