import Placement
import Testing
import Topology

/// A cluster that has served, and whose plans are executed at once.
private struct Cluster {
    var file: Topology
    var membership: ClusterMembership
    var tables: [String: [String: [String]]] = [:]
    var strong: [RegionTableInventory.MRSCTable] = []

    init(_ text: String) throws {
        self.file = try Self.read(text)
        self.membership = ClusterMembership(bootstrapping: self.file, cluster: "c")
        for region in self.file.regions {
            self.membership.markRegionBootstrapped(region.name)
            self.tables[region.name] = [:]
        }
    }

    static func read(_ text: String) throws -> Topology {
        let whole = text + (text.contains("network:") ? "" : "\nnetwork: {latency: none}\n")
        return try Topology(yaml: Array(whole.utf8), path: "t.yaml")
    }

    var topology: Topology { self.file.withMembership(self.membership) }

    func adding(_ count: Int = 1, to region: String = "us", zone: String? = nil)
        -> TopologyChangePlan
    {
        TopologyChangePlan(adding: count, to: region, zone: zone, self.topology, self.membership)
    }

    func removing(_ node: String, isReplaced: Bool = false) -> TopologyChangePlan {
        TopologyChangePlan(removing: node, isReplaced: isReplaced, self.topology, self.membership)
    }

    func plan(_ text: String, nodes: TopologyChangePlan.RegionsToReconcile = .all) throws
        -> TopologyChangePlan
    {
        let holdings = RegionTableInventory(self.tables, strong: self.strong)
        return TopologyChangePlan(
            try Self.read(text),
            self.membership,
            running: self.file,
            holdings,
            nodes: nodes
        )
    }

    mutating func begin(_ plan: TopologyChangePlan) {
        #expect(plan.rejections == [] && plan.membership.isSameOrLaterVersion(of: self.membership))
        #expect(ClusterMembership(text: plan.membership.text) == plan.membership)
        self.membership = plan.membership
    }

    mutating func finish(_ plan: TopologyChangePlan) {
        self.begin(plan)
        for node in self.membership.nodes where !node.isGone {
            self.membership.setState(of: node.name, to: node.stays ? .member : .gone)
        }
    }
}

extension TopologyChangePlan {
    fileprivate var rows: [String] {
        self.differences.map { "\($0.subject): \($0.current), \($0.desired)" }
    }
    fileprivate var steps: String { self.differences.map(\.steps).joined(separator: "; ") }
    fileprivate var reasons: String { self.rejections.map(\.reason).joined(separator: "; ") }
}

@Suite("Plans: what it takes to make a cluster what somebody wishes")
struct TopologyPlanTests {
    @Test("new nodes join the emptiest zones without changing existing IDs or ports")
    func adding() throws {
        var cluster = try Cluster("regions: [us, eu]")
        let before = cluster.topology.nodes
        cluster.finish(cluster.adding(zone: "b"))
        let plan = cluster.adding(3)
        #expect(plan.steps == "us-a2 joins, us-c2 joins, us-a3 joins")
        #expect(plan.rows == ["nodes of us: 4 (a b b c), 7 (a a a b b c c)"])
        cluster.begin(plan)
        #expect(Array(cluster.topology.nodes.prefix(6)) == before)
        #expect(cluster.topology.node(named: "us-a3")?.clientPort == 8109)
        #expect(cluster.membership.layout.members.map(\.isInitialMember).count { $0 } == 6)
        let small = try Cluster("regions: [{name: us, nodes: 1}]\nreplication-factor: 1")
        #expect(small.adding(2).steps == "us-b joins, us-c joins")
    }

