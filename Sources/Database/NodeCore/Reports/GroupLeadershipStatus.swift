import Catalog
import DynamoAPI
import Placement
public import Primitives
import Raft
import RaftGroups

/// A node's view of a group for which it is not the serving leader.
public struct GroupLeadershipStatus: Equatable, Sendable {
    public var id: PartitionID
    /// The leader that the local replica follows.
    public var leader: NodeID?
    /// A lower bound on the time without a working leader, if known.
    public var leaderlessFor: Nanoseconds?
    /// The voters according to the local replica, or to the catalog if there is none.
    public var voters: [ReplicaID]
    /// Whether this node has a replica that knows the group's members.
    public var isHosted: Bool
}

/// How many of a node's assigned replicas are in sync, as seen by the leaders on one node.
public struct NodeRebuildProgress: Equatable, Sendable {
    public var replica: ReplicaID
    /// The number of replicas assigned to the node, excluding those of sealed tables.
    public var placed: Int
    /// The replicas of sealed tables that are led here; others may never have a leader again.
    public var sealed = 0
    public var inSync = 0
    public var rebuilding = 0
    /// The size of the node's assigned groups that are led here.
    public var bytes: UInt64 = 0
    public var bytesInSync: UInt64 = 0
}

extension NodeReporter {
    /// Every group of the region, as far as this node's catalog goes.
    public var groupIDs: [PartitionID] {
        [.catalog]
            + self.context.catalog.tableAndIndexIDs.flatMap {
                self.context.catalog.raftGroups(of: $0).map(\.id)
            }
    }

    /// Returns a group's display name.
    ///
    /// Examples are `the catalog`, and `music 3` or `music/by-year 3` for the third partition of a
    /// table or index.
    public func raftGroupName(of group: PartitionID) -> String {
        guard group != .catalog else { return "the catalog" }
        guard let home = self.context.catalog.tableID(of: group) else { return "\(group.number)" }
        let aside =
            self.context.catalog.lineage.isPendingChildPartition(group) ? "child" : "retired"
        let position =
            self.context.catalog.partitions(of: home).firstIndex { $0.id == group }.map {
                "\($0 + 1)"
            }
            ?? "(\(aside), group \(group.number))"
        if let table = self.context.catalog.liveOrDeletedTable(home) {
            let isSealed = self.context.catalog.table(home) == nil
            return "\(table.name) \(position)" + (isSealed ? " (deleted)" : "")
        }
        guard let (table, index) = self.context.catalog.findGlobalIndex(home) else {
            return "\(group.number)"
        }
        return "\(table.name)/\(index.name) \(position)"
    }

    /// Returns this node's view of a group, or nil if the group is unknown.
    public func leadershipStatus(of id: PartitionID, now: Instant) -> GroupLeadershipStatus? {
        guard let group = self.context.groups[id], !group.members.voters.isEmpty
        else {
            guard let partition = self.context.catalog.map.partition(id) else { return nil }
            return GroupLeadershipStatus(id: id, voters: partition.replicas, isHosted: false)
        }
        var status = GroupLeadershipStatus(id: id, voters: group.members.voters, isHosted: true)
        if group.isLeader {
            status.leaderlessFor = group.timeSinceQuorumContact(self.context.turn.peers, now: now)
        } else {
            status.leader = group.leader?.node
            status.leaderlessFor = group.leaderlessSince.map { now.since($0) }
        }
        return status
    }

    /// Returns each node's rebuild progress in the groups that this node leads.
    public func rebuildProgress(in led: [RaftGroupRedundancy]) -> [NodeRebuildProgress] {
        var rebuilds = self.context.catalog.replicas.map {
            // Add one for the catalog group.
            NodeRebuildProgress(
                replica: $0,
                placed: self.context.catalog.map.replicaCount(of: $0.node) + 1
            )
        }
        for group in led {
            let partition = self.context.catalog.placement(of: group.id)
            for position in rebuilds.indices {
                let replica = rebuilds[position].replica
                guard
                    partition?.replicas.contains(where: replica.isSameNodeIncarnation)
                        ?? (group.id == .catalog)
                else { continue }
                if self.context.catalog.map.partition(group.id) == nil, group.id != .catalog {
                    rebuilds[position].sealed += 1
                }
                rebuilds[position].bytes += group.bytes
                switch group.copies.first(where: { $0.replica.isSameNodeIncarnation(as: replica) })?
                    .condition
                {
                case .inSync:
                    rebuilds[position].inSync += 1
                    rebuilds[position].bytesInSync += group.bytes
                case .rebuilding, nil: rebuilds[position].rebuilding += 1
                case .behind, .silent: break
                }
            }
        }
        return rebuilds
    }
}
