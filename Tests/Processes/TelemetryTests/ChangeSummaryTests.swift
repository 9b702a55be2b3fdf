import ClusterCommands
import CommandKit
import ControlAPI
import JSON
import Telemetry
import Testing

private let regions = ["us", "eu", "ap"]
private let second: UInt64 = 1_000_000_000

/// A node of the table "t", which has one partition in each region, numbered by the region.
private struct Node {
    var region: Int
    /// The region's own changes.
    var changes = 0
    /// By source, what came in.
    var held: [String: Int] = [:]
    /// By destination, changes that were not acknowledged; the oldest was committed at 2 s.
    var backlog: [String: Int] = [:]
    var leads = true
    var joining: String?
    /// The regions that the table is linked with, by what this node knows.
    var linked = regions

    var json: JSONValue {
        let partition = JSONValue.integer(10 + self.region)
        let inbound = regions.indices.compactMap { source -> JSONValue? in
            self.held[regions[source]].map {
                [
                    "source": .string(regions[source]), "partition": .integer(10 + source),
                    "upTo": .integer($0),
                ]
            }
        }
        let others = self.linked.filter { $0 != regions[self.region] }
        let ways = others.map { destination -> JSONValue in
            let backlog = self.backlog[destination] ?? 0
            return [
                "destination": .string(destination),
                "acknowledged": .integer(self.changes - backlog),
                "backlogChanges": .integer(backlog), "backlogBytes": .integer(10 * backlog),
                "oldestNs": backlog > 0 ? .integer(2 * second) : .null,
            ]
        }
        let lead: JSONValue = ["term": 1, "ways": .array(ways)]
        return [
            "catalogVersion": 1,
            "tables": [
                [
                    "name": "t", "partitions": [partition],
                    "regions": .array(
                        self.linked.map {
                            ["region": .string($0), "joining": .bool($0 == self.joining)]
                        }
                    ),
                ]
            ],
            "replicas": [
                [
                    "partition": partition, "changes": .integer(self.changes),
                    "inbound": .array(inbound), "lead": self.leads ? lead : .null,
                ]
            ],
        ]
    }
}

extension ClusterReplicationSummary {
    mutating func take(json responses: [JSONValue?], requestedAt: UInt64, heardAt: UInt64) {
        let reports = responses.map { $0.map { $0.filled() as NodeAPI.ReplicationProgress } }
        self.recordPoll(reports, polledAt: requestedAt, receivedAt: heardAt)
    }
}

@Suite("What is known of a backlog when its region is silent") struct ChangeSummaryTests {
    private func route(_ source: String, _ destination: String) -> LagReport.TableRegionPair {
        LagReport.TableRegionPair(table: "t", source: source, destination: destination)
    }

    private let us = Node(region: 0, changes: 140, backlog: ["eu": 100, "ap": 100])
    private let eu = Node(region: 1, held: ["us": 40])
    private let ap = Node(region: 2, held: ["us": 40])

    private func summary(_ rounds: [(at: UInt64, nodes: [Node?])]) -> ClusterReplicationSummary {
        var summary = ClusterReplicationSummary(regions: regions)
        for (at, nodes) in rounds {
            summary.take(
                json: nodes.map { $0?.json },
                requestedAt: at * second,
                heardAt: at * second
            )
        }
        return summary
    }

