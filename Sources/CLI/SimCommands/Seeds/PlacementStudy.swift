import Placement
import Primitives

/// Compares the hash ring's balance and rebalancing cost with theory.
///
/// There are three copies in three zones, so each zone is its own ring. A node's share is the sum
/// of `t` token spacings, with a relative deviation of `1/√t` (Karger et al., 1997). Randomly
/// placing `m` replicas per node adds `1/√m`.
public struct PlacementStudy: Sendable {
    public struct Change: Sendable {
        public var name: String
        public var moves: Int
        public var ideal: Int
        /// The replicas that move between two unchanged nodes, which should be none.
        public var needless: Int
    }

    public static let nodes = 6...PlacementLimits.membersMax / 2
    public static let copies = 3
    public static let partitionsPerNode = 100

    public let replicas: Int
    /// Replicas of the idlest and of the busiest node.
    public let least: Int
    public let most: Int
    /// The standard deviation of the nodes' replicas, in millionths of their mean.
    public let deviation: Int
    public let deviationInTheory: Int
    public let changes: [Change]

    public init(nodes count: Int) {
        precondition(Self.nodes.contains(count))
        func members(_ numbers: Range<Int>) -> [RingMember] {
            numbers.map {
                RingMember(node: NodeID(UInt16($0)), name: "node-\($0)", zone: "\($0 % 3)")
            }
        }
        let ring = HashRing(members(0..<count))
        let groups = (1...count).flatMap { table in
            KeyRange.splitEvenly(Self.partitionsPerNode).map { range in
                let token = PartitionMap.placementToken(table: TableID(UInt64(table)), range: range)
                return PlacedGroup(
                    token: token,
                    nodes: ring.replicas(for: token, count: Self.copies)
                )
            }
        }
        var loads = [Int](repeating: 0, count: count)
        for group in groups { for node in group.nodes { loads[Int(node.index)] += 1 } }
        let mean = Self.copies * Self.partitionsPerNode
        let squares = loads.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
        let million = 1_000_000
        self.replicas = mean * count
        self.least = loads.min() ?? 0
        self.most = loads.max() ?? 0
        self.deviation = Self.integerSquareRoot(squares * million / count * million) / mean
        self.deviationInTheory = Self.integerSquareRoot(
            million * million / ring.tokensPerNode + million * million / mean
        )
        var replacement = ring.members[0]
        replacement.node = NodeID(UInt16(count))
        let tenth = max(1, count / 10)
        self.changes = [
            ("add one", members(0..<count + 1)), ("remove one", members(1..<count)),
            ("replace one", members(1..<count) + [replacement]),
            ("add a tenth", members(0..<count + tenth)), ("remove a tenth", members(tenth..<count)),
            ("double", members(0..<2 * count)),
        ].map { Self.change($0, groups, from: ring, to: HashRing($1)) }
    }

    private static func change(
        _ name: String,
        _ groups: [PlacedGroup],
        from before: HashRing,
        to after: HashRing
    ) -> Change {
        let change = RingChange(groups, from: before, to: after, replicationFactor: Self.copies)
        let (old, new) = (Set(before.members.map(\.node)), Set(after.members.map(\.node)))
        let given = change.loads.filter { !new.contains($0.node) }.reduce(0) { $0 + $1.before }
        let taken = change.loads.filter { !old.contains($0.node) }.reduce(0) { $0 + $1.after }
        let needless = change.moves - max(given, taken)
        return Change(name: name, moves: change.moves, ideal: change.ideal, needless: needless)
    }

    /// Returns the square root rounded down, by Newton's method.
    private static func integerSquareRoot(_ square: Int) -> Int {
        var root = square
        while root > 0, case let next = (root + square / root) / 2, next < root { root = next }
        return root
    }
}
