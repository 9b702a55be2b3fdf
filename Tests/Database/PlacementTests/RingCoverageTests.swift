import Placement
import Primitives
import Testing

@Suite("A new table uses every node")
struct RingCoverageTests {
    /// Returns nodes in zones of the given sizes.
    private static func members(_ zoneSizes: [Int]) -> [RingMember] {
        let zones = zoneSizes.enumerated().flatMap { Array(repeating: "z\($0)", count: $1) }
        return zones.enumerated().map {
            RingMember(node: NodeID(UInt16($0)), name: "node-\($0)", zone: $1)
        }
    }

    @Test(
        "every node holds a replica, whichever ID is next",
        arguments: [
            [1], [1, 1], [2, 1, 1], [2, 2, 1], [3, 3, 3], [14, 13, 13], [9, 1], [8, 1, 1, 1],
        ],
        [1, 3]
    )
    func everyNode(zoneSizes: [Int], factor: Int) {
        let members = Self.members(zoneSizes)
        let ring = HashRing(members)
        let count = RingCoverage.partitionCount(for: members, replicationFactor: factor)
        for first in 1...12 as ClosedRange<UInt64> {
            let skipped = RingCoverage.unsuitableIDCount(
                from: TableID(first),
                partitionCount: count,
                replicationFactor: factor,
                ring: ring
            )
            var map = PartitionMap()
            _ = map.addTable(
                TableID(first + UInt64(skipped)),
                partitionCount: count,
                replicaCount: factor,
                ring: ring,
                incarnations: members.map { ReplicaID(node: $0.node, incarnation: 1) }
            )
            #expect(members.allSatisfy { map.replicaCount(of: $0.node) > 0 }, "from ID \(first)")
        }
    }

    @Test("no ID is passed over where every ID or no ID would use all nodes", arguments: [1, 3])
    func nothingSkipped(zoneSize: Int) {
        let skipped = RingCoverage.unsuitableIDCount(
            from: TableID(5),
            partitionCount: 1,
            replicationFactor: 3,
            ring: HashRing(Self.members([zoneSize, zoneSize, zoneSize]))
        )
        #expect(skipped == 0)
    }
}
