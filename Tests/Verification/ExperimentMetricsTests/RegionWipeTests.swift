import Checkers
import ExperimentMetrics
import History
import Testing

@Suite("Lost writes after a region is wiped") struct RegionWipeTests {
    /// One write is replicated, two stay in us-east-1, and one stays in eu-west-1.
    private func record(_ fault: String) -> Record {
        var record = Record()
        record.write("replicated", in: 0, at: 0, after: 50)
        record.write("first", in: 0, at: 100, after: nil)
        record.write("second", in: 0, at: 200, after: nil)
        record.write("spared", in: 1, at: 300, after: nil)
        record.fault(fault, from: 1_000, until: 1_500)
        record.ask(at: 1_100, error: "InternalServerError")
        return record
    }

    @Test(
        "writes that only the wiped region had are lost",
        arguments: ["restart us-east-1 wiped", "kill n0 wiped"]
    )
    func vanished(fault: String) throws {
        let measures = try self.record(fault).measures()
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(2))
        #expect(
            measures.lostAndLateWrites().filter { $0.outcome == .vanished }.map(\.write) == [
                "first", "second",
            ]
        )
    }

    @Test(
        "unreplicated writes are not certainly lost if a disk survives",
        arguments: ["restart us-east-1", "kill us-east-1-b wiped"]
    )
    func pending(fault: String) throws {
        let lost = try self.record(fault).measures().measureMetric(MetricSelector(.lost))
        #expect(lost == .atLeast(0, "3 writes had not reached every region"))
    }

    @Test("a write survives if the version that beat it was wiped")
    func wipedWinner() throws {
        var record = Record()
        let older = record.ask("older", in: 1, at: 10)
        record.apply("older", older, in: 1, at: 11)
        record.apply("newer", record.ask("newer", at: 20), in: 0, at: 21)
        record.apply("older", older, in: 0, at: 60, .older)
        record.fault("kill us-east-1 wiped", from: 100, until: nil)
        record.ask(at: 200, error: "InternalServerError")
        #expect(try record.measures().lost.map(\.region) == [0])
    }
}
