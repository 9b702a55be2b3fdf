import ClusterReports
import CommandKit
import ControlAPI
import JSON
import Telemetry
import Testing

@Suite("What is shown of partitions") struct PartitionSummaryTests {
    private func respond(_ replica: JSONValue, place: JSONValue = .null)
        -> NodeAPI.PartitionsResponse
    {
        let half: JSONValue = "8000000000000000"
        let partitions: JSONValue = [
            ["id": 1, "from": "0000000000000000", "to": half, "nodes": ["a", "b"]],
            ["id": 2, "from": half, "nodes": ["a", "b"]],
        ]
        let table: JSONValue = [
            "table": "t", "index": .null, "bornWith": 2, "partitions": partitions,
            "replicas": [replica], "place": place, "keyForm": "pk",
        ]
        let json: JSONValue = ["catalogVersion": 3, "periodNs": 5_000_000_000, "tables": [table]]
        return json.filled()
    }

    private let leader: JSONValue = [
        "id": 1, "lead": ["term": 2, "items": 9, "bytes": 900], "reads": 10_000, "writes": 70_000,
        "othersMax": 2_000, "keys": [["key": "k", "least": 60_000, "most": 61_000]],
    ]
    private let follower: JSONValue = [
        "id": 1, "lead": .null, "reads": 30_000, "writes": 0, "othersMax": 3_000,
        "keys": [["key": "j", "least": 1_000, "most": 4_000]],
    ]

    @Test("heat and sketches of all replicas add up, with their errors") func sums() {
        let responses: [(node: String, response: NodeAPI.PartitionsResponse)] = [
            ("a", self.respond(self.leader)), ("b", self.respond(self.follower)),
        ]
        let tables = RegionPartitionSummary(region: "r", responses).listing
        let partition = JSONValue(encoding: tables[0].partitions[0])
        #expect(partition["readUnits"] == 40 && partition["writeUnits"] == 70)
        #expect(
            partition["hottestKeys"] == [
                ["key": "k", "unitsMin": 60, "unitsMax": 64],
                ["key": "j", "unitsMin": 1, "unitsMax": 6],
            ]
        )
        let text = PartitionView(.init { $0.tables = tables }, .plain).text
        #expect(text.contains("hot key: k consumes 60 to 64 units/s, in partition 1"))
        #expect(!text.contains("hot key: j"))
    }

    @Test("a silent replica's load and a leaderless partition's size are unknown, not zero")
    func unknown() {
        let tables = RegionPartitionSummary(region: "r", [("b", self.respond(self.follower))])
            .listing
        let partition = JSONValue(encoding: tables[0].partitions[0])
        #expect(partition["readUnits"] == .null && partition["readUnitsMin"] == 30)
        #expect(partition["bytes"] == .null && partition["leader"] == .null)
        #expect(partition.arrayMember("hottestKeys").first?["unitsMax"] == .null)
    }

    @Test("a manual split uses the given key, the size midpoint or the token midpoint")
    func orders() {
        func order(_ desired: JSONValue, lead: JSONValue, place: JSONValue = .null)
            -> ManualRepartitionStep
        {
            let response = self.respond(["id": 1, "lead": lead], place: place)
            return ManualRepartitionStep(
                desired.filled(),
                isMerge: false,
                RegionPartitionSummary(region: "r", [("a", response)])
            )
        }
        let first: JSONValue = ["table": "t", "partition": 1]
        #expect(order(first, lead: ["term": 1]) == .findSplitPoint(partition: 1, node: "a"))
        #expect(order(first, lead: ["middle": "12"]) == .propose(parents: [1], at: "12"))
        // Its place was another when the survey began.
        let moved: JSONValue = ["table": "t", "partition": 2, "id": 1]
        #expect(order(moved, lead: ["middle": "12"]) == .propose(parents: [1], at: "12"))
        #expect(
            order(first, lead: ["obstacle": "empty"])
                == .propose(parents: [1], at: "4000000000000000")
        )
        #expect(
            order(["table": "t", "at": "k"], lead: .null, place: "9000000000000000")
                == .propose(parents: [2], at: "9000000000000000")
        )
    }
}
