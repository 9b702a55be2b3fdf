import ClusterReports
import ControlAPI
import Telemetry
import Testing

/// What nodes answer to `GET /_atoll/copies`; each a region of three, `r-a`, `r-b` and `r-c`.
private enum Responses {
    /// A node that leads nothing but what is given.
    static func node(
        _ incarnation: UInt32,
        groups: [UInt64] = [0, 5, 7],
        led: [UInt64] = [],
        rebuilds: [NodeAPI.ReplicaHealth.NodeRebuild] = [],
        accounts: [NodeAPI.ReplicaHealth.GroupLeaderStatus] = [],
        endangered: [NodeAPI.ReplicaHealth.AtRiskGroup] = []
    ) -> NodeAPI.ReplicaHealth {
        .init {
            ($0.incarnation, $0.catalogVersion) = (incarnation, incarnation == 0 ? 0 : 9)
            ($0.groups, $0.led, $0.refills, $0.accounts) = (groups, led, rebuilds, accounts)
            $0.endangered = .init { ($0.count, $0.groups) = (endangered.count, endangered) }
        }
    }

    static func rebuild(_ node: String, _ incarnation: UInt32, whole: Int, of led: Int)
        -> NodeAPI.ReplicaHealth.NodeRebuild
    {
        .init {
            ($0.node, $0.incarnation) = (node, incarnation)
            ($0.placed, $0.whole, $0.refilling) = (3, whole, led - whole)
            ($0.bytes, $0.bytesWhole) = (UInt64(led * 10), UInt64(whole * 10))
        }
    }

    /// What a node knows of a group; voters as `[(node, incarnation)]`.
    static func account(
        _ id: UInt64,
        _ voters: [(String, Int)],
        silent milliseconds: UInt64 = 5_000,
        leader: String? = nil
    ) -> NodeAPI.ReplicaHealth.GroupLeaderStatus {
        .init {
            ($0.id, $0.name) = (id, id == 0 ? "the catalog" : "music \(id)")
            ($0.leader, $0.silentMs, $0.held) = (leader, leader == nil ? milliseconds : nil, true)
            $0.voters = voters.map { node, life in
                .init { ($0.node, $0.incarnation) = (node, UInt32(life)) }
            }
        }
    }

    /// Of as many nodes as there are answers; nil for one that gives none.
    static func report(_ responses: [NodeAPI.ReplicaHealth?]) -> ReplicaHealthReport {
        let nodes = ["r-a", "r-b", "r-c"]
        var report = ReplicaHealthReport(members: nodes.map { ($0, "r") })
        for (node, response) in zip(nodes, responses) {
            if let response { report.mergeResponse(response, of: node) }
        }
        return report
    }
}

@Suite("How copies stand, from what nodes say") struct CopyReportTests {
    private let first = [("r-a", 1), ("r-b", 1), ("r-c", 1)]

    @Test("rebuild progress ignores replicas of an earlier incarnation")
    func fillings() {
        let report = Responses.report([
            Responses.node(2),
            Responses.node(
                1,
                led: [0, 5],
                rebuilds: [Responses.rebuild("r-a", 1, whole: 2, of: 2)]
            ),
            Responses.node(1, led: [7], rebuilds: [Responses.rebuild("r-a", 2, whole: 1, of: 1)]),
        ])
        let filling = report.rebuildProgress(of: "r-a")
        #expect(filling?.placed == 3 && filling?.whole == 1 && filling?.refilling == 2)
        #expect(filling?.bytes == 30 && filling?.bytesWhole == 10 && filling?.isInSync == false)
        #expect(report.rebuildProgress(of: "r-x") == nil)
    }

