import Catalog
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
public import Primitives
import Raft
public import RaftGroups

/// How many nodes of its region acknowledge a node's heartbeats, ordered from best to worst.
public enum NodeReachability: Comparable, Sendable {
    case byAll
    /// A majority does, so the leaders of some partitions may be unreachable.
    case byMost
    /// The node is cut off from the majority.
    case byFew
}

/// A snapshot of a node's state for status reports.
public struct NodeStatus: Sendable {
    public struct Peer: Sendable {
        public var node: NodeID
        public var isConnected: Bool
        public var silence: Nanoseconds
    }

    public struct Partition: Sendable {
        public var id: PartitionID
        public var leader: NodeID?
        public var role = "none"
        public var term: UInt64 = 0
        public var commit: UInt64 = 0
        public var applied: UInt64 = 0
        public var items = 0
        public var bytes = 0
        public var members: [ReplicaID]
        public var tombstones = 0
    }

    public struct Table: Sendable {
        public var name: String
        public var status: String
        /// The table's regions, including a witness.
        public var replicas: [RegionID]
        /// The regions for which a change to the table's replicas is waiting.
        public var awaitedRegions: [RegionID]
        /// The time left to restore a revoked replication permission, or nil if it is not revoked.
        public var timeLeft: Nanoseconds?
        /// Whether this is a current or former MRSC replica whose permission is revoked.
        public var isInaccessible: Bool
        public var partitions: [Partition]
    }

    public var incarnation: UInt32
    public var isReady: Bool
    public var catalogLeader: NodeID?
    public var catalogTerm: UInt64
    public var pausedRegions: [RegionID]
    public var pausedTables: [TableReplicationPause]
    public var peers: [Peer]
    /// The number of local replicas, excluding those of sealed tables.
    public var groups: Int
    /// The number of groups that this node leads while in contact with a majority.
    public var leading: Int
    public var tables: [Table]
    public var strongTables: [RegionalMRSCTableState]
    public var ring: [(node: NodeID, partsPerMillion: UInt32)]
    /// The latest time of any stored version or of the hybrid clock.
    public var latestTimestamp: UInt64
}

extension NodeContext {
    fileprivate func reachability(now: Instant) -> NodeReachability {
        let liveness = self.turn.peers.liveness
        // A node that has not joined yet does not know which peers to expect.
        guard self.identity != nil, self.catalog.nodeList[self.settings.id] != nil,
            !liveness.isIsolated(now: now)
        else { return .byFew }
        return liveness.unresponsiveCount(now: now) == 0 ? .byAll : .byMost
    }
}

extension NodeEventLoop {
    /// Returns the node's reachability for health checks, without copying it into a reporter.
    @inline(never)
    public borrowing func reachability(now: Instant) -> NodeReachability {
        self.node.context.reachability(now: now)
    }
}

extension NodeReporter {
    public func status(now: Instant) -> NodeStatus {
        var groups = 0
        var leading = 0
        for case let group? in self.context.groups.slots
        where (group as? PartitionReplica)?.isSealed != true {
            groups += 1
            if group.isActiveLeader(self.context.turn.peers, now: now) { leading += 1 }
        }
        return NodeStatus(
            incarnation: self.context.identity?.incarnation ?? 0,
            isReady: self.context.isReady,
            catalogLeader: self.context.catalogLeader,
            catalogTerm: self.context.groups[.catalog]?.term.value ?? 0,
            pausedRegions: self.context.turn.peers.pausedRegions,
            pausedTables: self.context.turn.peers.pausedTables,
            peers: self.context.turn.peers.liveness.peers.filter {
                self.context.outbox.isClusterMember($0.node)
            }.map {
                .init(
                    node: $0.node,
                    isConnected: $0.isConnected,
                    silence: now.since($0.lastContact)
                )
            },
            groups: groups,
            leading: leading,
            tables: self.context.catalog.visibleTables.map { table in
                let description = self.tables.description(of: table, self.context)
                return .init(
                    name: table.name,
                    status: description.keyStatus ?? "\(description.status)".uppercased(),
                    replicas: table.global?.replicas.map(\.region) ?? [
                        self.context.settings.region
                    ],
                    awaitedRegions: self.regionsBlockingChange(of: table),
                    timeLeft: table.timeUntilPermanentDenial(
                        in: self.context.settings.region,
                        at: self.context.turn.clocks.unskewed,
                        scale: self.context.settings.timeScale
                    ),
                    isInaccessible: table.isInaccessible(in: self.context.settings.region),
                    partitions: self.context.catalog.partitions(of: table.id).map {
                        self.partitionStatus(of: $0.id)
                    }
                )
            },
            strongTables: self.context.catalog.tables.compactMap {
                RegionalMRSCTableState(
                    $0,
                    self.context.catalog,
                    self.context.groups,
                    self.context.turn.peers,
                    now: now
                )
            },
            ring: self.context.catalog.ownership,
            latestTimestamp: self.latestTimestamp
        )
    }

    /// Returns the regions that block a change to the table's replicas, as far as this node knows.
    private func regionsBlockingChange(of table: TableRecord) -> [RegionID] {
        let own = self.context.settings.region
        let peers = self.context.turn.peers
        guard let global = table.global else { return [] }
        let others = global.destinations.filter { $0.region != own }
        if global[own]?.disassociation != nil {
            return others.map(\.region).filter { !peers.isReachable($0) }
        }
        guard global.status(of: own) == .deleting else {
            let changing = global.replicas.filter {
                $0.status != .active || $0.disassociation != nil
            }
            return others.map(\.region).filter { region in
                !peers.isReachable(region)
                    && changing.contains { $0.region == region || $0.backfillSource == region }
            }
        }
        let led = self.context.catalog.servingAndRetiredPartitions(of: table.id).compactMap {
            self.context.groups[partition: $0.id]
        }
        .filter(\.isReadyLeader)
        let lacking = others.filter { replica in
            replica.status != .deleting
                && !led.allSatisfy {
                    $0.hasReplicatedAll(to: replica.region, joined: replica.joined)
                }
        }
        guard lacking.isEmpty else { return lacking.map(\.region) }
        // A remaining region must learn of the departure.
        return others.map(\.region).filter { !peers.isReachable($0) }
    }

    private var latestTimestamp: UInt64 {
        var greatest =
            self.context.settings.usesHybridClock ? self.context.turn.clocks.hybrid.last : 0
        for group in self.context.groups.partitions {
            greatest = max(greatest, group?.partition.newestTimestamp.time ?? 0)
        }
        return greatest
    }

    private func partitionStatus(of id: PartitionID) -> NodeStatus.Partition {
        guard let group = self.context.groups[partition: id] else {
            return .init(id: id, members: self.context.catalog.map.partition(id)?.replicas ?? [])
        }
        let role: String
        if group.isInstalling {
            role = "installing"
        } else if group.isLeader {
            role = "leader"
        } else if !group.members.voters.contains(group.replica) {
            role = "learner"
        } else {
            role = group.leader == nil ? "candidate" : "follower"
        }
        let configuration = group.members
        return .init(
            id: id,
            leader: group.leader?.node,
            role: role,
            term: group.term.value,
            commit: group.committed.value,
            applied: group.applied.value,
            items: Int(group.partition.itemCount),
            bytes: Int(group.partition.sizeBytes),
            members: configuration.voters + configuration.learners,
            tombstones: Int(group.partition.tombstoneCount)
        )
    }
}
