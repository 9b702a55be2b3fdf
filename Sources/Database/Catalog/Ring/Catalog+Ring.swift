public import Placement
public import Primitives

/// Tracks the replicas of moving partitions and applies ``RingCommand``s.
extension Catalog {
    /// Every replica of a partition that is to be kept: the map's, and those of its move.
    public func allReplicas(of partition: PlacedPartition) -> [ReplicaID] {
        partition.replicas + (self.moves[partition.id]?.extraReplicas ?? [])
    }

    /// Returns the ID of the partition's replica on a node, or nil if it has none.
    public func replica(of id: PartitionID, on node: ReplicaID) -> ReplicaID? {
        guard id != .catalog else { return node }
        return self.placement(of: id).flatMap {
            self.allReplicas(of: $0).first(where: node.isSameNodeIncarnation)
        }
    }

    /// Every group but the catalog's own, with the token at which the ring places it.
    public var placedPartitions: [(partition: PlacedPartition, token: HashToken)] {
        self.hostedTableIDs.flatMap { home in
            self.raftGroups(of: home).map {
                ($0, PartitionMap.placementToken(table: home, range: $0.range))
            }
        }
    }

    /// The partitions whose placement differs from the ring's, with their desired nodes.
    public var misplacedPartitions: [(partition: PlacedPartition, wanted: [NodeID])] {
        // The ring may be too small while nodes are joining. Do not drop replicas for that.
        let copies = self.nodeList.desiredReplicaCount
        return self.placedPartitions.compactMap { partition, token in
            let wanted = self.ring.replicas(for: token, count: self.nodeList.replicationFactor)
            let isPlaced = wanted.allSatisfy(partition.isReplicated)
            return isPlaced && partition.replicas.count <= copies ? nil : (partition, wanted)
        }
    }

    /// Returns the commands without effect to log before a new table, so that it uses every node.
    ///
    /// A table's ID is the log index of its command, and the ID decides its placement.
    public func padding(before table: TableRecord, nextIndex: UInt64) -> [CatalogCommand] {
        let count = RingCoverage.unsuitableIDCount(
            from: TableID(nextIndex),
            partitionCount: table.partitionCount,
            replicationFactor: self.nodeList.replicationFactor,
            ring: self.ring
        )
        return Array(repeating: .ring(.preferLeaders([])), count: count)
    }

    /// Applies a command and returns the partitions whose replicas or preferred leader may have
    /// changed.
    mutating func apply(_ command: RingCommand, at index: UInt64) -> [PartitionID] {
        switch command {
        case .adoptLayout(let desired, let version):
            self.nodeList.applyDesiredNodes(desired, layoutVersion: version, at: index)
        case .admit(let nodes):
            self.nodeList.changePhase(of: nodes, from: .joining, to: .filling, at: index)
        case .revertToJoining(let nodes):
            self.nodeList.changePhase(of: nodes, from: .filling, to: .joining, at: index)
        case .setMoveTarget(let id, let nodes, let since):
            self.setMoveTarget(of: id, to: nodes, since: since, at: index)
            return [id]
        case .finishMove(let id, let since):
            guard let move = self.moves[id], move.since == since else { break }
            self.setReplicas(of: id, to: move.target)
            self.moves.finishMove(move)
            return [id]
        case .preferLeaders(let shifts):
            for shift in shifts {
                guard let replicas = self.placement(of: shift.partition)?.replicas,
                    let first = replicas.firstIndex(where: { $0.node == shift.leader })
                else { continue }
                self.setReplicas(
                    of: shift.partition,
                    to: Array(replicas[first...] + replicas[..<first])
                )
            }
            return shifts.map(\.partition)
        case .finishRebalance(let changedAt):
            guard changedAt == self.nodeList.changedAt, self.moves.inFlight.isEmpty,
                self.misplacedPartitions.isEmpty
            else { break }
            self.nodeList.finishRebalance()
        }
        return []
    }

    private mutating func setMoveTarget(
        of id: PartitionID,
        to nodes: [NodeID],
        since: UInt64,
        at index: UInt64
    ) {
        guard let partition = self.placement(of: id), !self.nodeList.isBalanced,
            (self.moves[id]?.since ?? 0) == since,
            since > 0 || self.moves.inFlight.count < RebalanceLimits.movesMax,
            (1...PlacementLimits.replicasMax).contains(nodes.count),
            Set(nodes).count == nodes.count,
            nodes.allSatisfy({ self.nodeList.isOnRing($0) || partition.isReplicated(on: $0) })
        else { return }
        let target = nodes.map(self.currentReplica)
        self.moves.startOrRetargetMove(
            of: id,
            from: partition.replicas,
            to: target,
            since: index,
            self.bug
        )
    }

    private mutating func setReplicas(of id: PartitionID, to replicas: [ReplicaID]) {
        if !self.map.setReplicas(of: id, to: replicas) {
            _ = self.retainedDeleted.map.setReplicas(of: id, to: replicas)
        }
    }

    /// Drops the moves of partitions that no longer exist.
    mutating func removeOrphanedMoves() {
        guard !self.moves.inFlight.isEmpty else { return }
        let gone = self.moves.inFlight.map(\.partition).filter { self.placement(of: $0) == nil }
        self.moves.removeAll(where: gone.contains)
    }

    func checkMoveInvariants(_ broken: inout InvariantViolations) {
        broken.recordUnless(
            !self.nodeList.isBalanced || self.moves.inFlight.isEmpty,
            "a balanced ring has moves in flight"
        )
        for move in self.moves.inFlight {
            let name = "the move of partition \(move.partition.number)"
            let holders = self.placement(of: move.partition).map(self.allReplicas) ?? []
            broken.recordUnless(
                move.target.allSatisfy(holders.contains),
                "\(name) has an unknown target"
            )
            broken.recordUnless(
                Set(holders.map(\.node)).count == holders.count,
                "\(name) has two replicas on one node"
            )
            broken.recordUnless(
                holders.allSatisfy(self.isOnCurrentNodeIncarnation),
                "\(name) names a lost disk"
            )
        }
    }
}