    @Test("backlogs are exact when all leaders respond")
    func exact() {
        let summary = self.summary([(5, [self.us, self.eu, self.ap])])
        let backlogs = summary.backlogs(now: 6 * second)
        #expect(backlogs.count == 6)
        #expect(
            backlogs[self.route("us", "eu")]
                == ReplicationBacklog(
                    changes: .exact(100),
                    bytes: .exact(1_000),
                    age: .exact(4_000_000)
                )
        )
        #expect(backlogs[self.route("eu", "us")] == ReplicationBacklog.none)
        #expect(summary.unreplicatedData(now: 6 * second).isEmpty)
    }

    @Test("changes that arrived but are unacknowledged do not count toward the backlog")
    func withoutReceipts() {
        var (eu, ap) = (self.eu, self.ap)
        eu.held["us"] = 44
        ap.held["us"] = 140
        let summary = self.summary([(5, [self.us, eu, ap])])
        let backlogs = summary.backlogs(now: 6 * second)
        #expect(
            backlogs[self.route("us", "eu")]
                == ReplicationBacklog(
                    changes: .exact(96),
                    bytes: .atMost(1_000),
                    age: .atMost(4_000_000)
                )
        )
        #expect(backlogs[self.route("us", "ap")] == ReplicationBacklog.none)
        let cut = ReplicationWatermarks(summary.replicaSets(among: Set(regions)), summary)
        #expect(cut.laggingReplicationLinks(in: summary).map(\.missing) == [96])
    }

    @Test("the backlog toward a dead region is an upper bound")
    func towardsTheDead() throws {
        let summary = self.summary([
            (5, [self.us, self.eu, self.ap]), (9, [self.us, nil, self.ap]),
        ])
        let backlog = try #require(summary.backlogs(now: 9 * second)[self.route("us", "eu")])
        #expect(backlog.changes == .atMost(100) && backlog.changes.formatted() == "≤ 100")
        let json = JSONValue(encoding: backlog.makeBacklogBounds(now: 9 * second))
        #expect(json["backlogChanges"] == JSONValue.null && json["backlogChangesMax"] == 100)
        #expect(backlog.makeBacklogBounds(now: 9 * second).changes == .atMost(100))
    }

    @Test("a dead region's last report gives a lower bound on its backlog")
    func dead() throws {
        let summary = self.summary([
            (5, [self.us, self.eu, self.ap]), (17, [nil, self.eu, self.ap]),
        ])
        let backlog = try #require(summary.backlogs(now: 17 * second)[self.route("us", "eu")])
        #expect(backlog.changes == .atLeast(100))
        #expect(backlog.bytes == .unknown)
        #expect(backlog.age == .exact(15_000_000), "the oldest is still the one of 2 s")
        #expect(backlog.lastResponseAt == 5 * second)
        let stranded = try #require(summary.unreplicatedData(now: 17 * second).first)
        #expect(stranded.region == "us" && !stranded.isPresent)
        #expect(stranded.backlog.changes == .atLeast(100))
        let json = JSONValue(encoding: stranded.makeReport(now: 17 * second))
        #expect(json["backlogChanges"] == JSONValue.null && json["backlogChangesMin"]?.int == 100)
        #expect(json["sourceHeardMs"]?.int == 12_000)
    }

    /// What was all elsewhere, but for tables that only "us" has.
    @Test(
        "the report names the tables that exist only in a dead region",
        arguments: [
            (
                true, 1,
                """
                us does not respond, last seen 12.0 s ago; its writes to global tables \
                until then have replicated
                1 table exists only in us: own-01

                """
            ),
            (
                false, 12,
                """
                us does not respond, last seen 12.0 s ago
                12 tables exist only in us: own-01, own-02, own-03, own-04, own-05, own-06, \
                own-07, own-08 and 4 more

                """
            ),
        ]
    )
    func ownTables(hasGlobal: Bool, count: Int, text: String) throws {
        let others = hasGlobal ? regions : []
        var us = Node(region: 0, linked: others).json
        let own = (1...count).map { number -> JSONValue in
            [
                "name": .string("own-" + (number < 10 ? "0" : "") + "\(number)"),
                "partitions": [.integer(50 + number)], "regions": [],
            ]
        }
        us["tables"] = .array((hasGlobal ? us["tables"]?.array ?? [] : []) + own)
        let eu = Node(region: 1, held: ["us": 0], linked: others).json
        let ap = Node(region: 2, held: ["us": 0], linked: others).json
        var summary = ClusterReplicationSummary(regions: regions)
        summary.take(json: [us, eu, ap], requestedAt: 1, heardAt: 5 * second)
        #expect(summary.unreplicatedData(now: 5 * second).isEmpty)
        summary.take(json: [nil, eu, ap], requestedAt: 2, heardAt: 17 * second)
        let stranded = summary.unreplicatedData(now: 17 * second).map {
            $0.makeReport(now: 17 * second)
        }
        #expect(stranded.first?.ownTables.count == count)
        #expect(UnreplicatedDataView.render(stranded, style: .plain) == text)
        #expect(LagView.renderNoGlobalTables(stranded, style: .plain).hasSuffix("\n" + text))
    }

    @Test("changes that arrive after their region dies reduce its backlog")
    func late() throws {
        var eu = self.eu
        eu.held["us"] = 110
        let summary = self.summary([(5, [self.us, self.eu, self.ap]), (9, [nil, eu, self.ap])])
        let backlogs = summary.backlogs(now: 9 * second)
        #expect(backlogs[self.route("us", "eu")]?.changes == .atLeast(30))
        #expect(backlogs[self.route("us", "eu")]?.age == .atLeast(4_000_000))
        #expect(backlogs[self.route("us", "ap")]?.changes == .atLeast(100))
        #expect(summary.unreplicatedData(now: 9 * second).first?.backlog.changes == .atLeast(30))
    }

    @Test("the backlog of a region that never responded is unknown, not zero")
    func unheard() throws {
        let summary = self.summary([(5, [nil, self.eu, self.ap])])
        let backlog = try #require(summary.backlogs(now: 9 * second)[self.route("us", "eu")])
        #expect(backlog == ReplicationBacklog.unknownBacklog(lastResponseAt: nil))
        let json = JSONValue(encoding: backlog.makeBacklogBounds(now: 9 * second))
        for name in ["backlogChanges", "backlogChangesMin", "watermarkAgeUs", "sourceHeardMs"] {
            #expect(json[name] == JSONValue.null, "\(name)")
        }
        #expect(summary.unreplicatedData(now: 9 * second).first?.backlog.changes == .unknown)
    }

    @Test("a live leader reports its backlog to a dead region; between dead ones it is unknown")
    func deadDestinations() {
        let summary = self.summary([(5, [self.us, self.eu, self.ap]), (9, [nil, nil, self.ap])])
        let backlogs = summary.backlogs(now: 9 * second)
        #expect(backlogs[self.route("ap", "eu")]?.changes == .exact(0))
        #expect(backlogs[self.route("us", "eu")]?.changes == .unknown)
        #expect(backlogs[self.route("us", "ap")]?.changes == .atLeast(100))
    }

    @Test("followers give a lower bound on a leaderless partition's backlog")
    func leaderless() throws {
        var follower = self.us
        follower.leads = false
        let summary = self.summary([(5, [follower, self.eu, self.ap])])
        #expect(summary.backlogs(now: 5 * second)[self.route("us", "eu")]?.changes == .atLeast(100))
        #expect(try #require(summary.unreplicatedData(now: 5 * second).first).isPresent)
    }

    @Test("a region that is back counts exactly again")
    func back() {
        let summary = self.summary([
            (5, [self.us, self.eu, self.ap]), (9, [nil, self.eu, self.ap]),
            (12, [self.us, self.eu, self.ap]),
        ])
        #expect(summary.backlogs(now: 12 * second)[self.route("us", "eu")]?.changes == .exact(100))
        #expect(summary.unreplicatedData(now: 12 * second).isEmpty)
    }

    @Test("a region that still joins holds more than its counts say: nothing is concluded")
    func joining() {
        var (us, eu) = (self.us, self.eu)
        us.joining = "eu"
        eu.joining = "eu"
        eu.held = [:]
        let summary = self.summary([(5, [us, eu, self.ap]), (9, [nil, eu, self.ap])])
        #expect(summary.backlogs(now: 9 * second)[self.route("us", "eu")]?.changes == .unknown)
    }

    @Test("a dead region has no backlog toward a region that has unlinked it")
    func unlinked() {
        var eu = self.eu
        eu.linked = ["eu", "ap"]
        let summary = self.summary([(5, [self.us, self.eu, self.ap]), (9, [nil, eu, self.ap])])
        #expect(summary.backlogs(now: 9 * second)[self.route("us", "eu")] == nil)
    }

    /// What a node says that came back without its disk.
    private let emptied: JSONValue = ["catalogVersion": 0, "tables": [], "replicas": []]

    @Test("a region of which only an emptied node answers has as much to send as before")
    func withoutDisk() throws {
        var summary = ClusterReplicationSummary(regions: ["us"] + regions)
        var follower = self.us
        follower.leads = false
        let others = [self.eu.json, self.ap.json]
        summary.take(
            json: [self.us.json, follower.json] + others,
            requestedAt: 1,
            heardAt: 5 * second
        )
        // Whichever node it is, and also when it did not answer for a while.
        for (at, nodes) in [[self.emptied, nil], [nil, nil], [nil, self.emptied]].enumerated() {
            summary.take(json: nodes + others, requestedAt: 2 + UInt64(at), heardAt: 9 * second)
            let stranded = try #require(summary.unreplicatedData(now: 9 * second).first)
            #expect(stranded.region == "us", "\(nodes)")
            #expect(stranded.backlog.changes != .exact(0), "\(nodes)")
            #expect(summary.backlogs(now: 9 * second)[self.route("us", "eu")] != nil, "\(nodes)")
        }
    }

    @Test("conflicts are known of regions whose partitions all have leaders")
    func ledgers() {
        var follower = self.us
        follower.leads = false
        // A node tells nothing of the partitions of a table that only its region has.
        var own = Node(region: 1, linked: []).json
        own["replicas"] = []
        let ap = self.ap.json
        var summary = ClusterReplicationSummary(regions: regions)
        func lacking(_ responses: [JSONValue?], at: UInt64) -> [String] {
            summary.take(json: responses, requestedAt: at, heardAt: at)
            return summary.regionsWithUnreadableLedgers
        }
        #expect(lacking([self.us.json, own, ap], at: 1) == [])
        #expect(lacking([follower.json, own, ap], at: 2) == ["us"])
        #expect(lacking([self.emptied, own, ap], at: 3) == ["us"])
        #expect(lacking([nil, own, nil], at: 4) == ["us", "ap"])
        // Nor when all other regions have left it.
        var alone = Node(region: 1, linked: ["eu"]).json
        alone["replicas"] = []
        #expect(lacking([self.us.json, alone, ap], at: 5) == [])
    }

    @Test("an out-of-order response is ignored")
    func overtaken() {
        var summary = self.summary([
            (5, [self.us, self.eu, self.ap]), (9, [nil, self.eu, self.ap]),
        ])
        summary.take(
            json: [self.us.json, self.eu.json, self.ap.json],
            requestedAt: 8 * second,
            heardAt: 10 * second
        )
        #expect(!summary.isResponding("us"))
    }
}

