import Catalog
import Journaling
public import Placement
public import Primitives
import Raft
import RaftGroups

/// The rebalancing progress of a region, according to one node's catalog.
public struct RingStatus: Equatable, Sendable {
    public struct Member: Equatable, Sendable {
        public var node: NodeID
        public var phase: NodePhase
        /// The number of replicas of any kind that the map assigns to the node.
        public var replicas: Int
        /// The number of partitions that prefer the node as leader.
        public var preferred: Int
        /// Whether the node is a voter in the catalog group.
        public var votes: Bool
    }

    /// One replica that is added, removed or replaced.
    public struct Move: Equatable, Sendable {
        public var partition: PartitionID
        public var from: NodeID?
        public var to: NodeID?
    }

    /// The layout that this node was given last.
    public var layoutVersion: UInt64
    /// The layout that its catalog has adopted.
    public var adoptedVersion: UInt64
    public var catalogVersion: UInt64
    /// Whether this node leads the catalog, so that its copy is current.
    public var leadsCatalog: Bool
    public var members: [Member]
    /// The moves completed since the region was created; `movesUndone` counts cancelled ones.
    public var movesDone: UInt64
    public var movesUndone: UInt64
    public var inFlight: [Move]
    /// The number of moves still needed, including those in flight.
    public var movesLeft: Int
    /// Whether replicas and catalog voters match the ring, and preferred leaders are spread evenly.
    public var isBalanced: Bool
    /// The unresponsive nodes that block progress.
    public var waitsFor: [NodeID]
    /// The bytes that this process has sent to moving replicas.
    public var bytesSent: UInt64
    public var bytesReceived: UInt64
    /// Partitions that serve clients and are led here.
    public var leads: Int
    /// Partitions that are led here, and whose preferred leader is another.
    public var leadsForOthers: Int
    /// Whether the node is drained and has erased its partitions.
    public var mayStop: Bool
}

extension NodeReporter {
    /// Every group of the region but the catalog's own.
    public var placedGroups: [RaftGroupPlacement] {
        self.context.catalog.placedPartitions.map {
            RaftGroupPlacement(token: $0.token, nodes: $0.partition.replicas.map(\.node))
        }
    }

    public func ringStatus(now: Instant) -> RingStatus {
        let nodeList = self.context.catalog.nodeList
        let lacking = (nodeList.isBalanced ? [] : self.context.catalog.misplacedPartitions).flatMap
        { partition, wanted in
            wanted.filter { !partition.isReplicated(on: $0) }
        }
        var awaited = Set(lacking + nodeList.entries.filter { $0.phase == .joining }.map(\.node))
        awaited.formUnion(self.context.catalog.moves.inFlight.flatMap { $0.target.map(\.node) })
        let voters = self.context.groups[.catalog]?.members.voters.map(\.node) ?? []
        if !nodeList.isBalanced {
            awaited.formUnion(nodeList.voters.filter { !voters.contains($0) })
        }
        let hosted = self.context.groups.partitions.compactMap { $0 }
        return RingStatus(
            layoutVersion: self.context.settings.layout.version,
            adoptedVersion: nodeList.layoutVersion,
            catalogVersion: self.context.catalog.version,
            leadsCatalog: self.context.leadsCatalog(now: now),
            members: self.ringMembers(voters: voters),
            movesDone: self.context.catalog.moves.completedCount,
            movesUndone: self.context.catalog.moves.abandonedCount,
            inFlight: self.context.catalog.moves.inFlight.flatMap { self.replicaMoves(of: $0) },
            movesLeft: lacking.count,
            isBalanced: nodeList.isBalanced,
            waitsFor: self.context.turn.peers.liveness.unresponsiveNodes(
                for: FailoverTiming.failureTimeout,
                now: now
            )
            .filter(awaited.contains),
            bytesSent: self.rebalancer.throttle.bytesSent,
            bytesReceived: self.rebalancer.throttle.bytesReceived,
            leads: hosted.count {
                self.context.catalog.map.isServing($0.id)
                    && $0.hasLeaderLease(self.context.turn.peers, now: now)
            },
            leadsForOthers: hosted.count { group in
                group.isLeader
                    && self.context.catalog.placement(of: group.id)?.preferredLeader
                        != group.replica
            },
            mayStop: nodeList[self.context.settings.id]?.phase == .drained
                && self.context.turn.storage.journal.groups.allSatisfy { $0 == .catalog }
        )
    }

    private func ringMembers(voters: [NodeID]) -> [RingStatus.Member] {
        var replicas: [NodeID: Int] = [:]
        var preferred: [NodeID: Int] = [:]
        for (partition, _) in self.context.catalog.placedPartitions {
            for replica in partition.replicas { replicas[replica.node, default: 0] += 1 }
        }
        for partition in self.context.catalog.tableAndIndexIDs.flatMap(
            self.context.catalog.partitions(of:)
        ) {
            preferred[partition.preferredLeader.node, default: 0] += 1
        }
        return self.context.catalog.nodeList.entries.map { entry in
            RingStatus.Member(
                node: entry.node,
                phase: entry.phase,
                replicas: replicas[entry.node] ?? 0,
                preferred: preferred[entry.node] ?? 0,
                votes: voters.contains(entry.node)
            )
        }
    }

    private func replicaMoves(of move: PartitionMove) -> [RingStatus.Move] {
        let holders =
            self.context.catalog.placement(of: move.partition).map(self.context.catalog.allReplicas)
            ?? []
        let going = holders.filter { !move.target.contains($0) }.map(\.node)
        let coming = move.arriving.map(\.node)
        return (0..<max(going.count, coming.count)).map { index in
            .init(
                partition: move.partition,
                from: going.dropFirst(index).first,
                to: coming.dropFirst(index).first
            )
        }
    }
}
