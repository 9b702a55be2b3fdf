import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import Testing

/// Copies of one global table, as the catalogs of several regions have them.
private struct Copies {
    static let wall = WallTime(nanoseconds: 100)
    var tables: [TableRecord]

    init(regions: Int) {
        var table = CatalogSamples.record("music", Requests.plain, .active)
        table.id = TableID(1)
        var global = GlobalTableState(
            GlobalTableID(region: RegionID(0), table: table.id, createdAt: table.createdAt)
        )
        for region in 1..<regions {
            global.addRegion(RegionID(UInt8(region)), backfillSource: RegionID(0), at: Self.wall)
            global.setStatus(of: RegionID(UInt8(region)), to: .active)
        }
        table.global = global
        self.tables = [TableRecord](repeating: table, count: regions)
    }

    mutating func change(_ region: Int, _ body: (inout TableRecord) -> Void) {
        var next = self.tables[region]
        body(&next)
        self.tables[region] = next.timestampingChangedSettings(
            from: self.tables[region],
            by: RegionID(UInt8(region)),
            at: Self.wall
        )
    }

    mutating func tell(_ from: Int, _ to: Int) {
        self.tables[to] = self.tables[to].merged(with: self.tables[from])
    }

    /// Everybody tells everybody, until nothing changes.
    mutating func settle() {
        for _ in 0..<20 {
            let before = self.tables
            for from in self.tables.indices {
                for to in self.tables.indices { self.tell(from, to) }
            }
            if before == self.tables { return }
        }
        Issue.record("they never agree")
    }

    /// `complete` have all that was written to the region; nil for all.
    func step(_ region: Int, informed: [Int] = [], complete: [Int]? = nil) -> GlobalTableState
        .MembershipStep?
    {
        self.tables[region].global?.nextMembershipStep(
            in: RegionID(UInt8(region)),
            informed: informed.map { RegionID(UInt8($0)) },
            filled: [],
            complete: (complete ?? Array(self.tables.indices)).map { RegionID(UInt8($0)) },
            isReady: true
        )
    }
}

@Suite("Copies of a global table") struct GlobalStateTests {
    private static func change(_ table: inout TableRecord, _ random: inout SplitMix64) {
        switch random.next(below: 9) {
        case 0: table.settings.tableClass = random.randomBool(1, outOf: 2) ? .standard : nil
        case 1: table.settings.throughput.readUnits = random.next(below: 9)
        case 2:
            table.settings.billingMode =
                random.randomBool(1, outOf: 2) ? .provisioned : .payPerRequest
        case 3:
            let attribute = Array("e\(random.next(below: 3))".utf8)
            table.options.timeToLive = TimeToLive(attribute: attribute, status: .enabling)
        case 4: table.options.timeToLive = nil
        case 5:
            let index = CatalogSamples.index(random.next(below: 4))
            if table.options.globalIndex(named: index.name) == nil {
                table.options.globals.append(index)
            }
        case 6: _ = table.options.globals.popLast()
        case 7: table.settings.isDeletionProtected.toggle()
        default:
            table.options.encryption = Encryption(isEnabled: true, key: "\(random.next(below: 3))")
        }
    }

