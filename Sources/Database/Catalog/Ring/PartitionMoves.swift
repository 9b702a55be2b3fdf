public import Primitives

/// An in-flight move of a partition to other nodes.
///
/// The map keeps the old replicas until the group commits the target as its voters. No data is
/// erased before then, so the move can be retargeted or reversed at any time.
public struct PartitionMove: Equatable, Sendable {
    public let partition: PartitionID
    /// The desired voters, with the preferred leader first.
    public internal(set) var target: [ReplicaID]
    /// The replicas of current and earlier targets that are not in the map.
    public internal(set) var extraReplicas: [ReplicaID]
    /// The index of the command that set the target; reports on earlier targets are ignored.
    public internal(set) var since: UInt64

    /// The replicas that are being filled.
    public var arriving: [ReplicaID] { self.target.filter(self.extraReplicas.contains) }
}

/// A region's in-flight moves and the counts of finished ones.
public struct PartitionMoves: Equatable, Sendable {
    /// In the order in which they began.
    public private(set) var inFlight: [PartitionMove] = []
    /// The number of new replicas that became voters.
    public private(set) var completedCount: UInt64 = 0
    /// The number of new replicas that were abandoned.
    public private(set) var abandonedCount: UInt64 = 0
    private var lastTenure: UInt16 = 0

    public subscript(partition: PartitionID) -> PartitionMove? {
        self.inFlight.first { $0.partition == partition }
    }

    /// Begins a move, or gives it another target: `nodes`, each by its current incarnation.
    mutating func startOrRetargetMove(
        of partition: PartitionID,
        from replicas: [ReplicaID],
        to nodes: [ReplicaID],
        since: UInt64,
        _ bug: InjectedBug?
    ) {
        var move =
            self[partition]
            ?? PartitionMove(partition: partition, target: [], extraReplicas: [], since: 0)
        self.lastTenure = self.lastTenure == .max ? 1 : self.lastTenure + 1
        for var guest in nodes
        where !(replicas + move.extraReplicas).contains(where: { $0.node == guest.node }) {
            guest.tenure = bug == .nameUsedAgain ? 0 : self.lastTenure
            move.extraReplicas.append(guest)
        }
        let holders = replicas + move.extraReplicas
        move.target = nodes.compactMap { node in holders.first { $0.node == node.node } }
        move.since = since
        if let position = self.inFlight.firstIndex(where: { $0.partition == partition }) {
            self.inFlight[position] = move
        } else {
            self.inFlight.append(move)
        }
    }

    mutating func finishMove(_ move: PartitionMove) {
        self.completedCount += UInt64(move.arriving.count)
        self.abandonedCount += UInt64(move.extraReplicas.count - move.arriving.count)
        self.removeAll { $0 == move.partition }
    }

    mutating func removeAll(where isGone: (PartitionID) -> Bool) {
        self.inFlight.removeAll { isGone($0.partition) }
    }

    /// Updates the moves of a node that lost its disk, and invalidates their progress reports.
    mutating func replaceIncarnation(with replica: ReplicaID, at index: UInt64) {
        func withNewIncarnation(_ replicas: [ReplicaID]) -> [ReplicaID] {
            replicas.map { $0.node == replica.node ? replica : $0 }
        }
        for (position, move) in self.inFlight.enumerated() {
            self.inFlight[position].extraReplicas = withNewIncarnation(move.extraReplicas)
            self.inFlight[position].target = withNewIncarnation(move.target)
            if move.target != self.inFlight[position].target {
                self.inFlight[position].since = index
            }
        }
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.completedCount)
        writer.writeVarint(self.abandonedCount)
        writer.writeU16(self.lastTenure)
        writer.writeList(self.inFlight) { writer, move in
            writer.writePartitionID(move.partition)
            writer.writeList(move.target) { $0.writeReplicaID($1) }
            writer.writeList(move.extraReplicas) { $0.writeReplicaID($1) }
            writer.writeVarint(move.since)
        }
    }
}

extension PartitionMoves {
    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.completedCount = try reader.readVarint()
        self.abandonedCount = try reader.readVarint()
        self.lastTenure = try reader.readU16()
        self.inFlight = try reader.readList { reader throws(DecodingError) in
            PartitionMove(
                partition: try reader.readPartitionID(),
                target: try reader.readList { reader throws(DecodingError) in
                    try reader.readReplicaID()
                },
                extraReplicas: try reader.readList { reader throws(DecodingError) in
                    try reader.readReplicaID()
                },
                since: try reader.readVarint()
            )
        }
    }
}
