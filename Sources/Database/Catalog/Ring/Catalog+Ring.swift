public import Placement
public import Primitives

/// Who holds a partition while it moves, and what ``RingCommand``s do.
extension Catalog {
    /// Every replica of a partition that is to be kept: the map's, and those of its move.
    public func holders(of partition: PlacedPartition) -> [ReplicaID] {
        partition.replicas + (self.moves[partition.id]?.guests ?? [])
    }

    /// What the replica of a partition is called that a node is to keep; nil when there is none.
    public func replica(of id: PartitionID, on node: ReplicaID) -> ReplicaID? {
        guard id != .catalog else { return node }
        return self.place(of: id).flatMap { self.holders(of: $0).first(where: node.sharesDisk) }
    }

    /// Every group but the catalog's own, with the token at which the ring places it.
    public var placed: [(partition: PlacedPartition, token: Token)] {
        self.hosted.flatMap { home in
            self.groups(of: home).map {
                ($0, PartitionMap.placementToken(table: home, range: $0.range))
            }
        }
    }

    /// The partitions that do not lie where the ring wants them, with the nodes that it wants.
    public var misplaced: [(partition: PlacedPartition, wanted: [NodeID])] {
        // While nodes are awaited the ring may be too small: no copy is given up for that.
        let copies = self.roster.copiesWanted
        return self.placed.compactMap { partition, token in
            let wanted = self.ring.replicas(for: token, count: self.roster.copies)
            let isPlaced = wanted.allSatisfy(partition.isReplicated)
            return isPlaced && partition.replicas.count <= copies ? nil : (partition, wanted)
        }
    }

    /// - Returns: the partitions whose holders or preferred leader may be others now.
    mutating func apply(_ command: RingCommand, at index: UInt64) -> [PartitionID] {
        switch command {
        case .adopt(let wishes, let version): self.roster.adopt(wishes, of: version, at: index)
        case .admit(let nodes): self.roster.turn(nodes, from: .joining, to: .filling, at: index)
        case .setBack(let nodes): self.roster.turn(nodes, from: .filling, to: .joining, at: index)
        case .aim(let id, let nodes, let since):
            self.aim(id, at: nodes, since: since, index)
            return [id]
        case .finish(let id, let since):
            guard let move = self.moves[id], move.since == since else { break }
            self.setReplicas(of: id, to: move.target)
            self.moves.finish(move)
            return [id]
        case .prefer(let shifts):
            for shift in shifts {
                guard let replicas = self.place(of: shift.partition)?.replicas,
                    let first = replicas.firstIndex(where: { $0.node == shift.leader })
                else { continue }
                self.setReplicas(
                    of: shift.partition,
                    to: Array(replicas[first...] + replicas[..<first])
                )
            }
            return shifts.map(\.partition)
        case .rest(let changedAt):
            guard changedAt == self.roster.changedAt, self.moves.underWay.isEmpty,
                self.misplaced.isEmpty
            else { break }
            self.roster.rest()
        }
        return []
    }

    private mutating func aim(_ id: PartitionID, at nodes: [NodeID], since: UInt64, _ index: UInt64)
    {
        guard let partition = self.place(of: id), !self.roster.isAtRest,
            (self.moves[id]?.since ?? 0) == since,
            since > 0 || self.moves.underWay.count < RingLimits.movesMax,
            (1...PlacementLimits.replicasMax).contains(nodes.count),
            Set(nodes).count == nodes.count,
            nodes.allSatisfy({ self.roster.isOnRing($0) || partition.isReplicated(on: $0) })
        else { return }
        let target = nodes.map(self.current)
        self.moves.aim(id, from: partition.replicas, at: target, since: index, self.bug)
    }

    private mutating func setReplicas(of id: PartitionID, to replicas: [ReplicaID]) {
        if !self.map.setReplicas(of: id, to: replicas) {
            _ = self.sealed.map.setReplicas(of: id, to: replicas)
        }
    }

    /// A partition that is gone takes its move with it.
    mutating func forgetOrphanedMoves() {
        guard !self.moves.underWay.isEmpty else { return }
        let gone = self.moves.underWay.map(\.partition).filter { self.place(of: $0) == nil }
        self.moves.forget(where: gone.contains)
    }

    func checkMoves(_ broken: inout BrokenInvariants) {
        broken.expect(!self.roster.isAtRest || self.moves.underWay.isEmpty, "moves at rest")
        for move in self.moves.underWay {
            let name = "the move of partition \(move.partition.number)"
            let holders = self.place(of: move.partition).map(self.holders) ?? []
            broken.expect(move.target.allSatisfy(holders.contains), "\(name) aims at nobody's")
            broken.expect(Set(holders.map(\.node)).count == holders.count, "\(name) has twins")
            broken.expect(holders.allSatisfy(self.isCurrent), "\(name) names a lost disk")
        }
    }
}