    @Test("a group is leaderless if no responding node leads it")
    func leaderless() throws {
        let report = Responses.report([
            Responses.node(
                1,
                led: [0, 7],
                accounts: [Responses.account(5, self.first, silent: 1_200)]
            ),
            Responses.node(1, accounts: [Responses.account(5, self.first)]),
        ])
        let group = try #require(report.leaderless.first)
        #expect(report.leaderless.count == 1 && group.name == "music 5")
        // The report of the node that last saw a leader wins.
        #expect(group.silentMilliseconds == 1_200 && !group.isLost && !group.isFollowed)
        #expect(!report.isRegionLost("r"))
        let told = LeaderlessGroupSummary.summarize(report.leaderless)
        #expect(told.map(\.text) == ["r: music 5 has had no leader for at least 1.2 s"])
    }

    @Test("brief elections and groups that still follow a leader are not reported")
    func transients() {
        let accounts = [
            Responses.account(0, self.first, silent: 300),
            Responses.account(5, self.first, leader: "r-c"),
            Responses.account(7, self.first, silent: 2_000),
        ]
        let report = Responses.report([Responses.node(1, accounts: accounts)])
        #expect(report.leaderless.map(\.isFollowed) == [false, true, false])
        #expect(LeaderlessGroupSummary.summarize(report.leaderless).map(\.names) == [["music 7"]])
    }

    @Test("a region whose catalog lost a majority is dead, one with two of three copies is not")
    func dead() {
        // The disks of a and then b were lost while a was rebuilt.
        let rest = Responses.node(1, accounts: [Responses.account(0, [("r-b", 1), ("r-c", 1)])])
        let dead = Responses.report([Responses.node(2), Responses.node(0), rest])
        #expect(dead.isRegionLost("r") && dead.leaderless[0].lostDisks == ["r-b"])
        let one = Responses.node(1, accounts: [Responses.account(0, self.first)])
        #expect(!Responses.report([Responses.node(0), one, one]).isRegionLost("r"))
        #expect(
            Responses.report([Responses.node(0), Responses.node(0), Responses.node(0)])
                .isRegionLost("r")
        )
        // One that does not answer may have its disk.
        #expect(!Responses.report([Responses.node(0), Responses.node(0)]).isRegionLost("r"))
        #expect(!Responses.report([nil, Responses.node(0), rest]).isRegionLost("r"))
    }

    @Test("data on erased disks counts as lost even while their nodes are down")
    func erased() {
        let accounts = [Responses.account(0, self.first, silent: 1)]
        let one = Responses.node(1, groups: [0], accounts: accounts)
        var report = Responses.report([nil, nil, one])
        #expect(
            LeaderlessGroupSummary.summarize(report.leaderless).isEmpty && !report.isRegionLost("r")
        )
        report.erased = ["r-a"]
        #expect(!report.isRegionLost("r"), "a majority may have its disks")
        report.erased = ["r-a", "r-b"]
        #expect(report.isRegionLost("r") && report.leaderless[0].lostDisks == ["r-a", "r-b"])
        var none = Responses.report([nil, nil, nil])
        #expect(none.leaderless.isEmpty)
        none.erased = ["r-a", "r-b", "r-c"]
        #expect(none.isRegionLost("r") && none.leaderless.map(\.name) == ["the catalog"])
        #expect(none.impactOfErasing(disksOf: ["r-a"]).count == 1)
    }

    @Test("erasing a majority of disks marks a group as lost, even under a valid lease")
    func leased() {
        let accounts = [0, 5, 7].map { Responses.account($0, self.first, silent: 1) }
        var report = Responses.report([
            nil, nil, Responses.node(1, led: [0, 5], accounts: accounts),
        ])
        #expect(report.groupsWithUncertainLeader(in: "r") == [7])
        report.erased = ["r-a"]
        #expect(
            Set(report.groupsWithUncertainLeader(in: "r")) == [0, 5, 7]
                && report.leaderlessGroupIDs(in: "r") == [7]
        )
        report.erased = ["r-a", "r-b"]
        #expect(
            report.isRegionLost("r") && report.leaderless.filter(\.isLost).map(\.id) == [0, 5, 7]
        )
    }

    @Test("groups lost for the same reason are summarized in one line") func toldTogether() {
        let ids = Array(UInt64(1)...12)
        let rest = Responses.node(
            1,
            groups: ids,
            accounts: ids.map { Responses.account($0, self.first) }
        )
        let empty = Responses.node(2, groups: ids)
        let report = Responses.report([empty, empty, rest])
        let told = LeaderlessGroupSummary.summarize(report.leaderless)
        #expect(
            told.count == 1 && told[0].isLost
                && told[0].status(resetCommands: "atoll up").count == 12
        )
        #expect(
            told.first?.text.hasPrefix("r: music 1, music 2, music 3") == true
                && told.first?.text.contains("and 4 more are permanently lost") == true
                && told.first?.text.hasSuffix("since the disks of r-a and r-b were lost") == true
        )
    }
}

