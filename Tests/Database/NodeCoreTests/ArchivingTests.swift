import Catalog
import DataModel
import DynamoAPI
import NodeCore
import PITRArchive
import PartitionStore
import Placement
import Primitives
import RaftGroups
import Simulation
import Testing

@Suite("Tables that are archived, and that are loaded") struct ArchivingTests {
    private let vault = MemoryBackupStore()

    /// With a table that is archived, and a copy of it.
    private func cluster(unarchivedBytesMax: UInt64 = .max) throws -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.tune = { $0.unarchivedBytesMax = unarchivedBytesMax }
        let cluster = Cluster.withTable("music", plan)
        let table = try #require(cluster.insist(.table(.describe("music")), of: 0).table)
        let known = TableNameAndID(name: "music", id: table.id.text)
        cluster.archives[7] = self.vault
        cluster.insist(
            .table(.archive(.setArchive(known, .init(id: 7, isContinuous: true)))),
            of: 0
        )
        cluster.run(for: .seconds(1))
        try self.copy(cluster, as: 1)
        return cluster
    }

    private func copy(_ cluster: Cluster, as id: UInt64) throws {
        let store = try #require(cluster.copyItemStore(ofNode: 0))
        let partitions = cluster.machines[0].process!.loop.node.partitionMap.tables[0].partitions
        let copy = try TableBaseSnapshot(
            id,
            of: partitions.map(\.id),
            Requests.plain,
            archive: 7,
            in: [("a", store)]
        )
        self.vault.addSnapshot(try #require(copy), ["a": store])
    }

    private func fill(_ cluster: Cluster) {
        for number in 0..<20 {
            cluster.insist(Requests.put("music", Requests.item("k\(number)", value: 1)), of: 0)
        }
    }

    /// The items at the latest restore time that the backup store has.
    private func latestCount() throws -> Int {
        let timeline = try RestorableTableHistory(self.vault)
        return try timeline.pointInTimeTable(at: try #require(timeline.window).upperBound)
            .itemCountAndSize().items
    }

    @Test(
        "an unavailable backup store blocks no write and catches up later",
        arguments: [true, false]
    )
    func outage(isKept: Bool) throws {
        let cluster = try self.cluster(unarchivedBytesMax: isKept ? .max : 0)
        cluster.archives[7] = nil
        self.fill(cluster)
        cluster.run(for: .seconds(3))
        #expect(
            cluster.machines.contains { $0.process!.loop.archiveReport(for: 7)?.failure != nil }
        )
        cluster.archives[7] = self.vault
        cluster.flushArchive(7, in: 0)
        cluster.run(for: .seconds(2))
        let timeline = try RestorableTableHistory(self.vault)
        let retention = ArchiveRetention(keptFor: .seconds(3_600), bytesMax: .max)
        #expect(timeline.needsSnapshot(retention, now: cluster.exactTime) == !isKept)
        if !isKept {
            try self.copy(cluster, as: 2)
            cluster.flushArchive(7, in: 0)
            cluster.run(for: .seconds(1))
        }
        #expect(try self.latestCount() == 20)
        #expect(cluster.violations == [])
    }

    @Test(
        "table deletion waits until the last write is archived or a timeout passes",
        arguments: [true, false]
    )
    func deletion(isTaking: Bool) throws {
        let cluster = try self.cluster()
        if !isTaking { cluster.archives[7] = nil }
        self.fill(cluster)
        cluster.insist(.table(.delete("music")), of: 0)
        let took = try #require(
            cluster.run(within: .seconds(20)) { cluster.status(of: "music", at: 0) == nil }
        )
        #expect((took < .seconds(5)) == isTaking)
        if isTaking { #expect(try self.latestCount() == 20) }
        #expect(cluster.violations == [])
    }

    @Test("a table rejects requests during a bulk load, and load batches after it")
    func load() throws {
        let cluster = Cluster.withTable("music", Cluster.Plan(seed: 1))
        let request = CreateTableRequest(table: "again", schema: Requests.plain)
        func begin(_ job: String) -> DynamoAPI.Operation {
            .table(.archive(.beginLoad(request, RestoreOrImportJob(job: job, restore: nil))))
        }
        let table = try #require(cluster.insist(begin("one"), of: 0).table)
        #expect(cluster.send(begin("one"), toNode: 1).table?.id == table.id)
        #expect(cluster.send(begin("other"), toNode: 1).error?.kind == .resourceInUse)
        let known = TableNameAndID(name: "again", id: table.id.text)
        let load = DynamoAPI.Operation.load(.init(known, [Requests.item("k", value: 1)]))
        cluster.insist(load, of: 2)
        cluster.run(for: .seconds(2))
        let read = Requests.get("again", Requests.key("k"))
        #expect(cluster.send(read, toNode: 0).error?.kind == .resourceNotFound)
        cluster.insist(.table(.archive(.endLoad(known, placing: nil))), of: 0)
        #expect(cluster.run(within: .seconds(5)) { cluster.isActive("again", in: 0) } != nil)
        #expect(cluster.insist(read, of: 0).item?.value == 1)
        cluster.insist(Requests.put("again", Requests.item("k", value: 2)), of: 0)
        #expect(cluster.send(load, toNode: 2).error?.kind == .resourceNotFound)
        // Too late to be given up.
        cluster.insist(.table(.archive(.abandonLoad(known))), of: 0)
        #expect(cluster.insist(read, of: 0).item?.value == 2)
        #expect(cluster.violations == [])
    }
}
