import ClusterReports
import JSON
import Telemetry
import Testing

/// What nodes answer to `GET /_atoll/copies`; each a region of three, `r-a`, `r-b` and `r-c`.
private enum Answers {
    /// A node that leads nothing but what is given.
    static func node(
        _ incarnation: Int,
        groups: [Int] = [0, 5, 7],
        led: [Int] = [],
        refills: [JSONValue] = [],
        accounts: [JSONValue] = [],
        endangered: [JSONValue] = []
    ) -> JSONValue {
        [
            "incarnation": .integer(incarnation),
            "catalogVersion": .integer(incarnation == 0 ? 0 : 9),
            "groups": .array(groups.map { .integer($0) }), "led": .array(led.map { .integer($0) }),
            "refills": .array(refills), "accounts": .array(accounts),
            "endangered": [
                "count": .integer(endangered.count), "groups": .array(endangered),
            ],
        ]
    }

    static func refill(_ node: String, _ incarnation: Int, whole: Int, of led: Int) -> JSONValue {
        [
            "node": .string(node), "incarnation": .integer(incarnation), "placed": 3,
            "whole": .integer(whole), "refilling": .integer(led - whole),
            "bytes": .integer(led * 10), "bytesWhole": .integer(whole * 10),
        ]
    }

    /// What a node knows of a group; voters as `[(node, incarnation)]`.
    static func account(
        _ id: Int,
        _ voters: [(String, Int)],
        silent milliseconds: Int = 5_000,
        isHeld: Bool = true,
        leader: String? = nil
    ) -> JSONValue {
        [
            "id": .integer(id), "name": .string(id == 0 ? "the catalog" : "music \(id)"),
            "leader": leader.map { .string($0) } ?? .null,
            "silentMs": leader == nil && isHeld ? .integer(milliseconds) : .null,
            "held": .bool(isHeld),
            "voters": .array(
                voters.map { ["node": .string($0.0), "incarnation": .integer($0.1)] }
            ),
        ]
    }

    /// Of as many nodes as there are answers; `.null` for one that gives none.
    static func report(_ answers: [JSONValue]) -> CopyReport {
        let nodes = ["r-a", "r-b", "r-c"]
        var report = CopyReport(members: nodes.map { ($0, "r") })
        for (node, answer) in zip(nodes, answers) where answer != .null {
            report.take(answer, of: node)
        }
        return report
    }
}

@Suite("How copies stand, from what nodes say") struct CopyReportTests {
    private let first = [("r-a", 1), ("r-b", 1), ("r-c", 1)]

    @Test("copies of a former life do not count, whatever a leader still believes")
    func fillings() {
        let report = Answers.report([
            Answers.node(2),
            Answers.node(1, led: [0, 5], refills: [Answers.refill("r-a", 1, whole: 2, of: 2)]),
            Answers.node(1, led: [7], refills: [Answers.refill("r-a", 2, whole: 1, of: 1)]),
        ])
        let filling = report.filling(of: "r-a")
        #expect(filling?.placed == 3 && filling?.whole == 1 && filling?.refilling == 2)
        #expect(filling?.bytes == 30 && filling?.bytesWhole == 10 && filling?.isWhole == false)
        #expect(report.filling(of: "r-x") == nil)
    }

    @Test("a group is without a leader when nobody who answers leads it")
    func leaderless() throws {
        let report = Answers.report([
            Answers.node(
                1,
                led: [0, 7],
                accounts: [Answers.account(5, self.first, silent: 1_200)]
            ),
            Answers.node(1, accounts: [Answers.account(5, self.first)]),
        ])
        let group = try #require(report.leaderless.first)
        #expect(report.leaderless.count == 1 && group.name == "music 5")
        // Whoever knew a leader last knows best.
        #expect(group.silentMilliseconds == 1_200 && !group.isLost && !group.isFollowed)
        #expect(!report.isDead("r"))
        let told = LeaderlessGroups.told(of: report.leaderless)
        #expect(told.map(\.text) == ["r: music 5 has had no leader for at least 1.2 s"])
    }

    @Test("nobody is told of an election, nor of a leader that is only not heard here")
    func transients() {
        let accounts = [
            Answers.account(0, self.first, silent: 300),
            Answers.account(5, self.first, leader: "r-c"),
            Answers.account(7, self.first, silent: 2_000),
        ]
        let report = Answers.report([Answers.node(1, accounts: accounts)])
        #expect(report.leaderless.map(\.isFollowed) == [false, true, false])
        #expect(LeaderlessGroups.told(of: report.leaderless).map(\.names) == [["music 7"]])
    }

    @Test("a region whose catalog lost a majority is dead, one with two of three copies is not")
    func dead() {
        // The disks of a and then b were lost while a was refilled.
        let rest = Answers.node(1, accounts: [Answers.account(0, [("r-b", 1), ("r-c", 1)])])
        let dead = Answers.report([Answers.node(2), Answers.node(0), rest])
        #expect(dead.isDead("r") && dead.leaderless[0].lostDisks == ["r-b"])
        let one = Answers.node(1, accounts: [Answers.account(0, self.first)])
        #expect(!Answers.report([Answers.node(0), one, one]).isDead("r"))
        #expect(Answers.report([Answers.node(0), Answers.node(0), Answers.node(0)]).isDead("r"))
        // One that does not answer may have its disk.
        #expect(!Answers.report([Answers.node(0), Answers.node(0)]).isDead("r"))
        #expect(!Answers.report([.null, Answers.node(0), rest]).isDead("r"))
    }