@Suite("The way out of a loss") struct WayOutTests {
    private func told(_ names: String...) -> [LeaderlessGroupSummary] {
        LeaderlessGroupSummary.summarize(
            names.enumerated().map { place, name in
                var group = LeaderlessGroup(
                    region: "r",
                    id: UInt64(place + 1),
                    name: name,
                    members: []
                )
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
        let way = told[0].recoveryHint("atoll down; atoll up")
        #expect(!way.contains("atoll up"))
        #expect(
            way.contains(
                "aws dynamodb update-table --region r --table-name art "
                    + "--global-secondary-index-updates 'Delete={IndexName=old}'"
            )
        )
        #expect(way.hasSuffix("; repeat for music/by-year"))
    }

    @Test("a lost table partition gives one message, with a hint to recover the region")
    func tables() throws {
        let told = self.told("music/by-year 2", "music 1")
        try #require(told.count == 1)
        #expect(
            told[0].recoveryHint("atoll down; atoll up").hasSuffix("region: atoll down; atoll up")
        )
    }
}

@Suite("What would be lost with a disk") struct DiskLossesTests {
    private let voters = [("r-a", 1), ("r-b", 1), ("r-c", 1)]

    @Test("the impact of erasing a disk lists the groups at risk and the reasons") func endangered()
    {
        let group = NodeAPI.ReplicaHealth.AtRiskGroup {
            ($0.id, $0.name, $0.items, $0.left, $0.needed) = (5, "music 5", 40, 1, 2)
            $0.lacking = [.init { ($0.node, $0.condition) = ("r-a", "refilling") }]
        }
        let other = NodeAPI.ReplicaHealth.AtRiskGroup { ($0.id, $0.name) = (7, "music 7") }
        let report = Responses.report([
            Responses.node(2),
            Responses.node(1, led: [0, 5, 7], endangered: [group, other]),
            Responses.node(1),
        ])
        let losses = report.impactOfErasing(disksOf: ["r-b"])
        #expect(losses.count == 2 && losses.formatGroupNames(max: 1) == "r music 5 and 1 more")
        #expect(losses.formatGroupNames(max: 8) == "r music 5, r music 7")
        #expect(losses.groups[0].reason == "r-a is still rebuilding")
        #expect(losses.table.contains("music 5") && losses.table.contains("40"))
    }

    @Test("erasing a disk is unsafe if a leader or the region does not respond") func unknown() {
        let accounts = [Responses.account(7, self.voters, leader: "r-c")]
        let report = Responses.report([
            Responses.node(1, led: [0, 5], accounts: accounts),
            Responses.node(1, accounts: accounts),
        ])
        let losses = report.impactOfErasing(disksOf: ["r-b"])
        #expect(losses.groups.map(\.reason) == ["its leader does not respond"])
        let silent = Responses.report([nil, nil, nil]).impactOfErasing(disksOf: ["r-b"])
        #expect(silent.groups.map(\.reason) == ["no node in the region responds"])
    }

    @Test("erasing a disk does not affect groups without a replica on it") func elsewhere() {
        let accounts = [Responses.account(7, [("r-c", 1)])]
        let report = Responses.report([
            Responses.node(1, led: [0, 5], accounts: accounts), Responses.node(1), nil,
        ])
        #expect(report.impactOfErasing(disksOf: ["r-b"]).isEmpty)
        #expect(!report.impactOfErasing(disksOf: ["r-c"]).isEmpty)
    }
}
