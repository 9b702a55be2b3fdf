import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Placement
import Primitives
import RaftGroups
import Simulation
import Testing

/// What regions tell each other of the tables that they share.
@Suite("Global tables and their regions") struct GlobalTableTests {
    private static func plan(_ seed: UInt64, regions: Int = 2) -> Cluster.Plan {
        var plan = Cluster.Plan(seed: seed)
        plan.regions = regions
        plan.partitionsPerTable = 2
        plan.far = .milliseconds(75)
        return plan
    }

    private static func cluster(_ seed: UInt64, regions: Int = 2) -> Cluster {
        Cluster(self.plan(seed, regions: regions))
    }

    /// A cluster with a table that serves in all regions.
    private static func sharing(_ table: String, _ seed: UInt64, regions: Int = 2) -> Cluster {
        let cluster = self.cluster(seed, regions: regions)
        cluster.run(for: .seconds(2))
        cluster.insist(Requests.create(table), of: 0)
        cluster.run(for: .seconds(1))
        cluster.spread(table, to: 1..<regions)
        cluster.run(for: .seconds(1))
        return cluster
    }

    private static func isKnown(_ table: String, _ cluster: Cluster) -> Bool {
        cluster.machines.contains { cluster.status(of: table, at: $0.index) != nil }
    }

