import Catalog
import DynamoAPI
import Placement
import Primitives
import Testing

/// One provisioned table with one index in the catalog of region 1, and a clock.
private struct Account {
    static let region = RegionID(1)
    /// Wednesday, 2018-07-25, at midnight.
    static let start: UInt64 = 1_532_476_800

    var catalog = CatalogSamples.catalog()
    var rounds: CatalogReconciler
    var second: UInt64 = 0
    var limitsChanges = true

    init(delay: UInt64 = 0, isGlobal: Bool = false) {
        self.rounds = CatalogReconciler(
            region: Self.region,
            formerRegions: [],
            delay: .seconds(delay),
            streamRetention: 1
        )
        var record = CatalogSamples.record("music", Requests.plain, .active)
        var index = CatalogSamples.index(1)
        (record.settings.throughput, index.throughput) = (Self.units(100), Self.units(100))
        index.status = .active
        record.options.globals = [index]
        record.global = isGlobal ? CatalogSamples.global : nil
        record.global?.setStatus(of: Self.region, to: .active)
        _ = self.catalog.apply(.createTable(record), at: 1)
    }

    static func units(_ reads: UInt64, _ writes: UInt64 = 10) -> ProvisionedThroughput {
        ProvisionedThroughput(readUnits: reads, writeUnits: writes)
    }

    var table: TableRecord { self.catalog.tables[0] }
    var inForce: EffectiveCapacity? { self.table.capacity(of: self.table.id, in: Self.region) }
    var shown: TableDescription { self.plane.description(of: self.table) }
    var wall: WallTime { WallTime(seconds: Self.start + self.second) }

    var plane: ControlPlane {
        ControlPlane(
            self.catalog,
            self.rounds,
            ClusterLayout(regions: ["there", "here"], members: []),
            partitionsPerTable: 1,
            wall: self.wall,
            limitsChanges: self.limitsChanges
        )
    }

    /// - Returns: why it is refused.
    @discardableResult mutating func update(_ adjust: (inout UpdateTableRequest) -> Void) -> String?
    {
        var request = UpdateTableRequest(table: "music")
        adjust(&request)
        do throws(ServiceError) {
            guard case .propose(let command, _, _) = try self.plane.planOperation(.update(request))
            else {
                return "no change"
            }
            self.apply(command)
            self.pass(0)
            return nil
        } catch {
            return error.message
        }
    }

    /// Through the log's bytes, as on a node.
    private mutating func apply(_ command: CatalogCommand) {
        guard let command = try? CatalogCommand(decoding: command.encoded) else { return }
        _ = self.catalog.apply(command, at: self.catalog.version + 1)
        self.rounds.tableDidChange(self.table)
    }

    mutating func pass(_ seconds: UInt64) {
        self.second += seconds
        self.rounds.setTime(now: Instant(nanoseconds: .seconds(self.second)), wall: self.wall)
        for case .propose(let command) in self.rounds.reconcile(self.catalog) {
            self.apply(command)
        }
    }

    @discardableResult mutating func provision() -> String? {
        self.update {
            ($0.billingMode, $0.throughput) = (.provisioned, Self.units(5))
            $0.indexUpdates = [.update("index-1", Self.units(5), nil, nil)]
        }
    }
}

@Suite("Changes of capacity") struct CapacityChangeTests {
    @Test("a day has 27 decreases: four at any time, then one an hour", arguments: [true, false])
    func decreases(isLimited: Bool) {
        var account = Account()
        account.limitsChanges = isLimited
        var (units, taken): (UInt64, [UInt64]) = (100, [])
        for _ in 0..<96 {
            if account.update({ $0.throughput = Account.units(units - 1) }) == nil {
                units -= 1
                taken.append(account.second / 900)
            }
            account.pass(900)
        }
        #expect(taken == (isLimited ? [0, 1, 2] + stride(from: 3, to: 96, by: 4) : Array(0..<96)))
        #expect(account.shown.throughputDates.decreases == 0, "it is the next day")
        #expect(account.update { $0.throughput = Account.units(1) } == nil)
    }

    @Test("the table and each index count apart, and increases are free") func apart() {
        var account = Account()
        account.pass(74_894)
        for units in [99, 98, 97, 96] as [UInt64] {
            account.update { $0.throughput = Account.units(units) }
        }
        let rejection = account.update { $0.throughput = Account.units(500, 9) }
        let ending =
            "Number of decreases today: 4. "
            + "Last decrease at Wednesday, July 25, 2018 8:48:14 PM UTC. "
            + "Next decrease can be made at Wednesday, July 25, 2018 9:48:14 PM UTC"
        #expect(rejection?.hasSuffix(ending) == true, "\(rejection ?? "")")
        #expect(account.update { $0.throughput = Account.units(500) } == nil)
        let rejections = (90..<95 as Range<UInt64>).reversed().map { units in
            account.update {
                $0.indexUpdates = [.update("index-1", Account.units(units), nil, nil)]
            } != nil
        }
        #expect(rejections == [false, false, false, false, true])
        #expect(account.shown.globals[0].throughputDates.decreases == 4)
    }

