import DataModel
import DynamoAPI
import NodeCore
import PartitionStore
import Primitives
import Simulation
import Testing

/// A partition's leader may hear of the catalog's changes late, and of its own successor never.
@Suite("Leaders that are not told") struct OutdatedNodeTests {
    /// The catalog's leader, and another node that leads a partition and no longer hears it.
    private func part(_ cluster: Cluster) throws -> (first: Int, late: Int) {
        let first = try #require(cluster.catalogLeader(knownTo: 0))
        let others = cluster.leaders(of: "music", in: 0).values.filter { $0 != first }
        let late = try #require(others.min())
        cluster.cut([first], from: [late])
        cluster.run(for: .seconds(2))
        return (first, late)
    }

    private func expire(_ isEnabled: Bool, _ cluster: Cluster, at node: Int) {
        let change = TableOptionOperation.updateTimeToLive(
            table: "music",
            attribute: Array("e".utf8),
            isEnabled: isEnabled
        )
        cluster.insist(.table(.option(change)), of: node)
    }

    private func putExpired(_ count: Int, _ cluster: Cluster, at node: Int) {
        for number in 0..<count {
            let item = Requests.item("k\(number)", value: 1)
                .settingAttribute(Array("e".utf8), to: .number(DecimalNumber(1_699_000_000)))
            cluster.insist(Requests.put("music", item), of: node)
        }
    }

    @Test("a table is not active with a stream that a partition does not keep")
    func stream() throws {
        let cluster = Cluster.withTable("music", Cluster.Plan(seed: 1))
        let (first, _) = try self.part(cluster)
        var update = UpdateTableRequest(table: "music")
        update.stream = .enable(.newImage)
        cluster.insist(.table(.update(update)), of: first)
        cluster.run(for: .seconds(1))
        #expect(!cluster.isActive("music", at: first))
        cluster.healAll()
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) } != nil)
    }

    @Test("a node with a possibly outdated catalog expires no items")
    func expiry() throws {
        let cluster = Cluster.withTable("music", Cluster.Plan(seed: 1))
        self.expire(true, cluster, at: 0)
        cluster.run(for: .seconds(1))
        let (first, late) = try self.part(cluster)
        let third = 3 - first - late
        self.putExpired(20, cluster, at: third)
        cluster.run(for: .seconds(130))
        #expect((1..<20).contains(cluster.held(of: "music", at: third)))
        cluster.healAll()
        cluster.run(for: .seconds(130))
        #expect(cluster.held(of: "music", at: third) == 0)
    }

    @Test("a TTL deletion that would lose to its item records no conflict")
    func expiryByRawClocks() {
        var plan = Cluster.Plan(seed: 1)
        plan.tune = { $0.usesHybridClock = false }
        let cluster = Cluster.withTable("music", plan)
        let ahead = cluster.injectFault(.regionClock(region: 0, by: 300_000_000_000))
        self.putExpired(3, cluster, at: 0)
        cluster.healFault(ahead)
        self.expire(true, cluster, at: 0)
        cluster.run(for: .seconds(130))
        #expect(cluster.held(of: "music", at: 0) == 3)
        #expect(cluster.machines.allSatisfy { $0.process?.loop.node.reporter.conflictCount == 0 })
    }

    @Test("an isolated leader stops reporting a replication backlog")
    func backlog() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        let former = try #require(cluster.leader(of: "music", partition: 0))
        func leads() -> Bool? {
            let report = cluster.machines[former].process?.loop.node.reporter.replicationProgress(
                now: cluster.now
            )
            return report?.replicas.contains { $0.leaderState != nil }
        }
        #expect(leads() == true)
        cluster.isolate(former)
        cluster.run(for: .seconds(3))
        #expect(leads() == false)
    }

    @Test("a disabled stream emptied by the size limit reports that it was trimmed early")
    func shortened() throws {
        var plan = Cluster.Plan(seed: 1)
        plan.partitionsPerTable = 1
        plan.tune = { $0.streamBytesMax = 100_000 }
        let cluster = Cluster.withTable("music", plan)
        for (change, count) in [
            (StreamUpdate.enable(.newImage), 2), (.disable, 0), (.enable(.newImage), 40),
        ] {
            var update = UpdateTableRequest(table: "music")
            update.stream = change
            cluster.insist(.table(.update(update)), of: 0)
            for number in 0...count {
                cluster.run(for: .milliseconds(300))
                cluster.insist(
                    Requests.put("music", Requests.item("a", value: number, padding: 10_000)),
                    of: 0
                )
            }
        }
        let parts = cluster.machines.flatMap {
            $0.process?.loop.node.reporter.streamReports(now: cluster.now) ?? []
        }
        .filter { !$0.isEnabled }.flatMap(\.parts)
        #expect(parts.map(\.bytes) == [0] && parts.map(\.wasTrimmedEarly) == [true], "\(parts)")
    }
}
