import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Placement
import Primitives
import Testing

/// Tables and commands as a region's catalog meets them.
enum CatalogSamples {
    static let records: [TableRecord] = [
        Self.record("music"),
        Self.record("films", Requests.sorted, .deleting),
        TableRecord(
            id: TableID(1 << 40),
            name: "a.global_table-1",
            schema: Requests.sorted,
            partitionCount: 3,
            settings: TableSettings(
                billingMode: .payPerRequest,
                payPerRequestSince: WallTime(nanoseconds: 5),
                throughput: ProvisionedThroughput(readUnits: 7, writeUnits: 1 << 50),
                stream: StreamDescription(
                    view: .newAndOldImages,
                    enabledAt: WallTime(nanoseconds: 6)
                ),
                tableClass: .standardInfrequentAccess,
                isDeletionProtected: true
            ),
            createdAt: WallTime(nanoseconds: 7),
            status: .active,
            global: Self.global
        ),
        Self.lapsed,
    ]

    /// It lost what it was given before it served.
    private static var lapsed: TableRecord {
        var record = Self.record("again")
        record.global = Self.global
        record.backfillLostAt = HybridTimestamp(time: 8, region: RegionID(1))
        return record
    }

    /// With all that format 12 added.
    static var provisioned: TableRecord {
        let time = WallTime(nanoseconds: 1 << 60)
        var state = CapacityState()
        (state.dates.decreasedAt, state.dates.decreases, state.switches) = (time, 3, [time])
        state.overrides = [ReadCapacityOverride(region: RegionID(1))]
        (state.overrides[0].units, state.overrides[0].unitsMax) = (300, 400)
        state.former = EffectiveCapacity(
            mode: .payPerRequest,
            provisioned: .none,
            maxima: OnDemandThroughput(readUnitsMax: 5),
            warm: .newOnDemand
        )
        state.insights = ContributorInsightsState(
            mode: .throttledKeys,
            enabledAt: time,
            changedAt: time
        )
        state.scaling = [ScalingSettings(region: "here", isWrite: true, policy: "track")]
        (state.scaling[0].unitsMax, state.scaling[0].scaleInCooldown) = (900, 60)
        var record = Self.record("provisioned")
        record.options.globals = [Self.index(1), Self.index(2)]
        (record.options.capacity, record.options.globals[1].capacity) = (state, state)
        return record
    }

    static let commands: [CatalogCommand] =
        Self.records.map { .createTable($0) } + [
            .deleteTable(TableID(300), version: 1 << 40, at: WallTime(nanoseconds: 1 << 60)),
            .removeSealed(TableID(300)),
            .changeTable(Self.records[2]),
            .registerNode(ReplicaID(node: NodeID(4), incarnation: 2), boot: 1 << 40),
            .recreatePartitions(
                TableID(1),
                lost: [TableID(1), TableID(1 << 40)],
                version: 1 << 40
            ),
        ] + Self.lineage.map { .lineage($0) }

    private static let time = WallTime(nanoseconds: 1 << 60)
    private static let lineage: [SplitMergeCommand] = [
        .begin(
            .split(PartitionID(5), at: KeyBoundary(1 << 60, rest: [0, 1])),
            .heat,
            at: Self.time
        ),
        .begin(.merge(PartitionID(6), PartitionID(7)), .cold, at: Self.time),
        .drain(PartitionID(30)), .close(PartitionID(30)), .finish(PartitionID(30), at: Self.time),
        .abandon(PartitionID(32), at: Self.time),
        .recordDelivery(
            PartitionID(5),
            RetiredPartitionProgress(indexes: true, regions: false, triggers: [9])
        ),
        .forget(PartitionID(5)),
    ]

    static func record(
        _ name: String,
        _ schema: KeySchema = Requests.plain,
        _ status: TableStatus = .creating,
        partitions: Int = 4
    ) -> TableRecord {
        TableRecord(
            id: TableID(0),
            name: name,
            schema: schema,
            partitionCount: partitions,
            settings: TableSettings(billingMode: .provisioned, throughput: .none),
            createdAt: WallTime(nanoseconds: 1),
            status: status
        )
    }

    static let stream = StreamDescription(
        view: .keysOnly,
        enabledAt: WallTime(nanoseconds: 3_000_000)
    )