    @Test("table metadata converges under random changes and delivery orders")
    func convergence() {
        for seed in 0..<300 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var copies = Copies(regions: 3)
            for _ in 0..<30 {
                let region = Int(random.next(below: 3))
                if random.randomBool(1, outOf: 2) {
                    copies.change(region) { Self.change(&$0, &random) }
                } else {
                    copies.tell(region, Int(random.next(below: 3)))
                }
            }
            copies.settle()
            let digests = Set(copies.tables.map(\.sharedDigest))
            #expect(digests.count == 1, "seed \(seed)")
            #expect(Set(copies.tables.map { $0.global?.version }).count == 1, "seed \(seed)")
        }
    }

    /// Copies arrive late, too: here each is told what another region had at any time before.
    @Test("copies with the same version vector have the same contents")
    func sameChangesSameTable() {
        for seed in 0..<300 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var copies = Copies(regions: 3)
            var former = copies.tables
            var digests: [VersionVector: UInt64] = [:]
            for step in 0..<60 {
                let region = Int(random.next(below: 3))
                switch random.next(below: 5) {
                case 0:
                    let added = RegionID(UInt8(3 + random.next(below: 2)))
                    copies.change(region) { table in
                        let isThere = table.global?[added] != nil
                        table.global?.removeRegion(added)
                        guard !isThere else { return }
                        let backfillSource = RegionID(UInt8(region))
                        table.global?.addRegion(
                            added,
                            backfillSource: backfillSource,
                            at: Copies.wall
                        )
                    }
                case 1:
                    copies.change(region) { table in
                        let index = CatalogSamples.index(1)
                        if table.options.globalIndex(named: index.name)?.status == .creating {
                            table.options.globals = []
                        } else {
                            table.options.globals = [index]
                        }
                    }
                default:
                    let told = former[Int(random.next(below: UInt64(former.count)))]
                    copies.tables[region] = copies.tables[region].merged(with: told)
                }
                let table = copies.tables[region]
                former.append(table)
                guard let version = table.global?.version else { continue }
                let known = digests.updateValue(table.sharedDigest, forKey: version)
                guard known ?? table.sharedDigest == table.sharedDigest else {
                    Issue.record("seed \(seed), step \(step)")
                    break
                }
            }
        }
    }

    @Test("changes of different parts at the same time are all made")
    func nothingLost() {
        var copies = Copies(regions: 2)
        copies.change(0) {
            $0.options.timeToLive = TimeToLive(attribute: [1], status: .enabling)
            $0.options.globals.append(CatalogSamples.index(1))
        }
        copies.change(1) {
            $0.settings.tableClass = .standardInfrequentAccess
            $0.settings.isDeletionProtected = true
        }
        copies.settle()
        for table in copies.tables {
            #expect(table.options.timeToLive?.attribute == [1])
            #expect(table.settings.tableClass == .standardInfrequentAccess)
            #expect(table.options.globals.map(\.name) == ["index-1"])
        }
        // Its own region's alone.
        #expect(copies.tables.map(\.settings.isDeletionProtected) == [false, true])
    }

    @Test("deletion protection, tags and policies are not shared with other regions")
    func ownParts() {
        var table = Copies(regions: 2).tables[0]
        let bare = table
        table.settings.isDeletionProtected = true
        table.options.tags = [Tag(key: "team", value: "a")]
        table.options.policy = ResourcePolicy(text: "{}", revision: 1)
        #expect(table.shared == bare && table.sharedDigest == bare.sharedDigest)
    }

    @Test("a dropped index stays dropped, and its name can be reused")
    func droppedIndexes() {
        var copies = Copies(regions: 3)
        copies.change(0) { $0.options.globals.append(CatalogSamples.index(1)) }
        copies.settle()
        copies.change(1) { $0.options.globals[0].status = .deleting }
        copies.tell(1, 0)
        #expect(copies.tables[0].options.globals.map(\.status) == [.deleting])
        // A region that has not heard of it tells its old copy.
        copies.tell(2, 0)
        copies.tell(2, 1)
        #expect(copies.tables[0].options.globals.map(\.status) == [.deleting])
        copies.change(1) { $0.options.globals = [] }
        copies.change(1) { $0.options.globals.append(CatalogSamples.index(1)) }
        copies.settle()
        #expect(copies.tables.allSatisfy { $0.options.globals.map(\.status) == [.creating] })
    }

    @Test("concurrent indexes never leave one key attribute with two types")
    func clashingIndexes() {
        var copies = Copies(regions: 3)
        for region in 0..<3 {
            copies.change(region) { table in
                var index = CatalogSamples.index(UInt64(region))
                let key = KeyAttribute(name: Array("k".utf8), type: region == 1 ? .number : .string)
                index.definition.keys = IndexKeys(partition: [key], sort: [])
                table.options.globals.append(index)
            }
        }
        copies.settle()
        for table in copies.tables {
            let standing = table.options.globals.filter { $0.status != .deleting }
            #expect(Set(standing.map(\.name)) == ["index-0", "index-2"])
        }
    }

    @Test("conflicting indexes converge in any delivery order")
    func clashesInAnyOrder() {
        for seed in 0..<300 as Range<UInt64> {
            var random = SplitMix64(seed: seed)
            var copies = Copies(regions: 4)
            for number in 0..<4 as Range<UInt64> {
                copies.change(Int(number)) { table in
                    var index = CatalogSamples.index(number)
                    let keys = (0..<2).map { _ in
                        KeyAttribute(
                            name: [UInt8(97 + random.next(below: 3))],
                            type: random.randomBool(1, outOf: 2) ? .string : .number
                        )
                    }
                    index.definition.keys = IndexKeys(partition: [keys[0]], sort: [keys[1]])
                    table.options.globals.append(index)
                }
            }
            for _ in 0..<random.next(below: 12) {
                copies.tell(Int(random.next(below: 4)), Int(random.next(below: 4)))
            }
            copies.settle()
            #expect(Set(copies.tables.map(\.sharedDigest)).count == 1, "seed \(seed)")
        }
    }

    @Test("removing a region does not change the state of the other replicas") func forgetting() {
        var copies = Copies(regions: 3)
        copies.change(1) { $0.global?.setStatus(of: RegionID(1), to: .deleting) }
        for _ in 0..<3 { copies.change(2) { $0.settings.tableClass = .standard } }
        copies.change(2) {
            $0.global?.removeFormerRegions([RegionID(0)], in: RegionID(2), at: Copies.wall)
        }
        let joined = copies.tables[2].global?.joinTimestamp(of: RegionID(1))
        copies.settle()
        for table in copies.tables {
            #expect(table.global?.status(of: RegionID(1)) == .deleting)
            #expect(
                table.global?[RegionID(0)] == nil
                    && table.global?.joinTimestamp(of: RegionID(1)) == joined
            )
        }
    }

    @Test("indexes created concurrently converge to at most 20") func tooManyIndexes() {
        var copies = Copies(regions: 2)
        for number in 0..<24 as Range<UInt64> {
            copies.change(Int(number % 2)) {
                $0.options.globals.append(CatalogSamples.index(number))
            }
        }
        copies.settle()
        for table in copies.tables {
            #expect(table.options.globals.count { $0.status != .deleting } == 20)
        }
        #expect(Set(copies.tables.map(\.sharedDigest)).count == 1)
    }

    @Test("copies with equal versions and different contents converge") func mending() {
        var copies = Copies(regions: 3)
        copies.tables[1].settings.tableClass = .standardInfrequentAccess
        copies.tables[2].options.globals.append(CatalogSamples.index(1))
        copies.settle()
        #expect(Set(copies.tables.map(\.sharedDigest)).count == 1)
    }

    @Test("a region leaves once one that stays knows of it") func leaving() {
        var copies = Copies(regions: 3)
        copies.change(0) { $0.global?.setStatus(of: RegionID(0), to: .deleting) }
        copies.change(1) { $0.global?.setStatus(of: RegionID(1), to: .deleting) }
        copies.settle()
        #expect(copies.step(0) == .wait)
        #expect(copies.step(0, informed: [1]) == .wait, "who leaves too may be gone first")
        #expect(copies.step(0, informed: [2], complete: [1]) == .wait, "2 lacks something")
        #expect(copies.step(0, informed: [2], complete: [2]) == .leave)
        #expect(copies.step(2, informed: [0, 1]) == .wait)
    }

    @Test("a new replica leaves when its backfill source is removed") func abandoned() {
        var copies = Copies(regions: 2)
        copies.change(0) { $0.global?.removeRegion(RegionID(1)) }
        copies.change(0) {
            $0.global?.addRegion(RegionID(1), backfillSource: RegionID(0), at: Copies.wall)
        }
        copies.tell(0, 1)
        #expect(copies.step(1) == .wait)
        copies.change(1) { $0.global?.removeRegion(RegionID(0)) }
        #expect(copies.step(1) == .leave)
    }

    @Test("where every region deletes its replica, all go") func allLeave() {
        var copies = Copies(regions: 2)
        for region in 0..<2 {
            copies.change(region) {
                $0.global?.setStatus(of: RegionID(UInt8(region)), to: .deleting)
            }
        }
        copies.settle()
        #expect(copies.step(0) == .wait)
        #expect(copies.step(0, informed: [1]) == .leave)
        copies.change(1) { $0.global?.removeRegion(RegionID(0)) }
        #expect(copies.step(1) == .leave)
    }

    @Test("of two regions that remove each other one stays") func mutualRemoval() throws {
        var copies = Copies(regions: 2)
        copies.change(0) { $0.global?.setStatus(of: RegionID(1), to: .deleting) }
        copies.change(1) { $0.global?.setStatus(of: RegionID(0), to: .deleting) }
        copies.settle()
        let steps = [copies.step(0, informed: [1]), copies.step(1, informed: [0])]
        #expect(steps.count { $0 == .wait } == 1)
        let place = try #require(steps.firstIndex { $0 != .wait })
        guard case .change(let global)? = steps[place] else {
            Issue.record("it stays: \(steps)")
            return
        }
        copies.change(place) { $0.global = global }
        copies.settle()
        #expect(copies.step(place, informed: [1 - place]) == .wait)
        #expect(copies.step(1 - place, informed: [place]) == .leave)
    }

    @Test("an outdated copy does not remove a region that was added again")
    func rejoining() {
        var copies = Copies(regions: 3)
        let late = copies.tables[2]
        copies.change(0) { $0.global?.removeRegion(RegionID(1)) }
        copies.change(0) {
            $0.global?.addRegion(RegionID(1), backfillSource: RegionID(0), at: Copies.wall)
        }
        copies.tables[2] = late
        copies.tell(2, 0)
        copies.tell(0, 2)
        for region in [0, 2] {
            let replica = copies.tables[region].global?[RegionID(1)]
            #expect(replica?.status == .creating)
            #expect(replica?.joined != late.global?[RegionID(1)]?.joined)
        }
    }
}