    @Test("what was on disks that were erased is lost, although their nodes are dead")
    func erased() {
        let accounts = [Answers.account(0, self.first, silent: 1)]
        let one = Answers.node(1, groups: [0], accounts: accounts)
        var report = Answers.report([.null, .null, one])
        #expect(LeaderlessGroups.told(of: report.leaderless).isEmpty && !report.isDead("r"))
        report.erased = ["r-a"]
        #expect(!report.isDead("r"), "a majority may have its disks")
        report.erased = ["r-a", "r-b"]
        #expect(report.isDead("r") && report.leaderless[0].lostDisks == ["r-a", "r-b"])
        var none = Answers.report([.null, .null, .null])
        #expect(none.leaderless.isEmpty)
        none.erased = ["r-a", "r-b", "r-c"]
        #expect(none.isDead("r") && none.leaderless.map(\.name) == ["the catalog"])
        #expect(none.losses(without: ["r-a"]).count == 1)
    }

    @Test("it is lost at once, although the survivor still has a lease")
    func leased() {
        let accounts = [0, 5, 7].map { Answers.account($0, self.first, silent: 1) }
        var report = Answers.report([
            .null, .null, Answers.node(1, led: [0, 5], accounts: accounts),
        ])
        #expect(report.doubted(in: "r") == [7])
        report.erased = ["r-a"]
        #expect(Set(report.doubted(in: "r")) == [0, 5, 7] && report.unled(in: "r") == [7])
        report.erased = ["r-a", "r-b"]
        #expect(report.isDead("r") && report.leaderless.filter(\.isLost).map(\.id) == [0, 5, 7])
    }

    @Test("many that are lost for one reason are told in one line") func toldTogether() {
        let ids = Array(1...12)
        let rest = Answers.node(
            1,
            groups: ids,
            accounts: ids.map { Answers.account($0, self.first) }
        )
        let empty = Answers.node(2, groups: ids)
        let report = Answers.report([empty, empty, rest])
        let told = LeaderlessGroups.told(of: report.leaderless)
        #expect(told.count == 1 && told[0].isLost && told[0].json("atoll up")["count"] == 12)
        #expect(
            told.first?.text.hasPrefix("r: music 1, music 2, music 3") == true
                && told.first?.text.contains("and 4 more are permanently lost") == true
                && told.first?.text.hasSuffix("since the disks of r-a and r-b were lost") == true
        )
    }
}

@Suite("The way out of a loss") struct WayOutTests {
    private func told(_ names: String...) -> [LeaderlessGroups] {
        LeaderlessGroups.told(
            of: names.enumerated().map { place, name in
                var group = LeaderlessGroup(region: "r", id: place + 1, name: name, members: [])
                group.isLost = true
                group.lostDisks = place == 0 ? ["r-a", "r-b"] : ["r-b"]
                return group
            }
        )
    }

    @Test("an index is filled again by its table, whichever disks it went with")
    func indexes() throws {
        let told = self.told("music/by-year 2", "music/by-year 3", "art/old 1")
        try #require(told.count == 1)
        #expect(told[0].text.hasSuffix("since the disks of r-a and r-b were lost"))
        let way = told[0].wayOut("atoll down; atoll up")
        #expect(!way.contains("atoll up"))
        #expect(
            way.contains(
                "aws dynamodb update-table --region r --table-name art "
                    + "--global-secondary-index-updates 'Delete={IndexName=old}'"
            )
        )
        #expect(way.hasSuffix("; repeat for music/by-year"))
    }

    @Test("a table is not, and takes its region with it")
    func tables() throws {
        let told = self.told("music/by-year 2", "music 1")
        try #require(told.count == 1)
        #expect(told[0].wayOut("atoll down; atoll up").hasSuffix("region: atoll down; atoll up"))
    }
}

@Suite("What would be lost with a disk") struct DiskLossesTests {
    private let voters = [("r-a", 1), ("r-b", 1), ("r-c", 1)]

    @Test("a leader names what it would lose, and why") func endangered() {
        let group: JSONValue = [
            "id": 5, "name": "music 5", "items": 40, "changing": false, "left": 1, "needed": 2,
            "lacking": [["node": "r-a", "condition": "refilling"]],
        ]
        let report = Answers.report([
            Answers.node(2),
            Answers.node(1, led: [0, 5, 7], endangered: [group, ["id": 7, "name": "music 7"]]),
            Answers.node(1),
        ])
        let losses = report.losses(without: ["r-b"])
        #expect(losses.count == 2 && losses.names(max: 1) == "r music 5 and 1 more")
        #expect(losses.names(max: 8) == "r music 5, r music 7")
        #expect(losses.groups[0].reason == "r-a is still rebuilding")
        #expect(losses.table.contains("music 5") && losses.table.contains("40"))
    }

    @Test("what nobody can say is never taken for safe") func unknown() {
        let accounts = [Answers.account(7, self.voters, leader: "r-c")]
        let report = Answers.report([
            Answers.node(1, led: [0, 5], accounts: accounts), Answers.node(1, accounts: accounts),
        ])
        let losses = report.losses(without: ["r-b"])
        #expect(losses.groups.map(\.reason) == ["its leader does not respond"])
        let silent = Answers.report([.null, .null, .null]).losses(without: ["r-b"])
        #expect(silent.groups.map(\.reason) == ["no node in the region responds"])
    }

    @Test("a group that has no copy there is none of its business") func elsewhere() {
        let accounts = [Answers.account(7, [("r-c", 1)])]
        let report = Answers.report([
            Answers.node(1, led: [0, 5], accounts: accounts), Answers.node(1), .null,
        ])
        #expect(report.losses(without: ["r-b"]).isEmpty)
        #expect(!report.losses(without: ["r-c"]).isEmpty)
    }
}