    static var global: GlobalTableState {
        let id = GlobalTableID(
            region: RegionID(0),
            table: TableID(7),
            createdAt: WallTime(nanoseconds: 8)
        )
        var global = GlobalTableState(id)
        global.addRegion(RegionID(1), backfillSource: RegionID(0), at: WallTime(nanoseconds: 9))
        return global
    }

    static func index(_ number: UInt64) -> IndexRecord {
        let key = KeyAttribute(name: Array("g".utf8), type: .string)
        return IndexRecord(
            definition: IndexDefinition(
                name: "index-\(number)",
                keys: IndexKeys(partition: [key], sort: []),
                projection: .all
            )
        )
    }

    static func catalog(nodes: Int = 5) -> Catalog {
        let members = (0..<nodes).map { index in
            RingMember(
                node: NodeID(UInt16(index)),
                name: "node-\(index)",
                zone: ["a", "b", "c"][index % 3]
            )
        }
        return Catalog(region: RegionID(1), ring: HashRing(members), replicationFactor: 3)
    }

    /// A command that may or may not find what it is about.
    static func command(
        _ random: inout SplitMix64,
        at index: UInt64,
        on catalog: Catalog
    ) -> CatalogCommand {
        let tables = catalog.tables
        let table = tables.isEmpty ? nil : tables[Int(random.next(below: UInt64(tables.count)))]
        let isStale = random.randomBool(1, outOf: 4)
        switch (random.next(below: 9), table) {
        case (0...2, _), (3...5, nil):
            var record = Self.record("table-\(random.next(below: 6))")
            record.settings.stream = random.randomBool(1, outOf: 2) ? Self.stream : nil
            return .createTable(record)
        case (3, let table?):
            let version = table.version - (isStale ? 1 : 0)
            return .deleteTable(table.id, version: version, at: WallTime(nanoseconds: index))
        case (4, var table?), (5, var table?):
            if isStale { table.version -= 1 }
            table.status = random.randomBool(1, outOf: 2) ? .active : .updating
            if random.randomBool(1, outOf: 2) { table.settings = Self.records[2].settings }
            if random.randomBool(1, outOf: 2) { table.options.globals.append(Self.index(index)) }
            if random.randomBool(1, outOf: 3) { _ = table.options.globals.popLast() }
            return .changeTable(table)
        case (6, let table?):
            let lost = random.randomBool(1, outOf: 2) ? table.id : table.options.globals.first?.id
            let version = table.version - (isStale ? 1 : 0)
            return .recreatePartitions(table.id, lost: [lost ?? table.id], version: version)
        default:
            return .registerNode(
                ReplicaID(
                    node: NodeID(UInt16(random.next(below: 6))),
                    incarnation: UInt32(random.next(below: 9))
                ),
                boot: random.next()
            )
        }
    }
}