@Suite("Nodes are asked every second") struct ListeningPaceTests {
    @Test(
        "the poll interval grows with the response time, up to a limit",
        arguments: [(0, 1_000), (50, 1_000), (120, 2_400), (900, 5_000)] as [(UInt64, UInt64)]
    )
    func pause(answering: UInt64, pause: UInt64) {
        #expect(ReplicationPollInterval.nextInterval(responseTime: answering) == pause)
    }
}

@Suite("Which regions of a table are compared") struct LinkedTableTests {
    private func tables(
        _ nodes: [Node?],
        among: Set<String> = Set(regions)
    ) -> [TableReplicaSet] {
        var summary = ClusterReplicationSummary(regions: regions)
        summary.take(json: nodes.map { $0?.json }, requestedAt: 1, heardAt: 1)
        return summary.replicaSets(among: among)
    }

    @Test("an unlinked table with the same name is listed separately")
    func separate() {
        let found = self.tables([
            Node(region: 0, linked: ["us", "ap"]), Node(region: 1, linked: []),
            Node(region: 2, linked: ["us", "ap"]),
        ])
        #expect(found.map(\.present) == [["us", "ap"], ["eu"]])
        #expect(found.map(\.separate) == [["eu"], ["us", "ap"]])
    }

    @Test("a silent region that the others have removed since has no table of its own")
    func removed() {
        var summary = ClusterReplicationSummary(regions: regions)
        summary.take(
            json: regions.indices.map { Node(region: $0).json },
            requestedAt: 1,
            heardAt: 1
        )
        let others = [1, 2].map { Node(region: $0, linked: ["eu", "ap"]).json }
        summary.take(json: [nil] + others, requestedAt: 2, heardAt: 2)
        #expect(summary.replicaSets(among: Set(regions)).map(\.present) == [["eu", "ap"]])
    }

