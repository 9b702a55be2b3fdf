public import Primitives

/// A partition on its way to other nodes.
///
/// The map keeps its replicas until the group has committed the target as its voters. Until then
/// nobody erases anything, so that the move can be given another target at any time, also the one
/// that it came from.
public struct Move: Equatable, Sendable {
    public let partition: PartitionID
    /// Who is to vote, the preferred leader first.
    public internal(set) var target: [ReplicaID]
    /// Replicas that the map does not name: those of the target, and of former ones.
    public internal(set) var guests: [ReplicaID]
    /// The command that set the target; what a group did before it knew of that does not count.
    public internal(set) var since: UInt64

    /// The replicas that are being filled.
    public var arriving: [ReplicaID] { self.target.filter(self.guests.contains) }
}

/// The moves of a region that are under way, and how many there were.
public struct Moves: Equatable, Sendable {
    /// In the order in which they began.
    public private(set) var underWay: [Move] = []
    /// Replicas that were filled, and took their place.
    public private(set) var done: UInt64 = 0
    /// Replicas that were begun, and given up.
    public private(set) var undone: UInt64 = 0
    private var lastTenure: UInt16 = 0

    public subscript(partition: PartitionID) -> Move? {
        self.underWay.first { $0.partition == partition }
    }

    /// Begins a move, or gives it another target: `nodes`, each by its current incarnation.
    mutating func aim(
        _ partition: PartitionID,
        from replicas: [ReplicaID],
        at nodes: [ReplicaID],
        since: UInt64,
        _ bug: Bug?
    ) {
        var move = self[partition] ?? Move(partition: partition, target: [], guests: [], since: 0)
        self.lastTenure = self.lastTenure == .max ? 1 : self.lastTenure + 1
        for var guest in nodes
        where !(replicas + move.guests).contains(where: { $0.node == guest.node }) {
            guest.tenure = bug == .nameUsedAgain ? 0 : self.lastTenure
            move.guests.append(guest)
        }
        let holders = replicas + move.guests
        move.target = nodes.compactMap { node in holders.first { $0.node == node.node } }
        move.since = since
        if let place = self.underWay.firstIndex(where: { $0.partition == partition }) {
            self.underWay[place] = move
        } else {
            self.underWay.append(move)
        }
    }

    mutating func finish(_ move: Move) {
        self.done += UInt64(move.arriving.count)
        self.undone += UInt64(move.guests.count - move.arriving.count)
        self.forget { $0 == move.partition }
    }

    mutating func forget(where isGone: (PartitionID) -> Bool) {
        self.underWay.removeAll { isGone($0.partition) }
    }

    /// A node has lost its disk: what was reported of it no longer holds.
    mutating func replaceIncarnation(with replica: ReplicaID, at index: UInt64) {
        func renewed(_ replicas: [ReplicaID]) -> [ReplicaID] {
            replicas.map { $0.node == replica.node ? replica : $0 }
        }
        for (place, move) in self.underWay.enumerated() {
            self.underWay[place].guests = renewed(move.guests)
            self.underWay[place].target = renewed(move.target)
            if move.target != self.underWay[place].target { self.underWay[place].since = index }
        }
    }

    func encode(into writer: inout ByteWriter) {
        writer.varint(self.done)
        writer.varint(self.undone)
        writer.u16(self.lastTenure)
        writer.list(self.underWay) { writer, move in
            writer.partition(move.partition)
            writer.list(move.target) { $0.replica($1) }
            writer.list(move.guests) { $0.replica($1) }
            writer.varint(move.since)
        }
    }
}

extension Moves {
    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.done = try reader.varint()
        self.undone = try reader.varint()
        self.lastTenure = try reader.u16()
        self.underWay = try reader.list { reader throws(DecodingError) in
            Move(
                partition: try reader.partition(),
                target: try reader.list { reader throws(DecodingError) in try reader.replica() },
                guests: try reader.list { reader throws(DecodingError) in try reader.replica() },
                since: try reader.varint()
            )
        }
    }
}
