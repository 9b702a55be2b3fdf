import Catalog
import DynamoAPI
import Placement
import Primitives
import Testing

/// What a catalog keeps of deleted tables.
@Suite("Sealed tables") struct SealedTableTests {
    private var catalog = CatalogSamples.catalog()

    private mutating func apply(_ command: CatalogCommand) -> Catalog.CommandResult {
        self.catalog.apply(command, at: self.catalog.version + 1)
    }

    /// Makes a table that serves, and deletes it; returns the partitions that are gone.
    @discardableResult
    private mutating func seal(
        _ name: String,
        stream: StreamDescription? = CatalogSamples.stream,
        _ status: TableStatus = .active
    ) throws -> [PartitionID] {
        var record = CatalogSamples.record(name, Requests.plain, status)
        record.settings.stream = stream
        record.options.globals = [CatalogSamples.index(1)]
        _ = self.apply(.createTable(record))
        let table = try #require(self.catalog.table(named: name))
        let time = WallTime(nanoseconds: 5_000_000_000)
        let command = CatalogCommand.deleteTable(table.id, version: table.version, at: time)
        guard case .deleted(_, let partitions) = self.apply(command) else {
            throw ServiceError.tableNotFound(name)
        }
        #expect(self.catalog.checkInvariants() == [])
        return partitions
    }

    @Test("a deleted table with a stream keeps its partitions in the catalog")
    mutating func places() throws {
        let dropped = try self.seal("music")
        let sealed = try #require(self.catalog.deletedTables.first)
        let partitions = self.catalog.partitions(of: sealed.id)
        #expect(dropped.count == 4 && partitions.count == 4)
        #expect(Set(dropped).isDisjoint(with: partitions.map(\.id)))
        #expect(self.catalog.tables.isEmpty && self.catalog.map.partition(partitions[0].id) == nil)
        #expect(self.catalog.placement(of: partitions[0].id) == partitions[0])
        #expect(self.catalog.tableID(of: partitions[0].id) == sealed.id)
        // A node that lost its disk has its places there, too.
        let node = partitions[0].replicas[0].node
        let next = ReplicaID(node: node, incarnation: 2)
        _ = self.apply(.registerNode(next, boot: 1))
        #expect(self.catalog.placement(of: partitions[0].id)?.replicas[0] == next)
    }

    @Test("a deleted table is not retained if it had no stream or was never active")
    mutating func others() throws {
        #expect(try self.seal("plain", stream: nil).count == 8)
        #expect(try self.seal("unborn", .creating).count == 8)
        #expect(self.catalog.deletedTables.isEmpty)
    }

    @Test("the oldest deleted table is dropped at the retention limit") mutating func limit() throws
    {
        for _ in 0..<Catalog.deletedTablesMax { try self.seal("music") }
        let first = self.catalog.deletedTables[0]
        let partitions = self.catalog.partitions(of: first.id).map(\.id)
        let dropped = try self.seal("music")
        #expect(Set(partitions).isSubset(of: dropped) && dropped.count == 8)
        #expect(self.catalog.deletedTables.count == Catalog.deletedTablesMax)
        #expect(self.catalog.liveOrDeletedTable(first.id) == nil)
    }

    @Test("only the triggers of a deleted table can be changed") mutating func triggers()
        throws
    {
        try self.seal("music")
        var sealed = self.catalog.deletedTables[0]
        let former = sealed
        let made = WallTime(nanoseconds: 1)
        let trigger = Trigger(1, stream: made, .latest, TriggerSettings(), createdAt: made)
        sealed.options.triggers = [trigger]
        sealed.settings.isDeletionProtected = true
        guard case .changed(let change) = self.apply(.changeTable(sealed)) else {
            throw ServiceError.tableNotFound("music")
        }
        #expect(change.table == sealed.id && change.dropped.isEmpty && change.added.isEmpty)
        #expect(self.catalog.deletedTables[0].options.triggers == [trigger])
        #expect(!self.catalog.deletedTables[0].settings.isDeletionProtected)
        #expect(self.apply(.changeTable(former)) == .stale(sealed.id))
        #expect(self.catalog.checkInvariants() == [])
    }

    @Test("a change proposed before the table was deleted is rejected as stale")
    mutating func overtaken() throws {
        var record = CatalogSamples.record("music", Requests.plain, .active)
        record.settings.stream = CatalogSamples.stream
        _ = self.apply(.createTable(record))
        let table = try #require(self.catalog.table(named: "music"))
        _ = self.apply(.deleteTable(table.id, version: table.version, at: table.createdAt))
        #expect(self.apply(.changeTable(table)) == .stale(table.id))
    }

    @Test("a deleted table is dropped from the catalog when its streams expire")
    mutating func rounds() throws {
        try self.seal("music")
        let sealed = self.catalog.deletedTables[0].id
        var rounds = CatalogReconciler(
            region: RegionID(1),
            formerRegions: [],
            delay: 0,
            streamRetention: .seconds(10)
        )
        for (second, steps) in [14: [], 15: [.propose(.removeSealed(sealed))]]
            as [UInt64: [CatalogReconciler.ReconcileAction]]
        {
            rounds.setTime(now: .zero, wall: WallTime(nanoseconds: second * 1_000_000_000))
            #expect(rounds.reconcile(self.catalog) == steps)
        }
        guard case .sealedTableRemoved(let partitions) = self.apply(.removeSealed(sealed)) else {
            throw ServiceError.tableNotFound("music")
        }
        #expect(partitions.count == 4 && self.catalog.deletedTables.isEmpty)
        #expect(self.apply(.removeSealed(sealed)) == .sealedTableRemoved(partitions: []))
    }
}
