import Catalog
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import TestSupport
import Testing

@Suite("A disassociated replica leaves its global table with its data")
struct DisassociationTests {
    /// A table in every region, with the protection off in `unprotected`.
    private static func sharing(regions: Int = 3, unprotected: [Int] = [1]) -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = regions
        plan.partitionsPerTable = 2
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<regions)
        cluster.run(for: .seconds(1))
        for region in unprotected { cluster.insist(Self.update(.protect(false)), of: 3 * region) }
        return cluster
    }

    private static func update(_ update: ReplicaDisassociationUpdate) -> Operation {
        var request = UpdateTableRequest(table: "music")
        request.disassociation = update
        return .table(.update(request))
    }

    private static func start(_ region: Int, _ cluster: Cluster) -> Operation {
        Self.update(.start(region: cluster.plan.regions[region].name))
    }

    private static func described(_ cluster: Cluster, in region: Int) -> TableDescription? {
        cluster.insist(.table(.describe("music")), of: 3 * region).table
    }

    /// Waits until each region lists these replicas.
    private static func reaches(_ members: [[UInt8]], _ cluster: Cluster) -> Bool {
        cluster.run(within: .seconds(30), every: .milliseconds(50)) {
            members.indices.map {
                cluster.status(of: "music", at: 3 * $0)?.replicas.map(\.rank) ?? []
            } == members
        } != nil
    }

    private static func write(_ name: String, _ cluster: Cluster, in region: Int) {
        cluster.insist(Requests.put("music", Requests.item(name, value: 1)), of: 3 * region)
    }

    private static func holders(_ name: String, _ cluster: Cluster) -> [Int] {
        cluster.plan.regions.indices.filter {
            cluster.insist(Requests.get("music", Requests.key(name)), of: 3 * $0).item != nil
        }
    }

    @Test("protection is on by default, and is each region's own") func protection() {
        let cluster = Self.sharing()
        let shown = (0..<3).map { Self.described(cluster, in: $0)?.isDisassociationProtected }
        #expect(shown == [true, false, true])
        let protected = cluster.send(Self.start(0, cluster), toNode: 0).error
        #expect(protected?.message.contains("protected against disassociation") == true)
        let foreign = cluster.send(Self.start(1, cluster), toNode: 0).error
        #expect(foreign?.message.hasPrefix("Only the local replica") == true)
    }

    @Test("disassociation waits for a region that lacks writes, even across a restart") func waits()
    {
        let cluster = Self.sharing()
        let pause = cluster.injectFault(.pauseReplication(from: 1, to: 2))
        Self.write("before", cluster, in: 1)
        #expect(cluster.send(Self.start(1, cluster), toNode: 3).table?.status == .updating)
        cluster.run(for: .seconds(3))
        for node in 3..<6 { cluster.crashNode(node) }
        for node in 3..<6 { cluster.startNode(node) }
        cluster.run(for: .seconds(3))
        #expect(
            Self.described(cluster, in: 0)?.replicas.map(\.status) == [.active, .updating, .active]
        )
        for refused in [Requests.removeReplica("music", 1), .table(.delete("music"))] {
            #expect(cluster.send(refused, toNode: 0).error?.kind == .resourceInUse)
        }
        cluster.healFault(pause)
        #expect(Self.reaches([[0, 2], [1], [0, 2]], cluster))
        Self.write("remaining", cluster, in: 0)
        Self.write("alone", cluster, in: 1)
        cluster.run(for: .seconds(2))
        #expect(Self.holders("before", cluster) == [0, 1, 2])
        #expect(Self.holders("remaining", cluster) == [0, 2])
        #expect(Self.holders("alone", cluster) == [1])
        let alone = Self.described(cluster, in: 1)
        #expect(alone?.status == .active && alone?.stream != nil)
        #expect(alone?.isDisassociationProtected == nil)
        #expect(cluster.violations == [])
    }

    @Test("the others exchange a write after the boundary that only one received") func repair() {
        let cluster = Self.sharing()
        let early = cluster.injectFault(.pauseReplication(from: 1, to: 0))
        Self.write("before", cluster, in: 1)
        cluster.insist(Self.start(1, cluster), of: 3)
        cluster.run(for: .seconds(3))
        _ = cluster.injectFault(.pauseReplication(from: 1, to: 2))
        Self.write("late", cluster, in: 1)
        cluster.healFault(early)
        #expect(Self.reaches([[0, 2], [1], [0, 2]], cluster))
        cluster.run(for: .seconds(2))
        #expect(Self.holders("late", cluster) == [0, 1, 2])
    }

    @Test("the last two replicas may leave at once, or one of them", arguments: [[0], [0, 1]])
    func lastTwo(leaving: [Int]) {
        let cluster = Self.sharing(regions: 2, unprotected: [0, 1])
        cluster.cut(0..<3, from: 3..<6)
        for region in leaving {
            Self.write("from \(region)", cluster, in: region)
            #expect(cluster.send(Self.start(region, cluster), toNode: 3 * region).isSuccess)
        }
        cluster.run(for: .seconds(2))
        #expect(Self.described(cluster, in: 0)?.status == .updating)
        cluster.healAll()
        #expect(Self.reaches([[0], [1]], cluster))
        cluster.run(for: .seconds(1))
        for region in leaving { #expect(Self.holders("from \(region)", cluster).contains(region)) }
        if leaving == [0] { #expect(Self.holders("from 0", cluster) == [0, 1]) }
        #expect((0..<2).allSatisfy { Self.described(cluster, in: $0)?.status == .active })
        // The name is taken until the standalone table is deleted.
        #expect(cluster.send(Requests.addReplica("music", 0), toNode: 3).error?.kind == .validation)
        cluster.insist(.table(.delete("music")), of: 0)
        cluster.insist(Requests.addReplica("music", 0), of: 3)
        #expect(Self.reaches([[0, 1], [0, 1]], cluster))
        cluster.run(for: .seconds(2))
        #expect(
            (0..<2).map { Self.described(cluster, in: $0)?.isDisassociationProtected } == [
                true, true,
            ]
        )
    }

    @Test("disassociation wins over a concurrent deletion of the replica") func deletion() {
        let cluster = Self.sharing()
        Self.write("kept", cluster, in: 1)
        cluster.cut(3..<6, from: [0, 1, 2, 6, 7, 8])
        cluster.insist(Self.start(1, cluster), of: 3)
        cluster.run(for: .milliseconds(100))
        #expect(cluster.send(Requests.removeReplica("music", 1), toNode: 0).isSuccess)
        cluster.healAll()
        #expect(Self.reaches([[0, 2], [1], [0, 2]], cluster))
        #expect(Self.holders("kept", cluster) == [0, 1, 2])
    }

    @Test("a replica that was added meanwhile gets its writes too") func creation() {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 3
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        cluster.insist(Self.update(.protect(false)), of: 3)
        cluster.cut(3..<6, from: [0, 1, 2, 6, 7, 8])
        Self.write("cut off", cluster, in: 1)
        cluster.insist(Self.start(1, cluster), of: 3)
        #expect(cluster.insist(Requests.addReplica("music", 2), of: 0).isSuccess)
        cluster.healAll()
        #expect(Self.reaches([[0, 2], [1], [0, 2]], cluster))
        #expect(Self.holders("cut off", cluster) == [0, 1, 2])
    }

    @Test("a lost permission rolls it back, and blocks the next attempt") func rollback() {
        let cluster = Self.sharing(regions: 2)
        _ = cluster.injectFault(.pauseReplication(from: 1, to: 0))
        Self.write("pending", cluster, in: 1)
        cluster.insist(Self.start(1, cluster), of: 3)
        for node in 0..<3 { cluster.deliverEvent(.deny(.all), to: node) }
        cluster.run(for: .seconds(3))
        let table = Self.described(cluster, in: 1)
        #expect(table?.status == .active && table?.replicas.count == 2)
        let error = cluster.send(Self.start(1, cluster), toNode: 3).error
        #expect(error?.message.contains("lacks its replication permission") == true)
    }

    @Test("disassociation commands match their golden bytes") func format() throws {
        var samples: [[UInt8]] = []
        for phase in [nil, DisassociationPhase.announced, .draining] {
            var record = CatalogSamples.records[2]
            #expect(!record.hasSections)
            record.options.isDisassociationProtected = phase == .draining
            record.global?.replicas[0].disassociation = phase
            let command = CatalogCommand.changeTable(record)
            #expect(record.hasSections && record.shared.hasSections == (phase != nil))
            #expect(try CatalogCommand(decoding: command.encoded) == command)
            samples.append(command.encoded)
        }
        let golden = GoldenBytes("disassociation-commands")
        #expect(try golden.differences(samples, from: FormatVersions.recordSections) == [])
    }
}
