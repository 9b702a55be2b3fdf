// Tier: quick

import Placement
import Primitives
import Testing

@Suite("Changes of the ring") struct RingChangeTests {
    /// A node for each letter, which is its zone.
    private static func members(_ zones: String) -> [RingMember] {
        zones.enumerated().map {
            RingMember(node: NodeID(UInt16($0)), name: "n\($0)", zone: "\($1)")
        }
    }

    private static func change(_ before: String, _ after: String, copies: Int = 3)
        -> RingChangeImpact
    {
        let ring = HashRing(Self.members(before))
        var random = SplitMix64(seed: 1)
        let groups = (0..<1_200).map { _ in
            let token = random.next()
            return RaftGroupPlacement(token: token, nodes: ring.replicas(for: token, count: copies))
        }
        return RingChangeImpact(
            groups,
            from: ring,
            to: HashRing(Self.members(after)),
            replicationFactor: copies
        )
    }

    @Test(
        "ring moves are within an eighth of the zone-aware minimum",
        arguments: [
            ("abc", "abc", 0), ("abc", "abca", 600), ("abc", "abcd", 900), ("abc", "abcabc", 1_800),
            ("abcabc", "abcab", 600), ("aaaa", "aaaaa", 720), ("a", "abc", 2_400),
        ]
    )
    func ideal(before: String, after: String, ideal: Int) {
        let change = Self.change(before, after)
        #expect(change.ideal == ideal)
        #expect(abs(change.moves - ideal) <= ideal / 8)
        #expect(change.replicas == 3_600 && change.loads.reduce(0) { $0 + $1.after } == 3_600)
    }

    @Test(
        "the comparison with hash mod N agrees with a sample of hashes",
        arguments: [("abc", "abca"), ("abcabc", "abcab"), ("a", "abc"), ("abcab", "abcabcabcd")]
    )
    func modulo(before: String, after: String) {
        let (old, new) = (HashRing(Self.members(before)), HashRing(Self.members(after)))
        var random = SplitMix64(seed: 2)
        let tokens = (0..<10_000).map { _ in random.next() }
        let single = ModuloComparison(from: old, to: new, tokens: tokens, replicationFactor: 1)
        let sizes = (UInt64(before.count), UInt64(after.count))
        #expect(single.moduloMoves == tokens.count { $0 % sizes.0 != $0 % sizes.1 })
        // One sampled hash stands for 100 parts per million.
        #expect(abs(Int(single.moduloShare) - 100 * single.moduloMoves) < 15_000)
        #expect(abs(Int(single.ringShare) - 100 * single.ringMoves) < 15_000)

        let triple = ModuloComparison(from: old, to: new, tokens: tokens, replicationFactor: 3)
        func holders(_ token: UInt64, _ size: UInt64) -> Set<UInt64> {
            Set((0..<3).map { (token % size + $0) % size })
        }
        let gained = tokens.flatMap { holders($0, sizes.1).subtracting(holders($0, sizes.0)) }
        #expect(triple.moduloMoves == gained.count && triple.replicas == 30_000)
    }

    @Test("a join or a replacement reassigns exactly the new node's share") func newNode() {
        let old = HashRing(Self.members("abc"))
        var replaced = Self.members("abc")
        replaced[0].node = NodeID(3)
        for (members, moduloShare) in [(Self.members("abca"), 750_000), (replaced, 333_333)] {
            let new = HashRing(members)
            let comparison = ModuloComparison(from: old, to: new, tokens: [], replicationFactor: 3)
            #expect(comparison.ringShare == new.ownershipShares().last?.partsPerMillion)
            #expect(Int(comparison.moduloShare) == moduloShare)
        }
    }

    @Test("a removal is refused that takes the last node or a needed zone away") func rejections() {
        func rejection(_ before: String, _ after: String, _ copies: Int) -> NodeRemovalRejection? {
            NodeRemovalRejection(
                from: Self.members(before),
                to: Self.members(after),
                replicationFactor: copies
            )
        }
        #expect(rejection("abca", "abc", 3) == nil && rejection("abc", "ab", 2) == nil)
        #expect(rejection("abcd", "abc", 3) == nil && rejection("aaaa", "aaa", 3) == nil)
        #expect(rejection("abc", "ab", 3) == nil && rejection("ab", "a", 3) == nil)
        #expect(rejection("aab", "aa", 3) == .tooFewZones(left: 1, needed: 2))
        #expect(rejection("aabc", "aab", 3) == .tooFewZones(left: 2, needed: 3))
        #expect(rejection("a", "", 1) == .lastNode)
    }

    @Test("leadership passes through a third node where two share no partition") func leaders() {
        var map = PartitionMap()
        let replicas = (0..<3).map { ReplicaID(node: NodeID($0), incarnation: 1) }
        let ring = HashRing(Self.members("abc"))
        let ids = map.addTable(
            TableID(1),
            partitionCount: 3,
            replicaCount: 2,
            ring: ring,
            incarnations: replicas
        ).map(\.id)
        func shifts(_ nodes: [[Int]]) -> [LeaderBalancer.LeaderTransfer] {
            for (id, nodes) in zip(ids, nodes) {
                _ = map.setReplicas(of: id, to: nodes.map { replicas[$0] })
            }
            return LeaderBalancer.planTransfers(
                for: map.partitions(of: TableID(1)) ?? [],
                limit: 10
            )
        }
        #expect(
            shifts([[0, 1], [0, 1], [1, 2]]) == [
                .init(ids[2], to: NodeID(2)), .init(ids[0], to: NodeID(1)),
            ]
        )
        #expect(shifts([[1, 0], [0, 1], [2, 1]]) == [])
        #expect(shifts([[0], [0], [1, 2]]) == [])
    }
}