    @Test("silent and joining regions are listed but not compared")
    func left() {
        let found = self.tables([
            nil, Node(region: 1, joining: "ap"), Node(region: 2, joining: "ap"),
        ])
        #expect(found.map(\.present) == [["eu"]])
        #expect(
            found.first?.members.map(\.state) == [
                .silent(heardAt: nil), .present, .joining,
            ]
        )
    }

    @Test("a region that lost everything answers, and is neither compared nor waited for")
    func lost() {
        var summary = ClusterReplicationSummary(regions: regions)
        let nodes = regions.indices.map { Node(region: $0).json }
        summary.take(json: nodes, requestedAt: 1, heardAt: 1)
        let empty: JSONValue = ["catalogVersion": 0, "tables": [], "replicas": []]
        summary.take(json: [empty, nodes[1], nodes[2]], requestedAt: 2, heardAt: 2)
        let found = summary.replicaSets(among: Set(regions), lost: ["us"])
        #expect(found.map(\.present) == [["eu", "ap"]])
        #expect(found.first?.members.map(\.state) == [.lost, .present, .present])
    }

    @Test("only the regions asked for take part")
    func among() {
        let nodes = [nil, Node(region: 1), Node(region: 2)]
        let found = self.tables(nodes, among: ["eu", "ap"])
        #expect(found.map { $0.members.map(\.region) } == [["eu", "ap"]])
        #expect(found.map(\.present) == [["eu", "ap"]])
        #expect(found.map(\.others) == [["us"]])
        #expect(self.tables(nodes, among: ["us"]).map(\.present) == [[]])
    }

    @Test("a watermark is reached when earlier commits arrive, regardless of later ones")
    func cut() {
        var summary = ClusterReplicationSummary(regions: regions)
        let eu = Node(region: 1, held: ["us": 0])
        let ap = Node(region: 2, held: ["us": 0])
        func hear(_ us: Node, at: UInt64) {
            summary.take(json: [us.json, eu.json, ap.json], requestedAt: at, heardAt: at)
        }
        hear(Node(region: 0, changes: 10, backlog: ["eu": 4, "ap": 1]), at: 1)
        let cut = ReplicationWatermarks(summary.replicaSets(among: Set(regions)), summary)
        #expect(cut.laggingReplicationLinks(in: summary).map(\.missing) == [4, 1])
        hear(Node(region: 0, changes: 90, backlog: ["eu": 82, "ap": 70]), at: 2)
        #expect(cut.laggingReplicationLinks(in: summary).map(\.missing) == [2])
        hear(Node(region: 0, changes: 190, backlog: ["eu": 180, "ap": 100]), at: 3)
        #expect(cut.laggingReplicationLinks(in: summary).isEmpty)
    }

    /// What is known later: in which regions the table is, what they link it with, and where a
    /// change of the cut is still to arrive.
    @Test(
        "no changes are pending for a region that has left the table",
        arguments: [
            (tables: [0, 1, 2], linked: ["us", "eu", "ap"], awaiting: ["eu", "ap"]),
            (tables: [0, 1, 2], linked: ["us", "ap"], awaiting: ["ap"]),
            (tables: [0, 2], linked: ["us", "eu", "ap"], awaiting: ["ap"]),
            (tables: [0], linked: [], awaiting: []), (tables: [], linked: [], awaiting: []),
        ] as [(tables: [Int], linked: [String], awaiting: [String])]
    )
    func leaving(tables: [Int], linked: [String], awaiting: [String]) {
        var nodes = regions.indices.map { Node(region: $0) }
        nodes[0].changes = 1
        nodes[0].backlog = ["eu": 1, "ap": 1]
        var summary = ClusterReplicationSummary(regions: regions)
        summary.take(json: nodes.map(\.json), requestedAt: 1, heardAt: 1)
        let cut = ReplicationWatermarks(summary.replicaSets(among: Set(regions)), summary)
        let responses = nodes.map { node -> JSONValue in
            guard tables.contains(node.region) else {
                return ["catalogVersion": 2, "tables": [], "replicas": []]
            }
            var node = node
            node.linked = linked
            return node.json
        }
        summary.take(json: responses, requestedAt: 2, heardAt: 2)
        let ways = cut.laggingReplicationLinks(in: summary).map {
            "\($0.table) \($0.position ?? -1) \($0.source) \($0.destination) \($0.missing)"
        }
        #expect(ways == awaiting.map { "t 0 us \($0) 1" })
    }
}