@Suite("The catalog is a state machine") struct CatalogTests {
    @Test("the same commands give the same tables, map and bytes, on any node")
    func deterministic() throws {
        for seed in 0..<50 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var one = CatalogSamples.catalog()
            var other = CatalogSamples.catalog()
            for index in 1...60 as ClosedRange<UInt64> {
                let command = CatalogSamples.command(&random, at: index, on: one)
                #expect(one.apply(command, at: index) == other.apply(command, at: index))
                if index % 20 == 0 {
                    // The other node restarts from what it stored.
                    var restored = CatalogSamples.catalog()
                    try restored.restore(fromSnapshot: other.encoded)
                    other = restored
                }
            }
            #expect(one.encoded == other.encoded, "seed \(seed)")
            #expect(one.tables.map(\.name) == other.tables.map(\.name))
            for table in one.tables {
                #expect(other.table(named: table.name) == table)
            }
        }
    }

    @Test("layouts follow every change of the tables, with few tables and with many")
    func layouts() {
        for seed in 0..<10 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var catalog = CatalogSamples.catalog()
            for index in 1...60 as ClosedRange<UInt64> {
                let extra = CatalogSamples.record("extra-\(index)", Requests.plain, .active)
                let command =
                    index <= 2 * seed
                    ? .createTable(extra) : CatalogSamples.command(&random, at: index, on: catalog)
                _ = catalog.apply(command, at: index)
                #expect(catalog.layouts.map(\.id) == catalog.tables.map(\.id))
                for table in catalog.tables {
                    let serving = catalog.servingTable(named: table.name)
                    #expect(catalog.servingTableLayout(named: table.name)?.id == serving?.id)
                    #expect(
                        catalog.tableLayout(named: table.name)?.globals == table.options.globals
                    )
                }
                #expect(catalog.tableLayout(named: "absent") == nil)
            }
        }
    }

    @Test("a stored catalog truncated at any byte is rejected")
    func restoresWholeStatesOnly() {
        var catalog = CatalogSamples.catalog()
        _ = catalog.apply(.createTable(CatalogSamples.records[2]), at: 1)
        let bytes = catalog.encoded
        for length in 0..<bytes.count {
            var restored = CatalogSamples.catalog()
            #expect(throws: DecodingError.self) {
                try restored.restore(fromSnapshot: Array(bytes[..<length]))
            }
        }
    }

    @Test("a table gets as many partitions as asked, each with replicas in distinct zones")
    func placesPartitions() throws {
        var catalog = CatalogSamples.catalog()
        #expect(
            catalog.apply(.createTable(CatalogSamples.record("music")), at: 7)
                == .created(TableID(7))
        )
        let partitions = catalog.partitions(of: TableID(7))
        #expect(partitions.count == 4)
        #expect(partitions.first?.range.first == 0)
        #expect(partitions.last?.range.last == .max)
        for partition in partitions {
            let zones = Set(partition.replicas.map { $0.node.index % 3 })
            #expect(zones.count == 3)
        }
    }

    @Test("a name is given once, and free again after a deletion") func names() {
        var catalog = CatalogSamples.catalog()
        let create = CatalogCommand.createTable(CatalogSamples.record("music"))
        #expect(catalog.apply(create, at: 1) == .created(TableID(1)))
        let ids = catalog.partitions(of: TableID(1)).map(\.id)
        #expect(catalog.apply(create, at: 2) == .tableExists)
        guard
            case .deleted(let record, let dropped) = catalog.apply(
                .deleteTable(TableID(1), version: 1, at: WallTime(nanoseconds: 9)),
                at: 3
            )
        else {
            Issue.record("the table is there")
            return
        }
        #expect(record.name == "music")
        #expect(dropped == ids)
        let again = CatalogCommand.deleteTable(
            TableID(1),
            version: 1,
            at: WallTime(nanoseconds: 9)
        )
        #expect(catalog.apply(again, at: 4) == .noSuchTable)
        #expect(catalog.deletedTables.isEmpty)
        #expect(catalog.apply(create, at: 5) == .created(TableID(5)))
        #expect(Set(catalog.partitions(of: TableID(5)).map(\.id)).isDisjoint(with: ids))
    }

    @Test("a returned node takes its places under its new incarnation, and never an older one")
    func replacesIncarnations() {
        var catalog = CatalogSamples.catalog()
        _ = catalog.apply(.createTable(CatalogSamples.record("music")), at: 1)
        let node = catalog.partitions(of: TableID(1))[0].replicas[0].node
        let next = ReplicaID(node: node, incarnation: 3)
        #expect(catalog.apply(.registerNode(next, boot: 7), at: 2) == .nodeReplaced(node))
        #expect(catalog.currentReplica(on: node) == next)
        for partition in catalog.partitions(of: TableID(1)) {
            for replica in partition.replicas where replica.node == node {
                #expect(replica == next)
            }
        }
        let old = ReplicaID(node: node, incarnation: 2)
        #expect(catalog.apply(.registerNode(old, boot: 8), at: 3) == .none)
        #expect(catalog.currentReplica(on: node) == next)
    }

    @Test("a table change applies atomically and is rejected if its version is stale")
    func wholeChanges() throws {
        var catalog = CatalogSamples.catalog()
        _ = catalog.apply(.createTable(CatalogSamples.record("music")), at: 1)
        let before = try #require(catalog.table(TableID(1)))
        var first = before
        first.settings.tableClass = .standardInfrequentAccess
        first.options.globals = [CatalogSamples.index(1)]
        guard case .changed(let change) = catalog.apply(.changeTable(first), at: 2) else {
            Issue.record("the first change is made")
            return
        }
        let added = change.added
        #expect(change.dropped == [] && change.partitions == [])
        #expect(added.count == 1 && catalog.partitions(of: added[0]).count == 4)
        var second = before
        second.settings.isDeletionProtected = true
        second.status = .active
        let present = catalog.table(TableID(1))
        #expect(catalog.apply(.changeTable(second), at: 3) == .stale(TableID(1)))
        let deletion = CatalogCommand.deleteTable(
            TableID(1),
            version: 1,
            at: WallTime(nanoseconds: 9)
        )
        #expect(catalog.apply(deletion, at: 4) == .stale(TableID(1)))
        #expect(catalog.table(TableID(1)) == present)
        var third = try #require(present)
        third.options.globals = []
        guard case .changed(let last) = catalog.apply(.changeTable(third), at: 5) else {
            Issue.record("the third change is made")
            return
        }
        #expect(last.added == [] && last.dropped == added && last.partitions.count == 4)
        #expect(
            catalog.partitions(of: added[0]).isEmpty && catalog.findGlobalIndex(added[0]) == nil
        )
        #expect(catalog.checkInvariants() == [])
    }

    @Test("a rebuilt table keeps its ID and gets new partitions and indexes")
    func placedAgain() throws {
        var catalog = CatalogSamples.catalog(nodes: 3)
        var record = CatalogSamples.record("music")
        record.options.globals = [CatalogSamples.index(1), CatalogSamples.index(2)]
        _ = catalog.apply(.createTable(record), at: 1)
        let former = try #require(catalog.table(named: "music"))
        let command = CatalogCommand.recreatePartitions(former.id, lost: [former.id], version: 1)
        guard case .changed(let change) = catalog.apply(command, at: 2) else {
            Issue.record("it is not placed anew")
            return
        }
        let music = try #require(catalog.table(named: "music"))
        let indexes = music.options.globals.map(\.id)
        #expect(music.id == former.id && music.status == .creating)
        #expect(change.dropped == [music.id] + former.options.globals.map(\.id))
        #expect(change.added == [music.id] + indexes)
        #expect(Set(indexes).isDisjoint(with: former.options.globals.map(\.id)))
        #expect(change.partitions.count == 12)
        let present = change.added.flatMap { catalog.partitions(of: $0).map(\.id) }
        #expect(present.count == 12 && Set(present).isDisjoint(with: change.partitions))
        // A repeated request, or a change based on the previous record, is too late.
        #expect(catalog.apply(command, at: 3) == .stale(music.id))
        #expect(catalog.apply(.changeTable(former), at: 4) == .stale(music.id))
        #expect(catalog.checkInvariants() == [])
    }

    @Test("rebuilding an index leaves the table's partitions unchanged") func indexPlacedAgain()
        throws
    {
        var catalog = CatalogSamples.catalog(nodes: 3)
        var record = CatalogSamples.record("music")
        record.options.globals = [CatalogSamples.index(1), CatalogSamples.index(2)]
        _ = catalog.apply(.createTable(record), at: 1)
        let music = try #require(catalog.table(named: "music"))
        let former = music.options.globals.map(\.id)
        let places = catalog.partitions(of: music.id)
        let command = CatalogCommand.recreatePartitions(music.id, lost: [former[1]], version: 1)
        guard case .changed(let change) = catalog.apply(command, at: 2) else {
            Issue.record("it is not placed anew")
            return
        }
        let indexes = try #require(catalog.table(named: "music")).options.globals.map(\.id)
        #expect(change.dropped == [former[1]] && change.added == [indexes[1]])
        #expect(indexes[0] == former[0] && indexes[1] != former[1])
        #expect(catalog.partitions(of: music.id) == places)
        #expect(catalog.checkInvariants() == [])
    }

    @Test("a node that lost its disk after placement is not an initial member of the group")
    func initialMembers() {
        var catalog = CatalogSamples.catalog(nodes: 3)
        _ = catalog.apply(.createTable(CatalogSamples.record("music")), at: 1)
        for node in 0..<2 {
            let next = ReplicaID(node: NodeID(UInt16(node)), incarnation: 2)
            #expect(!catalog.lacksInitialQuorum(catalog.partitions(of: TableID(1))[0]))
            _ = catalog.apply(.registerNode(next, boot: 7), at: UInt64(node) + 2)
        }
        _ = catalog.apply(.createTable(CatalogSamples.record("films")), at: 9)
        let former = catalog.partitions(of: TableID(1))[0]
        let later = catalog.partitions(of: TableID(9))[0]
        #expect(catalog.lacksInitialQuorum(former) && !catalog.lacksInitialQuorum(later))
        #expect(Set(catalog.initialMembers(of: former).map(\.incarnation)) == [0, 1])
        #expect(Set(catalog.initialMembers(of: later)) == Set(later.replicas))
    }
}