    @Test("a strong table gets no fourth region, and keeps its witness")
    func strongTables() throws {
        var cluster = try Cluster("regions: [us, eu, ap]")
        let all = ["us", "eu", "ap"]
        cluster.strong = [.init(name: "t", regions: all)]
        #expect(
            try cluster.plan("regions: [us, eu]").reasons
                == "ap is one of the three regions of MRSC table t"
        )
        for region in all { cluster.tables[region] = ["t": all] }
        #expect(try cluster.plan("regions: [us, eu, ap, sa]").steps == "joins without tables")
    }

    @Test("a later node takes the name and the ports of one that is gone, and never its number")
    func namesakes() throws {
        var cluster = try Cluster("regions: [{name: us, nodes: 4}]")
        let origin = cluster.membership.origin
        cluster.finish(cluster.removing("us-a"))
        #expect(cluster.topology.nodes(matching: "all")?.count == 3)
        cluster.finish(cluster.adding(zone: "a"))
        #expect(
            cluster.membership.id(ofNode: "us-a") == 4
                && cluster.membership.nodeNames[0] == "us-a#0"
        )
        #expect(cluster.topology.nodes.map(\.peerPort) == [0, 8201, 8202, 8203, 8200])
        #expect(cluster.membership.origin == origin)
    }

    @Test("a replacement takes the places of the old node, and no later one takes them too")
    func replacing() throws {
        var cluster = try Cluster("regions: [us]")
        let plan = cluster.removing("us-b", isReplaced: true)
        #expect(plan.steps == "us-b leaves, us-b2 joins")
        cluster.finish(plan)
        cluster.finish(cluster.adding(zone: "b"))
        let ring = cluster.membership.ringMembers(of: "us", in: [.member])
        #expect(ring.map(\.name) == ["us-a", "us-c", "us-b", "us-b2"])
    }

    @Test("removing a joining replacement keeps the original node")
    func goingBack() throws {
        var cluster = try Cluster("regions: [us]")
        cluster.begin(cluster.removing("us-b", isReplaced: true))
        #expect(cluster.removing("us-b2").steps == "us-b stays, us-b2 leaves")
        #expect(cluster.removing("us-b").differences == [])
    }

    @Test("aborting a join, even twice, leaves a node in each of three zones")
    func givingUp() throws {
        var cluster = try Cluster("regions: [{name: us, nodes: 4}]")
        cluster.begin(try cluster.plan("regions: [{name: us, nodes: 4, zones: [a, b, d]}]"))
        for _ in 0..<2 {
            cluster.membership.abortJoin("us-d")
            let staying = cluster.membership.nodes.filter(\.stays).map(\.name)
            #expect(staying.sorted() == ["us-a", "us-a2", "us-b", "us-c"])
        }
    }

    @Test("node changes that violate zones or limits are rejected")
    func rejections() throws {
        var cluster = try Cluster("regions: [us]")
        #expect(cluster.removing("us-x").reasons == "there is no node us-x")
        #expect(cluster.adding(zone: "A1").reasons.contains("is not a valid zone name"))
        #expect(
            cluster.adding(TopologyLimits.nodesPerRegionMax - 2).reasons.contains("the limit is")
        )
        cluster.begin(cluster.adding())
        cluster.membership.setState(of: "us-a2", to: .member)
        #expect(cluster.removing("us-a").rejections == [])
        #expect(cluster.removing("us-b").reasons.contains("last node of zone b"))
    }

    @Test("replicas follow the nodes across the replication factor, down to the last node")
    func smallRegions() throws {
        var cluster = try Cluster("regions: [us]")
        #expect(
            cluster.removing("us-a").steps == "us-a leaves, replicas per partition go from 3 to 2"
        )
        cluster.finish(cluster.removing("us-a"))
        cluster.finish(cluster.removing("us-b"))
        #expect(cluster.membership.replicaCount(in: "us") == 1)
        #expect(cluster.removing("us-c").reasons == "us-c is the last node of us")
        #expect(cluster.adding(3).steps.hasSuffix("replicas per partition go from 1 to 3"))
    }

    @Test("aborting all joins of a small region keeps none of the new nodes")
    func abortingSeveralJoins() throws {
        var cluster = try Cluster("regions: [{name: us, nodes: 1}]")
        cluster.begin(cluster.adding(2))
        for node in ["us-b", "us-c"] { cluster.membership.abortJoin(node) }
        #expect(cluster.membership.nodes.filter(\.stays).map(\.name) == ["us-a"])
    }

    @Test("a cluster grows to its limit without a port key, and no node's ports change")
    func portsWhileGrowing() throws {
        let names = ["us", "eu", "ap", "sa"]
        var cluster = try Cluster("regions: [us, eu, ap, sa]\ndax: on\nglobal-endpoint: on")
        for region in names {
            let before = cluster.topology.nodes
            cluster.finish(cluster.adding(TopologyLimits.nodesPerRegionMax - 3, to: region))
            #expect(cluster.topology.nodes.starts(with: before))
        }
        let ports = cluster.topology.nodes.flatMap { [$0.clientPort, $0.peerPort] }
        #expect(ports.sorted() == Array(8100..<8300) + Array(10_400..<10_712))
    }

    @Test("a file is matched by zones; a start leaves what was done by hand, until it is edited")
    func nodesOfFiles() throws {
        var cluster = try Cluster("regions: [us, eu]")
        cluster.finish(cluster.removing("us-b", isReplaced: true))
        #expect(try cluster.plan("regions: [eu, us]\ndefault-region: us").differences == [])
        cluster.finish(cluster.adding())
        #expect(try cluster.plan("regions: [us, eu]").steps == "us-a2 leaves")
        let edited = "regions: [us, {name: eu, zones: [a, b, d]}]"
        #expect(try cluster.plan(edited, nodes: .edited).steps == "eu-c leaves, eu-d joins")
        #expect(try cluster.plan(edited, nodes: .none).membership == cluster.membership)
    }

    @Test("a new region gets the tables that all have; one that leaves takes none with it")
    func regions() throws {
        var cluster = try Cluster("regions: [us, eu, ap]")
        let (all, two) = (["ap", "eu", "us"], ["eu", "us"])
        cluster.tables = [
            "us": ["all": all, "two": two], "eu": ["all": all, "two": two],
            "ap": ["all": all, "own": []],
        ]
        #expect(try cluster.plan("regions: [us, eu, ap, sa]").steps == "joins; gets table all")
        #expect(try cluster.plan("regions: [us, eu]").reasons.hasPrefix("ap has table own,"))
        #expect(try cluster.plan("regions: [ap]").rejections.count == 2)
        cluster.begin(try cluster.plan("regions: [us, ap]"))
        #expect(cluster.membership.regions[1].state == .leaving && cluster.membership.isChanging)
        #expect(try !cluster.plan("regions: [us, eu, ap]").membership.isChanging)
        cluster.tables["ap"] = nil
        #expect(try cluster.plan("regions: [us]").reasons.hasPrefix("cannot list the tables of ap"))
    }

    @Test("a new region is removed at once only if it is known to have no table")
    func newRegions() throws {
        var cluster = try Cluster("regions: [us]")
        cluster.begin(try cluster.plan("regions: [us, eu]"))
        #expect(cluster.membership.regions[1].state == .new)
        let unheard = try cluster.plan("regions: [us]")
        #expect(unheard.reasons.hasPrefix("cannot list the tables of eu"))
        cluster.tables["eu"] = ["own": []]
        let holding = try cluster.plan("regions: [us]")
        #expect(holding.reasons.hasPrefix("eu has table own,"))
        cluster.tables["eu"] = ["both": ["eu", "us"]]
        let sharing = try cluster.plan("regions: [us]")
        #expect(sharing.rejections.isEmpty && sharing.membership.regions[1].state == .leaving)
        cluster.tables["eu"] = [String: [String]]()
        let empty = try cluster.plan("regions: [us]")
        #expect(empty.rejections.isEmpty && empty.membership.regions[1].state == .gone)
    }

    @Test("a plan lists changed links, clocks and settings with their old and new values")
    func settings() throws {
        let cluster = try Cluster("regions: [us, eu, ap]\nnetwork: {latency: 5ms}")
        let plan = try cluster.plan(
            """
            regions: [us, eu, ap]
            network:
              latency: 5ms
              round-trip: {us: {eu: 80ms}}
              links: [{from: ap, to: us, loss: 1%}]
            clocks: {eu: {offset: +2s}, ap-b: {drift: 40ppm}}
            partitions-per-table: 8
            """
        )
        #expect(
            plan.rows == [
                "link us ⇄ eu: 5ms, 40ms", "link ap → us: 5ms, 5ms, loss 1%",
                "clock of eu: exact, +2s", "clock of ap-b: exact, 40ppm",
                "partitions-per-table: automatic, 8",
            ]
        )
        #expect(plan.rejections == [] && plan.membership == cluster.membership)
    }

    @Test(
        "other changed keys are listed, and rejected unless they can be applied live",
        arguments: [
            ("replication-factor: 2", false), ("durability: process", false),
            ("stamps: wall", false),
            ("ports: {peers: 9200}", false), ("kinesis: http://localhost:4566", false),
            ("item-collection-limit: 4096", false), ("default-region: eu", true),
            ("backup-limit: 1GiB", true), ("s3: http://localhost:5000", true),
            ("sqs: http://localhost:5000", true), ("sns: http://localhost:5000", true),
            ("reserved-concurrency: {mailer: 2}", true),
            ("replication: aws", true), ("control-plane-delay: 1s", true), ("ttl-sweep: 1s", true),
            ("eventual-reads: leader", true), ("ttl-region: any", true), ("shard-age: 1s", true),
            ("stream-retention: 1s", true), ("split-size: 4096", true), ("split-after: 1s", true),
            ("split-read-units: 1", true), ("split-write-units: 1", true),
            ("merge-after: 1s", true),
            ("capacity: off", true), ("any-region: true", false),
            ("stream-limit: 2000000", true), ("network: {latency: none, zones: 1ms}", true),
        ]
    )
    func keys(line: String, isLive: Bool) throws {
        let plan = try Cluster("regions: [us, eu]").plan("regions: [us, eu]\n" + line)
        #expect(plan.differences.count == 1 && plan.rejections.isEmpty == isLive)
    }
}