    @Test("a table that is deleted everywhere can be made again, and again") func namesakes() {
        for seed in Seeds.first(3) {
            let cluster = Self.cluster(seed)
            cluster.run(for: .seconds(2))
            for life in 1...4 {
                cluster.insist(Requests.create("music"), of: 0)
                let isMade = cluster.run(within: .seconds(5)) { cluster.isActive("music", in: 0) }
                #expect(isMade != nil, "SEED=\(seed), life \(life)")
                cluster.spread("music", to: 1..<2)
                for region in 0..<2 {
                    cluster.send(.table(.delete("music")), toNode: region * 3) { outcome in
                        #expect(outcome.isSuccess, "SEED=\(seed), life \(life)")
                    }
                }
                let isGone = cluster.run(within: .seconds(10)) { !Self.isKnown("music", cluster) }
                #expect(isGone != nil, "SEED=\(seed), life \(life)")
                guard cluster.violations.isEmpty else { break }
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("settings that two regions change at once are both in force in both") func settings() {
        for seed in Seeds.first(6) {
            let cluster = Self.sharing("music", seed)
            let expiry = TableOptionOperation.updateTimeToLive(
                table: "music",
                attribute: Array("e".utf8),
                isEnabled: true
            )
            cluster.send(.table(.option(expiry)), toNode: 0) { #expect($0.isSuccess) }
            cluster.run(for: .milliseconds(20 + seed * 10))
            var update = UpdateTableRequest(table: "music")
            update.tableClass = .standardInfrequentAccess
            cluster.send(.table(.update(update)), toNode: 3) { #expect($0.isSuccess) }
            cluster.run(for: .seconds(5))
            for machine in [0, 3] {
                let table = cluster.send(.table(.describe("music")), toNode: machine).table
                #expect(table?.tableClass == .standardInfrequentAccess, "SEED=\(seed), \(machine)")
                let options = TableOptionOperation.describeTimeToLive(table: "music")
                let found = cluster.send(.table(.option(options)), toNode: machine).response
                let expected = TimeToLive(attribute: Array("e".utf8), status: .enabled)
                #expect(found == .timeToLive(expected), "SEED=\(seed), \(machine)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("a removed region is dropped from its global tables") func formerRegions() {
        let cluster = Self.cluster(1)
        cluster.run(for: .seconds(2))
        cluster.insist(Requests.create("music"), of: 0)
        cluster.run(for: .seconds(1))
        cluster.spread("music", to: 1..<2)
        for machine in 0..<6 { cluster.crashNode(machine) }
        cluster.adjust = { $0.layout.former = [RegionID(1)] }
        for machine in 0..<3 { cluster.startNode(machine) }
        let isAlone = cluster.run(within: .seconds(10)) {
            (0..<3).allSatisfy { machine in
                let table = cluster.machines[machine].process?.loop.node.reporter
                    .regionalTableState("music")
                return table?.regions == [RegionID(0)]
            }
        }
        #expect(isAlone != nil)
        #expect(cluster.violations == [])
    }

    @Test("a removed region's write that reached only one region is replicated to the others")
    func legacy() {
        for seed in Seeds.first(3) {
            let cluster = Self.sharing("music", seed, regions: 3)
            cluster.cut(0..<3, from: 6..<9)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 6)
            cluster.run(for: .seconds(1))
            for machine in 0..<9 { cluster.crashNode(machine) }
            cluster.adjust = { $0.layout.former = [RegionID(2)] }
            for machine in 0..<6 { cluster.startNode(machine) }
            let get = Requests.get("music", Requests.key("a"))
            let isThere = cluster.run(within: .seconds(20)) {
                cluster.isActive("music", in: 0) && cluster.held(of: "music", at: 0) == 1
            }
            #expect(isThere != nil, "SEED=\(seed)")
            #expect(cluster.send(get, toNode: 0).item?.value == 1, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a new replica keeps its items when its backfill source is removed")
    func orphaned() {
        for seed in Seeds.first(3) {
            let cluster = Cluster.withTable("music", Self.plan(seed))
            for number in 0..<40 {
                let item = Requests.item("item-\(number)", value: number, padding: 60_000)
                cluster.insist(Requests.put("music", item), of: 0)
            }
            cluster.insist(Requests.addReplica("music", 1), of: 0)
            let isHalf = cluster.run(within: .seconds(5)) { cluster.held(of: "music", at: 3) > 5 }
            let isActive = cluster.isActive("music", in: 1)
            #expect(isHalf != nil && !isActive, "SEED=\(seed)")
            for machine in 0..<6 { cluster.crashNode(machine) }
            cluster.adjust = { $0.layout.former = [RegionID(0)] }
            for machine in 3..<6 { cluster.startNode(machine) }
            cluster.run(for: .seconds(2))
            let isKept = cluster.run(within: .seconds(20)) { cluster.isActive("music", in: 1) }
            #expect(isKept != nil, "SEED=\(seed)")
            let found = (0..<40).filter { number in
                let get = Requests.get("music", Requests.key("item-\(number)"))
                return cluster.send(get, toNode: 3).item?.value == number
            }
            #expect(found.count > 5, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a remaining region backfills a replica whose region missed its creation") func children()
    {
        for seed in Seeds.first(3) {
            let cluster = Self.cluster(seed, regions: 3)
            cluster.run(for: .seconds(2))
            cluster.insist(Requests.create("music"), of: 0)
            cluster.run(for: .seconds(1))
            cluster.spread("music", to: 1..<2)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.addReplica("music", 2), of: 0)
            cluster.cut(0..<6, from: 6..<9)
            cluster.run(for: .seconds(1))
            #expect(cluster.status(of: "music", at: 6) == nil, "SEED=\(seed): it has heard")
            for machine in 0..<9 { cluster.crashNode(machine) }
            cluster.healAll()
            cluster.adjust = { $0.layout.former = [RegionID(0)] }
            for machine in 3..<9 { cluster.startNode(machine) }
            let isActive = cluster.run(within: .seconds(20)) { cluster.isActive("music", in: 2) }
            #expect(isActive != nil, "SEED=\(seed)")
            let get = Requests.get("music", Requests.key("a"))
            #expect(cluster.send(get, toNode: 6).item?.value == 1, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("deletion protection wins over a concurrent removal of the replica")
    func protection() {
        for seed in Seeds.first(3) {
            let cluster = Self.sharing("music", seed)
            cluster.cut(0..<3, from: 3..<6)
            var update = UpdateTableRequest(table: "music")
            update.isDeletionProtected = true
            cluster.insist(.table(.update(update)), of: 0)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.removeReplica("music", 0), of: 3)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 3)
            cluster.healAll()
            cluster.run(for: .seconds(1))
            let get = Requests.get("music", Requests.key("a"))
            let isBack = cluster.run(within: .seconds(20)) {
                cluster.isActive("music", in: 0) && cluster.isActive("music", in: 1)
                    && cluster.held(of: "music", at: 0) == 1
            }
            #expect(isBack != nil, "SEED=\(seed)")
            #expect(cluster.send(get, toNode: 0).item?.value == 1, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a replica is added though the new region has just lost the leader of its catalog")
    func query() throws {
        for seed in Seeds.first(5) {
            let cluster = Cluster.withTable("music", Self.plan(seed))
            cluster.run(for: .seconds(1))
            let leader = (3..<6).first { machine in
                cluster.machines[machine].process?.loop.node.reporter.groupViews.contains {
                    $0.id == .catalog && $0.isLeader
                } == true
            }
            cluster.crashNode(try #require(leader))
            let outcome = cluster.send(Requests.addReplica("music", 1), toNode: 0)
            #expect(outcome.isSuccess, "SEED=\(seed)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a region leaves only when all that stay have what was written to it")
    func passesOn() {
        for seed in Seeds.first(3) {
            let cluster = Self.sharing("music", seed, regions: 3)
            cluster.cut(6..<9, from: 3..<6)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 6)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.removeReplica("music", 2), of: 0)
            cluster.run(for: .seconds(3))
            #expect(cluster.status(of: "music", at: 6) != nil, "SEED=\(seed): it has gone")
            cluster.healAll()
            let isGone = cluster.run(within: .seconds(20)) {
                (6..<9).allSatisfy { cluster.status(of: "music", at: $0) == nil }
            }
            #expect(isGone != nil, "SEED=\(seed)")
            for machine in [0, 3] {
                let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: machine)
                #expect(read.item?.value == 1, "SEED=\(seed): \(read)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("when regions remove each other, the survivor has their acknowledged writes")
    func survivor() {
        for seed in Seeds.first(3) {
            let cluster = Self.sharing("music", seed, regions: 3)
            cluster.cut(0..<3, from: 3..<9)
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 6)
            cluster.run(for: .seconds(1))
            // Each of them decides alone.
            cluster.cut(3..<6, from: 6..<9)
            cluster.insist(.table(.delete("music")), of: 6)
            cluster.insist(Requests.removeReplica("music", 1), of: 0)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.removeReplica("music", 0), of: 3)
            cluster.healAll()
            cluster.cut(0..<3, from: 3..<9)
            cluster.run(for: .seconds(2))
            cluster.healAll()
            let isAlone = cluster.run(within: .seconds(20)) {
                Self.isGone("music", from: 1, cluster) && Self.isGone("music", from: 2, cluster)
                    && cluster.isActive("music", in: 0)
            }
            #expect(isAlone != nil, "SEED=\(seed)")
            let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: 0)
            #expect(read.item?.value == 1, "SEED=\(seed): \(read)")
            #expect(cluster.violations == [])
        }
    }

    private static func isGone(_ table: String, from region: Int, _ cluster: Cluster) -> Bool {
        (region * 3..<region * 3 + 3).allSatisfy { cluster.status(of: table, at: $0) == nil }
    }

    @Test("changes in flight when a region left are ignored after it rejoins")
    func formerMembership() throws {
        for seed in Seeds.first(3) {
            let cluster = Self.cluster(seed)
            cluster.run(for: .seconds(2))
            cluster.insist(Requests.create("music"), of: 0)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
            var late: (event: NodeEvent, machine: Int)?
            cluster.filter = { message, from, to in
                guard case .replicate(let batch) = message, from < 3 else { return true }
                var reader = ByteReader(batch.batch)
                guard let changes = try? ChangeBatch(from: &reader), !changes.changes.isEmpty else {
                    return true
                }
                late = (.message(message, from: NodeID(UInt16(from))), to)
                return true
            }
            cluster.spread("music", to: 1..<2)
            cluster.filter = nil
            cluster.insist(Requests.removeReplica("music", 1), of: 0)
            let left = cluster.run(within: .seconds(10)) { Self.isGone("music", from: 1, cluster) }
            #expect(left != nil, "SEED=\(seed)")
            cluster.insist(Requests.delete("music", Requests.key("a")), of: 0)
            // A day and more later nothing is left of it.
            _ = cluster.injectFault(.sleep(.seconds(100_000)))
            cluster.run(for: .seconds(1))
            cluster.spread("music", to: 1..<2)
            // As if the stream had been that slow.
            let (event, machine) = try #require(late)
            cluster.deliverEvent(event, to: machine)
            cluster.run(for: .seconds(1))
            for machine in [0, 3] {
                let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: machine)
                #expect(read.isSuccess && read.item == nil, "SEED=\(seed), \(machine): \(read)")
            }
            #expect(cluster.violations == [])
        }
    }

    @Test("no acknowledged write is lost when a region leaves") func lastWrites() throws {
        for seed in Seeds.first(3) {
            var plan = Cluster.Plan(seed: seed)
            plan.regions = 2
            plan.partitionsPerTable = 1
            plan.far = .milliseconds(400)
            plan.replicationDelay = ReplicationDelay(delay: .seconds(2))
            let cluster = Cluster.withTable("music", plan)
            cluster.spread("music", to: 1..<2)
            let leader = try #require(cluster.leader(of: "music", partition: 0, region: 1))
            let catalog = try #require(cluster.catalogLeader(knownTo: leader))
            let asked = try #require((3..<6).first { $0 != leader && $0 != catalog })
            // The leader gets the batch when it has told that all it had is passed on.
            cluster.setLatency(from: asked, to: leader, .milliseconds(300))
            let batch = Requests.write("music", [.put(Requests.item("a", value: 1))])
            var outcome: Outcome?
            cluster.send(batch, toNode: asked) { outcome = $0 }
            cluster.run(for: .milliseconds(1))
            cluster.send(.table(.delete("music")), toNode: catalog) { #expect($0.isSuccess) }
            let left = cluster.run(within: .seconds(20)) {
                Self.isGone("music", from: 1, cluster) && outcome != nil
            }
            #expect(left != nil, "SEED=\(seed)")
            let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: 0)
            let isKept = read.item?.value == 1
            #expect(outcome?.isSuccess == false || isKept, "SEED=\(seed): \(read)")
            #expect(cluster.violations == [])
        }
    }

    @Test("a replica that any region calls active serves") func activeServes() {
        for seed in Seeds.first(4) {
            let cluster = Self.cluster(seed)
            cluster.run(for: .seconds(2))
            cluster.insist(Requests.create("music"), of: 0)
            cluster.run(for: .seconds(1))
            cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
            cluster.insist(Requests.addReplica("music", 1), of: 0)
            let took = cluster.run(within: .seconds(20)) {
                let replicas = cluster.send(.table(.describe("music")), toNode: 1).table?.replicas
                return replicas?.last?.status == .active
            }
            #expect(took != nil, "SEED=\(seed)")
            for machine in 3..<6 {
                let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: machine)
                #expect(read.item?.value == 1, "SEED=\(seed): \(read)")
            }
            #expect(cluster.violations == [])
        }
    }
}
