import ClusterCommands
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Glibc
import JSON
import Testing
import Topology

@Suite("What cannot be done is answered with what can") struct FaultMessageTests {
    private func error(_ json: JSONValue) throws -> FaultError {
        let text = "regions: [us-east-1, eu-west-1]\nnetwork: {latency: none}\n"
        let topology = try Topology(yaml: Array(text.utf8), path: "t.yaml")
        return try #require(throws: FaultError.self) {
            try Fault(json.decoded(as: FaultRequest.self).spec, FaultTargetResolver(topology))
        }
    }

    @Test("a node or zone given as a region is rejected with a suggestion")
    func parts() throws {
        for word in ["us-east-1-a", "us-east-1/a"] {
            let error = try self.error(["kind": "region-down", "region": .string(word)])
            #expect(error.message.contains("only a part of us-east-1"), "\(error)")
            #expect(error.hint.contains("Did you mean us-east-1?"))
        }
        let unknown = try self.error(["kind": "region-down", "region": "all"])
        #expect(unknown.message == "unknown target all")
    }

    @Test("a region outage rejects a selector instead of failing every request")
    func selectors() throws {
        let error = try self.error([
            "kind": "region-down", "region": "us-east-1", "shape": "errors", "table": "orders",
        ])
        #expect(error.hint == "Use the endpoint fault with the shape errors.")
    }

    @Test("an option of another outage shape is rejected with the corrected command")
    func shapes() throws {
        let late = try self.error([
            "kind": "region-down", "region": "us-east-1", "latencyUs": 3_000_000,
        ])
        #expect(
            late.hint == "Use: atoll fault region-down us-east-1 --shape slow --latency 3s"
        )
        let wrong = try self.error([
            "kind": "endpoint", "region": "us-east-1", "shape": "slow", "error": "503",
        ])
        #expect(wrong.hint == "Use: atoll fault endpoint us-east-1 --shape errors --error 503")
    }
}

@Suite("Faults for people") struct FaultViewTests {
    @Test("the fault list shows when a fault is still being measured")
    func measuring() {
        var fault = FaultStatus {
            ($0.id, $0.title, $0.measuring) = ("f1", "slow a ⇄ b +12s", true)
            ($0.ageMs, $0.remainingMs) = (3_000, 30_000)
        }
        func row() -> String? {
            let lines = FaultView(.plain, clusterOption: "").renderFaultList([fault]).split(
                separator: "\n"
            )
            return lines.dropFirst().first.map { String($0) }
        }
        #expect(row() == "f1  slow a ⇄ b +12s  3.0 s    30.0 s  being measured")
        fault.measuring = false
        fault.measurements = [
            .init("a → b", before: "70 ms", after: "12 s", expected: "", ok: true)
        ]
        #expect(row()?.hasSuffix("3.0 s    30.0 s  a → b: 70 ms → 12 s") == true)
        let none = "not measured"
        fault.measurements = [
            .init("links of a", before: none, after: none, expected: "", ok: true)
        ]
        #expect(row()?.hasSuffix("30.0 s  links of a: not measured") == true)
    }

    @Test(
        "healing a fault that has already ended reports how it ended",
        arguments: [
            (nil, "healed f1 kill a\n"), (.byItself, "already expired: f1 kill a\n"),
            (.healed, "already healed by another command: f1 kill a\n"),
        ] as [(FaultStatus.EndReason?, String)]
    )
    func late(end: FaultStatus.EndReason?, text: String) {
        let fault = FaultStatus { ($0.id, $0.title, $0.endedBefore) = ("f1", "kill a", end) }
        let report = HealFaultsResult { $0.healed = [fault] }
        #expect(FaultView(.plain, clusterOption: "").renderHealReport(report, isAll: false) == text)
    }
}

