import Catalog
import Journaling
public import Placement
public import Primitives
import Raft
import RaftGroups

/// How far a region is with nodes that come and go, by one node's copy of the catalog.
public struct RingStatus: Equatable, Sendable {
    public struct Member: Equatable, Sendable {
        public var node: NodeID
        public var phase: NodePhase
        /// Of partitions of any kind, by the map.
        public var replicas: Int
        /// Partitions that it is the preferred leader of.
        public var preferred: Int
        /// In the catalog.
        public var votes: Bool
    }

    /// One replica that comes, goes, or takes another's place.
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
    /// No other copy of the catalog is later.
    public var leadsCatalog: Bool
    public var members: [Member]
    /// Replicas that were filled since the region began, and those that were given up half way.
    public var movesDone: UInt64
    public var movesUndone: UInt64
    public var underWay: [Move]
    /// Replicas that the ring wants and the map lacks, those under way too.
    public var movesLeft: Int
    /// Partitions and the catalog's votes are where the ring wants them, preferred leaders even.
    public var isAtRest: Bool
    /// Nodes that something waits for, and that this one does not hear.
    public var waitsFor: [NodeID]
    /// By this process, to fill replicas that move.
    public var bytesSent: UInt64
    public var bytesReceived: UInt64
    /// Partitions that serve clients and are led here.
    public var leads: Int
    /// Partitions that are led here, and whose preferred leader is another.
    public var leadsForOthers: Int
    /// No group counts on this node, and it has erased its partitions.
    public var mayStop: Bool
}

extension Node {
    /// Every group of the region but the catalog's own.
    public var placedGroups: [PlacedGroup] {
        self.catalog.placed.map {
            PlacedGroup(token: $0.token, nodes: $0.partition.replicas.map(\.node))
        }
    }

    public func ringStatus(now: Instant) -> RingStatus {
        let roster = self.catalog.roster
        let lacking = (roster.isAtRest ? [] : self.catalog.misplaced).flatMap { partition, wanted in
            wanted.filter { !partition.isReplicated(on: $0) }
        }
        var awaited = Set(lacking + roster.entries.filter { $0.phase == .joining }.map(\.node))
        awaited.formUnion(self.catalog.moves.underWay.flatMap { $0.target.map(\.node) })
        let voters = self.groups[.catalog]?.members.voters.map(\.node) ?? []
        if !roster.isAtRest { awaited.formUnion(roster.voters.filter { !voters.contains($0) }) }
        let hosted = self.groups.partitions.compactMap { $0 }
        return RingStatus(
            layoutVersion: self.settings.layout.version,
            adoptedVersion: roster.layoutVersion,
            catalogVersion: self.catalog.version,
            leadsCatalog: self.leadsCatalog(now: now),
            members: self.ringMembers(voters: voters),
            movesDone: self.catalog.moves.done,
            movesUndone: self.catalog.moves.undone,
            underWay: self.catalog.moves.underWay.flatMap { self.replicaMoves(of: $0) },
            movesLeft: lacking.count,
            isAtRest: roster.isAtRest,
            waitsFor: self.turn.peers.liveness.silentNodes(for: NodeTiming.silence, now: now)
                .filter(awaited.contains),
            bytesSent: self.moving.traffic.bytesSent,
            bytesReceived: self.moving.traffic.bytesReceived,
            leads: hosted.count {
                self.catalog.map.serves($0.id) && $0.leadsAlone(self.turn.peers, now: now)
            },
            leadsForOthers: hosted.count { group in
                group.isLeader && self.catalog.place(of: group.id)?.preferredLeader != group.replica
            },
            mayStop: roster[self.settings.id]?.phase == .drained
                && self.turn.storage.journal.groups.allSatisfy { $0 == .catalog }
        )
    }

    private func ringMembers(voters: [NodeID]) -> [RingStatus.Member] {
        var replicas: [NodeID: Int] = [:]
        var preferred: [NodeID: Int] = [:]
        for (partition, _) in self.catalog.placed {
            for replica in partition.replicas { replicas[replica.node, default: 0] += 1 }
        }
        for partition in self.catalog.homes.flatMap(self.catalog.partitions(of:)) {
            preferred[partition.preferredLeader.node, default: 0] += 1
        }
        return self.catalog.roster.entries.map { entry in
            RingStatus.Member(
                node: entry.node,
                phase: entry.phase,
                replicas: replicas[entry.node] ?? 0,
                preferred: preferred[entry.node] ?? 0,
                votes: voters.contains(entry.node)
            )
        }
    }

    private func replicaMoves(of move: Move) -> [RingStatus.Move] {
        let holders = self.catalog.place(of: move.partition).map(self.catalog.holders) ?? []
        let going = holders.filter { !move.target.contains($0) }.map(\.node)
        let coming = move.arriving.map(\.node)
        return (0..<max(going.count, coming.count)).map { place in
            .init(
                partition: move.partition,
                from: going.dropFirst(place).first,
                to: coming.dropFirst(place).first
            )
        }
    }
}
