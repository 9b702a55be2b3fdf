import CommandKit
import JSON
import Telemetry
import Testing

private let second: UInt64 = 1_000_000_000
private let half: JSONValue = "8000000000000000"
private let quarter: JSONValue = "4000000000000000"

/// "us" has split its one partition 1 into 2 and 3; "eu" has cut the table at a quarter, into 11
/// and 12.
@Suite("Backlogs between regions that cut a table differently") struct UnevenSummaryTests {
    private let linked: JSONValue = [["region": "us"], ["region": "eu"]]
    private let route = LagReport.TableRegionPair(table: "t", source: "us", destination: "eu")

    /// By partition: its changes, and how many are acknowledged; nil without a leader.
    private func us(_ counts: [Int: (Int, Int?)]) -> JSONValue {
        let replicas = counts.map { id, count -> JSONValue in
            let lead = count.1.map { acknowledged -> JSONValue in
                let way: JSONValue = [
                    "destination": "eu", "acknowledged": .integer(acknowledged),
                    "backlogChanges": .integer(count.0 - acknowledged),
                ]
                return ["term": 1, "ways": [way]]
            }
            return [
                "partition": .integer(id), "changes": .integer(count.0), "closed": .bool(id == 1),
                "lead": lead ?? .null,
            ]
        }
        let table: JSONValue = [
            "name": "t", "partitions": [2, 3], "cuts": [half], "regions": self.linked,
            "retired": counts[1] == nil
                ? [] : [["id": 1, "from": "0000000000000000", "owes": true]],
        ]
        return ["catalogVersion": 5, "tables": [table], "replicas": .array(replicas)]
    }

    /// By own partition, what it holds of each of the other region's.
    private func eu(_ held: [Int: [Int: Int]]) -> JSONValue {
        let replicas = held.map { id, held -> JSONValue in
            let inbound = held.map { source, count -> JSONValue in
                ["source": "us", "partition": .integer(source), "upTo": .integer(count)]
            }
            return ["partition": .integer(id), "changes": 0, "inbound": .array(inbound)]
        }
        let table: JSONValue = [
            "name": "t", "partitions": [11, 12], "cuts": [quarter], "regions": self.linked,
        ]
        return ["catalogVersion": 5, "tables": [table], "replicas": .array(replicas)]
    }

    private func summary(_ rounds: [JSONValue?]...) -> ClusterReplicationSummary {
        var summary = ClusterReplicationSummary(regions: ["us", "eu"])
        for (at, responses) in zip(UInt64(1)..., rounds) {
            summary.take(json: responses, requestedAt: at * second, heardAt: at * second)
        }
        return summary
    }

    private func changes(_ summary: ClusterReplicationSummary) -> ExactOrBoundedValue? {
        summary.backlogs(now: 9 * second)[self.route]?.changes
    }

    @Test("a retired partition's backlog counts, also after its region dies")
    func retired() {
        let us = self.us([1: (100, 60), 2: (7, 0), 3: (5, 5)])
        // The upper half of "us" shares no key with 11.
        let eu = self.eu([11: [1: 60], 12: [1: 60, 3: 5]])
        let living = self.summary([us, eu])
        #expect(self.changes(living) == .exact(47))
        let cut = ReplicationWatermarks(living.replicaSets(among: ["us", "eu"]), living)
        #expect(cut.laggingReplicationLinks(in: living).map(\.missing) == [7, 40])
        #expect(cut.laggingReplicationLinks(in: living).map(\.position) == [0, nil])
        let dead = self.summary([us, eu], [nil, eu])
        #expect(self.changes(dead) == .atLeast(47))
        let stranded = dead.unreplicatedData(now: 9 * second).first { $0.region == "us" }
        #expect(stranded?.backlog.changes == .atLeast(47))
    }

    @Test("changes received by only some partitions give bounds on the backlog")
    func partly() {
        let us = self.us([2: (50, 10), 3: (0, 0)])
        let eu = self.eu([11: [2: 20], 12: [2: 45]])
        let living = self.summary([us, eu])
        #expect(self.changes(living) == .atMost(30))
        let cut = ReplicationWatermarks(living.replicaSets(among: ["us", "eu"]), living)
        #expect(cut.laggingReplicationLinks(in: living).map(\.missing) == [30])
        #expect(self.changes(self.summary([us, eu], [nil, eu])) == .atLeast(5))
        // One of the two does not answer: nothing is concluded from the other.
        #expect(self.changes(self.summary([us, self.eu([12: [2: 50]])])) == .atMost(40))
    }

    @Test("a retired partition without a leader strands only what it has not passed on")
    func leaderless() {
        let us = self.us([1: (100, nil), 2: (0, 0), 3: (0, 0)])
        let all = self.summary([us, self.eu([11: [1: 100], 12: [1: 100]])])
        #expect(self.changes(all) == .exact(0))
        #expect(!all.unreplicatedData(now: 9 * second).contains { $0.region == "us" })
        let some = self.summary([us, self.eu([11: [1: 90], 12: [1: 90]])])
        #expect(self.changes(some) == .atLeast(10))
        #expect(some.unreplicatedData(now: 9 * second).contains { $0.region == "us" })
    }
}
