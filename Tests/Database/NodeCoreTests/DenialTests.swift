import Catalog
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

/// Region 1 loses its permission; its 20 hours take ten seconds.
@Suite("A replica without its permission") struct DenialTests {
    private static func sharing(_ seed: UInt64, regions: Int = 3) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.regions = regions
        plan.partitionsPerTable = 2
        plan.tune = { $0.timeScale = TimeScale(factor: 7_200)! }
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<regions)
        cluster.run(for: .seconds(1))
        return cluster
    }

    private static func deny(
        _ tables: ReplicationDeniedTables,
        _ cluster: Cluster,
        in region: Int = 1
    ) {
        for node in 3 * region..<3 * region + 3 { cluster.deliverEvent(.deny(tables), to: node) }
    }

    /// The ranks of the table's regions, as each region has them.
    private static func members(_ cluster: Cluster) -> [[UInt8]] {
        cluster.plan.regions.indices.map {
            cluster.status(of: "music", at: 3 * $0)?.replicas.map(\.rank) ?? []
        }
    }

    private static func write(_ name: String, _ cluster: Cluster, in region: Int) {
        cluster.insist(Requests.put("music", Requests.item(name, value: 1)), of: 3 * region)
    }

    private static func has(_ name: String, _ cluster: Cluster, in region: Int) -> Bool {
        cluster.insist(Requests.get("music", Requests.key(name)), of: 3 * region).item != nil
    }

    @Test("a denied replica becomes a standalone table after 20 hours, and not before") func lapse()
    {
        for seed in Seeds.first(2) {
            let cluster = Self.sharing(seed)
            // Only region 0 gets this from it.
            _ = cluster.injectFault(.pauseReplication(from: 1, to: 2))
            Self.write("before", cluster, in: 1)
            Self.deny(.all, cluster)
            cluster.run(for: .milliseconds(9_800))
            #expect(Self.members(cluster) == [[0, 1, 2], [0, 1, 2], [0, 1, 2]])
            let shown = cluster.insist(.table(.describe("music")), of: 6).table?.replicas
            #expect(shown?.map { $0.deniedSince != nil } == [false, true, false])
            cluster.run(for: .seconds(3))
            Self.deny(.named([]), cluster)
            Self.write("after", cluster, in: 0)
            cluster.run(for: .seconds(2))
            #expect(Self.members(cluster) == [[0, 2], [1], [0, 2]])
            #expect((0..<3).allSatisfy { Self.has("before", cluster, in: $0) })
            #expect((0..<3).map { Self.has("after", cluster, in: $0) } == [true, false, true])
            #expect(cluster.violations == [])
        }
    }

    @Test("restoring the permission in time cancels the countdown") func mended() {
        let cluster = Self.sharing(1, regions: 2)
        for _ in 0..<2 {
            Self.deny(.named(["music"]), cluster)
            cluster.run(for: .seconds(8))
            #expect(cluster.status(of: "music", at: 3)?.timeLeft != nil)
            Self.deny(.named(["other"]), cluster)
            cluster.run(for: .seconds(1))
            #expect(cluster.status(of: "music", at: 3)?.timeLeft == nil)
        }
        #expect(Self.members(cluster) == [[0, 1], [0, 1]])
    }

    @Test("the denial countdown continues across a restart of all nodes") func restart() {
        let cluster = Self.sharing(1, regions: 2)
        Self.deny(.all, cluster)
        cluster.run(for: .seconds(3))
        for node in 3..<6 { cluster.crashNode(node) }
        for node in 3..<6 { cluster.startNode(node) }
        cluster.run(for: .seconds(5))
        Self.deny(.all, cluster)
        cluster.run(for: .seconds(4))
        #expect(Self.members(cluster) == [[0], [1]])
    }

    @Test("a denied replica does not leave until another region knows of the denial") func unheard()
    {
        let cluster = Self.sharing(1, regions: 2)
        cluster.cut(0..<3, from: 3..<6)
        Self.deny(.all, cluster)
        cluster.run(for: .seconds(12))
        #expect(Self.members(cluster) == [[0, 1], [0, 1]])
        cluster.healAll()
        #expect(cluster.run(within: .seconds(10)) { Self.members(cluster) == [[0], [1]] } != nil)
    }

    @Test("a concurrent change of permission does not undo its deletion", arguments: [false, true])
    func deleted(isRegained: Bool) {
        let cluster = Self.sharing(1, regions: 2)
        Self.deny(isRegained ? .all : .named([]), cluster)
        cluster.run(for: .seconds(1))
        cluster.cut(0..<3, from: 3..<6)
        cluster.insist(Requests.removeReplica("music", 1), of: 0)
        Self.deny(isRegained ? .named([]) : .all, cluster)
        cluster.run(for: .seconds(1))
        cluster.healAll()
        #expect(cluster.run(within: .seconds(5)) { Self.members(cluster) == [[0], []] } != nil)
    }

    @Test("regions that are all denied all keep their tables") func everywhere() {
        let cluster = Self.sharing(1)
        for region in 0..<3 { Self.deny(.all, cluster, in: region) }
        cluster.run(for: .seconds(13))
        #expect(Self.members(cluster) == [[0], [1], [2]])
    }

    @Test("a scale shortens hours and days, and nothing else") func scale() throws {
        let time = try #require(TimeScale("×1000"))
        #expect(time == TimeScale("x1000") && TimeScale("x0") == nil && TimeScale("x1.5") == nil)
        #expect(time.scaledDuration(of: .denial) == .seconds(72))
        #expect(time.scaledDuration(ofUserValue: .seconds(3_599)) == .seconds(3_599))
        #expect(time.scaledDuration(ofUserValue: .seconds(3_600)) == .milliseconds(3_600))
    }
}
