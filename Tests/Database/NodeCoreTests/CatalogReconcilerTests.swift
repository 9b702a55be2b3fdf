import Catalog
import DynamoAPI
import GlobalReplication
import NodeCore
import Placement
import Primitives
import Testing

/// The catalog of region 1 and its reconciler, whose commands execute at once.
private struct Rounds {
    var catalog = CatalogSamples.catalog()
    var rounds: CatalogReconciler
    var now = Instant(nanoseconds: 1_000_000_000)

    init(delay: Nanoseconds = 0) {
        self.rounds = CatalogReconciler(
            region: RegionID(1),
            formerRegions: [],
            delay: delay,
            streamRetention: .seconds(1)
        )
    }

    mutating func apply(_ command: CatalogCommand) {
        _ = self.catalog.apply(command, at: self.catalog.version + 1)
        for table in self.catalog.tables { self.rounds.tableDidChange(table) }
    }

    /// Partitions of a table or index say that they are led.
    mutating func ready(_ id: TableID, besides silent: Int = 0) {
        self.rounds.setTime(now: self.now, wall: WallTime(nanoseconds: self.now.nanoseconds))
        for partition in self.catalog.partitions(of: id).dropFirst(silent) {
            _ = self.rounds.recordPartitionReady(partition.id, for: id)
        }
    }

    /// A round 100 ms later, as a line for each step.
    mutating func round() -> [String] {
        self.now = self.now + .milliseconds(100)
        self.rounds.setTime(now: self.now, wall: WallTime(nanoseconds: self.now.nanoseconds))
        return self.rounds.reconcile(self.catalog).map { step in
            switch step {
            case .sendRecord(let region, let table): return "tell \(region.rank) of \(table.name)"
            case .propose(let command):
                self.apply(command)
                return Self.text(command)
            }
        }
    }

    private static func text(_ command: CatalogCommand) -> String {
        switch command {
        case .createTable(let table): return "create \(table.name)"
        case .changeTable(let table):
            let regions = table.global?.replicas.map { "\($0.region.rank) \($0.status)" } ?? []
            let indexes = table.options.globals.map { "\($0.name) \($0.status)" }
            return ([table.name, "\(table.status)"] + regions + indexes).joined(separator: ", ")
        case .deleteTable(let id, _, _): return "delete \(id.number)"
        case .removeSealed(let id): return "forget \(id.number)"
        case .recreatePartitions(let id, _, _): return "place \(id.number) anew"
        case .registerNode(let replica, _): return "register \(replica.node.index)"
        case .ring, .lineage: return "\(command)"
        }
    }
}

@Suite("What a catalog's leader does next") struct CatalogReconcilerTests {
    @Test("a table is active once every partition is led, and then nothing is left to do")
    func creation() {
        var rounds = Rounds()
        rounds.apply(.createTable(CatalogSamples.record("music")))
        let id = rounds.catalog.tables[0].id
        #expect(rounds.round().isEmpty)
        rounds.ready(id, besides: 1)
        #expect(rounds.round().isEmpty)
        rounds.ready(id)
        #expect(rounds.round() == ["music, active"])
        #expect(rounds.round().isEmpty)
    }

    @Test("outdated partition reports do not activate a table") func silence() {
        var rounds = Rounds()
        rounds.apply(.createTable(CatalogSamples.record("music")))
        rounds.ready(rounds.catalog.tables[0].id)
        rounds.now = rounds.now + .seconds(3)
        #expect(rounds.round().isEmpty)
    }

    @Test("a new table becomes active only after the configured delay") func delay() {
        var rounds = Rounds(delay: .milliseconds(250))
        rounds.apply(.createTable(CatalogSamples.record("music")))
        let id = rounds.catalog.tables[0].id
        var steps: [[String]] = []
        for _ in 0..<5 {
            rounds.ready(id)
            steps.append(rounds.round())
        }
        #expect(steps == [[], [], [], ["music, active"], []])
    }

    @Test("a new index is active once its own and the table's partitions are ready") func index() {
        var rounds = Rounds()
        rounds.apply(.createTable(CatalogSamples.record("music")))
        rounds.ready(rounds.catalog.tables[0].id)
        _ = rounds.round()
        var next = rounds.catalog.tables[0]
        var index = CatalogSamples.index(1)
        index.isAdded = true
        next.options.globals = [index]
        rounds.apply(.changeTable(next))
        let table = rounds.catalog.tables[0]
        let id = table.options.globals[0].id
        rounds.ready(id)
        #expect(rounds.round().isEmpty, "the table's partitions have not given it what they hold")
        for partition in rounds.catalog.partitions(of: table.id) {
            _ = rounds.rounds.recordPartitionReady(partition.id, for: id)
        }
        #expect(rounds.round() == ["music, active, index-1 active"])
    }

    @Test("a table is resent to other regions until they confirm its current version")
    func regions() throws {
        var rounds = Rounds()
        var record = CatalogSamples.record("music", Requests.plain, .active)
        record.global = CatalogSamples.global
        record.global?.setStatus(of: RegionID(1), to: .active)
        rounds.apply(.createTable(record))
        #expect(rounds.round() == ["tell 0 of music"])
        #expect(rounds.round() == ["tell 0 of music"])
        let table = rounds.catalog.tables[0]
        let version = try #require(table.global?.version)
        rounds.rounds.recordConfirmedVersion(
            version,
            digest: table.sharedDigest,
            of: table,
            in: RegionID(0)
        )
        #expect(rounds.round().isEmpty)
    }

    @Test("where the survivor of a strong table is lost, only the shared log names another")
    func survivor() throws {
        var record = CatalogSamples.record("music", Requests.plain, .active)
        var global = GlobalTableState(CatalogSamples.global.id)
        global.replicas = [1, 2].map { RegionID($0) }.map {
            let joined = HybridTimestamp(time: 1, region: global.id.region)
            return .init(
                region: $0,
                status: .deleting,
                backfillSource: $0,
                joined: joined,
                isBackfilled: true
            )
        }
        global.strong = MRSCRegions(voters: [0, 1, 2].map { RegionID($0) }, hasWitness: false)
        record.global = global
        var rounds = Rounds()
        rounds.apply(.createTable(record))
        let table = rounds.catalog.tables[0]
        rounds.rounds.recordConfirmedVersion(
            global.version,
            digest: table.sharedDigest,
            of: table,
            in: RegionID(2)
        )
        #expect(global.areAllReplicasDeleting(in: RegionID(1)))
        #expect(rounds.round() == ["tell 2 of music"], "it neither leaves nor stays")
        var last = global
        last.removeRegion(RegionID(2))
        let step = last.nextMembershipStep(
            in: RegionID(1),
            informed: [],
            filled: [],
            complete: [],
            isReady: true
        )
        last.setStatus(of: RegionID(1), to: .active)
        #expect(step == .change(last), "the last copy stays")

        func survival(since: WallTime) -> CatalogCommand? {
            let first = rounds.catalog.partitions(of: table.id)[0].id
            let report = PartitionProgressReport(.survives, first, in: RegionID(1), at: since)
            return rounds.rounds.makeRemoveOtherRegionsCommand(
                of: rounds.catalog.tables[0],
                by: report
            )
        }
        #expect(survival(since: WallTime(nanoseconds: 77)) == nil, "of a log that it had before")
        rounds.apply(try #require(survival(since: global.id.createdAt)))
        #expect(rounds.catalog.tables[0].global?.isOnlyRemainingReplica(RegionID(1)) == true)
        #expect(survival(since: global.id.createdAt) == nil)
    }
}