    @Test("a table goes on demand four times in 24 hours, and back at any time") func switches() {
        var account = Account()
        for _ in 0..<4 {
            #expect(account.update { $0.billingMode = .payPerRequest } == nil)
            #expect(account.provision() == nil)
            account.pass(3_600)
        }
        account.pass(20 * 3_600 - 1)
        let rejection = account.update { $0.billingMode = .payPerRequest }
        #expect(
            rejection?.hasSuffix("Next update can be made at Thu Jul 26 00:00:00 UTC 2018") == true
        )
        account.pass(1)
        #expect(account.update { $0.billingMode = .payPerRequest } == nil)
    }

    @Test("on-demand warm throughput starts at the highest provisioned capacity") func firstLevel()
    {
        var account = Account()
        for units in [20_000, 7] as [UInt64] {
            account.update { $0.throughput = Account.units(units) }
        }
        account.update { $0.billingMode = .payPerRequest }
        #expect(account.inForce?.warm == WarmThroughput(readUnits: 20_000, writeUnits: 4_000))
        account.provision()
        #expect(account.shown.globals[0].warm == .newOnDemand)
    }

    @Test("the old capacity serves until the change is through") func delay() {
        var account = Account(delay: 60)
        account.update { $0.billingMode = .payPerRequest }
        account.pass(59)
        #expect(
            account.shown.status == .updating && account.inForce?.provisioned == Account.units(100)
        )
        let index = account.table.options.globals[0].id
        #expect(account.table.capacity(of: index, in: Account.region)?.mode == .provisioned)
        account.pass(1)
        #expect(account.shown.status == .active && account.inForce?.mode == .payPerRequest)
        #expect(account.table.capacity(of: index, in: Account.region)?.mode == .payPerRequest)

        account.update { $0.warm = WarmThroughput(readUnits: 0, writeUnits: 9_000) }
        account.pass(59)
        #expect(account.shown.status == .active && account.shown.isWarming)
        #expect(account.inForce?.warm == .newOnDemand)
        account.pass(1)
        #expect(!account.shown.isWarming && account.inForce?.warm.writeUnits == 9_000)
    }

    @Test("an updating table shows its old units, but those of a new mode at once") func oldUnits()
    {
        var account = Account(delay: 60)
        account.update {
            $0.throughput = Account.units(200)
            $0.indexUpdates = [.update("index-1", Account.units(300), nil, nil)]
        }
        account.pass(59)
        var shown = account.shown
        #expect(shown.status == .updating && shown.throughputDates.increasedAt != nil)
        #expect(shown.throughput.readUnits == 100 && shown.globals[0].throughput.readUnits == 100)
        account.pass(1)
        shown = account.shown
        #expect(shown.status == .active)
        #expect(shown.throughput.readUnits == 200 && shown.globals[0].throughput.readUnits == 300)
        account.update { $0.billingMode = .payPerRequest }
        #expect(account.shown.status == .updating && account.shown.throughput.readUnits == 0)
    }

    @Test("bounds on demand are changed one by one") func bounds() {
        var account = Account()
        account.update { ($0.billingMode, $0.onDemand) = (.payPerRequest, .init(readUnitsMax: 5)) }
        account.update { $0.onDemand = .init(writeUnitsMax: 7) }
        #expect(account.inForce?.maxima == .init(readUnitsMax: 5, writeUnitsMax: 7))
        account.update { $0.onDemand = .init(readUnitsMax: -1) }
        #expect(account.shown.onDemand == .init(writeUnitsMax: 7))
        let rejection = account.update { $0.onDemand = .init(readUnitsMax: 40_001) }
        #expect(rejection?.contains("exceeds TableMaxReadCapacityUnits") == true)
    }

    @Test("an account has 80,000 units in a region") func quota() {
        var account = Account()
        var other = CatalogSamples.record("films", Requests.plain, .active)
        other.settings.throughput = Account.units(40_000)
        _ = account.catalog.apply(.createTable(other), at: 2)
        let rejection = account.update { $0.throughput = Account.units(39_901) }
        let metrics =
            "reserved by the account: 40200. Limit: 80000. Current ReadCapacityUnits provisioned "
            + "for the table and indexes: 200. Requested: 40001."
        #expect(rejection?.contains(metrics) == true)
        #expect(account.update { $0.throughput = Account.units(39_900) } == nil)
    }

    @Test("a replica has reads of its own until those of the table change") func overrides() {
        var account = Account(isGlobal: true)
        let there = account.table
        account.update {
            $0.replicas = [.update(region: "there")]
            let reads = [
                ReplicaReadCapacity(index: nil, units: 7),
                ReplicaReadCapacity(index: "index-1", units: 8),
            ]
            $0.replicaSettings = [ReplicaSettings(region: "there", reads: reads)]
        }
        account.update { $0.throughput = Account.units(100, 20) }
        let merged = there.merged(with: account.table.shared)
        let reads = [merged.id, merged.options.globals[0].id].map {
            merged.capacity(of: $0, in: RegionID(0))?.provisioned
        }
        #expect(reads == [Account.units(7, 20), Account.units(8)])
        #expect(merged.sharedDigest == account.table.sharedDigest)
        #expect(account.inForce?.provisioned == Account.units(100, 20))
        account.update { $0.throughput = Account.units(200, 20) }
        #expect(
            account.shown.replicas[0].reads == [ReplicaReadCapacity(index: "index-1", units: 8)]
        )
    }
}