@Suite("Diff says what it compared, and who may have the rest") struct ComparisonViewTests {
    private func text(
        _ result: String,
        regions: [(String, Int)],
        left: [JSONValue] = [],
        missing: [JSONValue] = []
    ) -> String {
        var table = SupervisorAPI.RegionDiffReport.Table {
            ($0.table, $0.partitions) = ("notes", 4)
        }
        table.result = .init(rawValue: result)!
        table.regions = regions.map { name, items in
            .init { ($0.region, $0.items) = (name, UInt64(items)) }
        }
        table.notCompared = left.compactMap { try? $0.decoded() }
        var report = SupervisorAPI.RegionDiffReport {
            ($0.result, $0.tables) = (table.result, [table])
        }
        let defaults = JSONValue(encoding: SupervisorAPI.RegionDiffReport.MissingChanges())
        report.missing = missing.compactMap { try? $0.addingMembers(defaults).decoded() }
        report.backlogChanges = UInt64(missing.count)
        return ReplicaDiffView(
            report,
            style: .plain,
            arguments: " notes",
            clusterOption: " --cluster c"
        ).text
    }

    @Test("counts that differ between equal regions are explained")
    func counts() {
        let note = "item counts differ because of later writes"
        #expect(self.text("equal", regions: [("a", 5), ("b", 7)]).contains(note))
        #expect(!self.text("equal", regions: [("a", 7), ("b", 7)]).contains(note))
    }

    @Test("a diff with one region reports that nothing was compared")
    func alone() {
        for (result, left) in [("undecided", [["region": "a", "reason": "alone"]]), ("equal", [])]
            as [(String, [JSONValue])]
        {
            let text = self.text(result, regions: [("a", 5)], left: left)
            #expect(text.contains("nothing was compared"), "\(text)")
            #expect(!text.contains("reached every region"), "\(text)")
        }
    }

    @Test("a region that lost its tables is not described as backfilling")
    func lost() {
        let lost: JSONValue = ["region": "b", "reason": "lost"]
        let text = self.text("undecided", regions: [("a", 5)], left: [lost])
        #expect(text.contains("recover, see atoll status") && !text.contains("backfilling"))
        #expect(!text.contains("reached every region"), "\(text)")
    }

    @Test("a diff suggests healing when an unresponsive region may hold the missing writes")
    func absent() {
        let regions = [("a", 5), ("b", 7)]
        let silent: JSONValue = ["region": "c", "reason": "silent"]
        let text = self.text("different", regions: regions, left: [silent])
        #expect(text.contains("c may have the") && text.contains("atoll heal --all"), "\(text)")
        #expect(!self.text("different", regions: regions).contains("heal"))
    }

    @Test("a diff suggests waiting only if replication can resolve the difference")
    func waiting() {
        let regions = [("a", 5), ("b", 7)]
        let way: JSONValue = ["table": "notes", "source": "a", "destination": "b", "changes": 1]
        let wait = "wait for them: atoll diff notes --wait 30s --cluster c"
        let silent = ["b", "c"].map { region -> JSONValue in
            ["region": .string(region), "reason": "leaderless", "partitions": [1]]
        }
        let concerned = self.text("undecided", regions: regions, left: [silent[0]], missing: [way])
        #expect(
            concerned.contains("needs leaders in b: atoll heal --all --cluster c"),
            "\(concerned)"
        )
        #expect(!concerned.contains("wait for"))
        #expect(self.text("different", regions: regions, missing: [way]).contains(wait))
        #expect(
            self.text("different", regions: regions, left: [silent[1]], missing: [way])
                .contains(wait)
        )
    }
}

@Suite("Clusters of other places") struct NeighbourTests {
    @Test("a suggested command for another cluster includes its directory")
    func commands() throws {
        let json: JSONValue = [
            "name": "c", "phase": "ready", "pid": 1, "controlPort": 1, "gatewayPort": 2,
            "regions": [], "nodes": [], "directory": "/tmp/tour/.atoll/c",
        ]
        var state = try #require(ClusterState(json: json))
        #expect(state.shellCommand("down") == "cd /tmp/tour && atoll down")
        state.directory = "/data/clusters/c"
        #expect(state.shellCommand("down") == "ATOLL_DIR=/data/clusters atoll down")
        #expect(LocalClusterDiscovery.findCluster(of: getpid()) == nil)
    }
}
