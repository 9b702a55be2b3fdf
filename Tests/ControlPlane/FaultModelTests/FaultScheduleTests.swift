import ControlAPI
import FaultModel
import JSON
import Primitives
import Testing
import Topology

@Suite("A fault's schedule") struct FaultScheduleTests {
    private func schedule(_ timing: JSONValue, kind: String = "kill") throws -> FaultSchedule {
        let text = "regions: [us-east-1, eu-west-1]\nnetwork: {latency: none}\n"
        var json = timing
        json["kind"] = .string(kind)
        json["target"] = "us-east-1-a"
        let topology = try Topology(yaml: Array(text.utf8), path: "t.yaml")
        let request: FaultRequest = try json.decoded()
        let fault = try Fault(request.spec, FaultTargetResolver(topology))
        return try FaultSchedule(request.timing, of: fault, in: topology)
    }

    @Test("a schedule ends with its last occurrence unless it lasts until healed")
    func span() throws {
        #expect(try self.schedule([:]).span == nil)
        #expect(try self.schedule([:], kind: "restart").span == 0)
        #expect(try self.schedule(["forMs": 300]).span == .milliseconds(300))
        #expect(try self.schedule(["forMs": 300, "everyMs": 1_000]).span == nil)
        let counted = try self.schedule(["forMs": 300, "everyMs": 1_000, "count": 8])
        #expect(counted.span == .milliseconds(7_300))
    }

    @Test("a schedule skips occurrences that are already over")
    func skipping() throws {
        let schedule = try self.schedule(["forMs": 300, "everyMs": 1_000, "count": 8])
        let elapsed: [UInt64] = [300, 1_299, 1_300, 5_100, 7_299, 7_300]
        let next = elapsed.map { schedule.nextOccurrence(after: 1, elapsed: .milliseconds($0)) }
        #expect(next == [2, 2, 3, 6, 8, nil])
        #expect(schedule.nextOccurrence(after: 8, elapsed: .seconds(7)) == nil)
    }
}
