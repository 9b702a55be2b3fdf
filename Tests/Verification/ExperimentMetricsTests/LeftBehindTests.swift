import ExperimentMetrics
import History
import Testing

@Suite("Writes that stay in a table that clients have left") struct LeftBehindTests {
    /// Writes to one item, one after another: `TABLE KIND NAME`, for an update also what it found.
    private func measures(_ writes: [String], held: Set<String>?) throws -> RunMeasurements {
        var history = History(header: HistoryHeader(host: .gateway, regions: ["us-east-1"]))
        for (place, line) in writes.enumerated() {
            let words = line.split(separator: " ").map(String.init)
            let (id, time) = (UInt64(place + 1), UInt64(place + 1) * 10)
            let key = history.names.internKey("k", table: words[0])
            let write = history.names.internWrite(words[2])
            let kind = try #require(OperationKind(rawValue: words[1]))
            let timestamp = HistoryTimestamp(time, 0)
            let found: ObservedValue =
                words.count > 3 ? .write(history.names.internWrite(words[3])) : .unknown
            let applied = ReplicaApplyEvent(
                node: history.names.internNode("n"),
                region: 0,
                partition: words[0] == "old" ? 1 : 2,
                sequence: id,
                key: key,
                write: .write(write),
                timestamp: timestamp,
                decision: .applied,
                time: time + 1
            )
            history.append(
                .invoke(
                    OperationInvocation(
                        id: id,
                        client: 1,
                        region: 0,
                        operation: kind,
                        key: key,
                        write: write,
                        time: time
                    )
                )
            )
            history.append(.apply(applied))
            history.append(
                .ok(
                    SuccessfulOperation(
                        id: id,
                        previous: found,
                        timestamp: timestamp,
                        time: time + 2
                    )
                )
            )
        }
        var log = ExperimentRunLog(host: .gateway)
        for event in history.events { try log.addEvent(event, names: history.names) }
        var findings = TableOperationResults()
        findings.tableSwitch = TableOperationResults.TableCutover(
            to: "new",
            from: ["old"],
            held: held
        )
        return RunMeasurements(log, history.names, tableStepResults: findings)
    }

    private static let cases: [(writes: [String], held: String?, lost: [String])] = [
        (["old put a"], "a", []),
        (["old put a"], nil, ["a"]),
        (["old put a", "old put b", "old put c"], "a", ["c"]),
        (["old put a", "old put b", "new put c"], "c", []),
        (["old put a", "old put spoilt#1"], "a", []),
        (["old put a", "old put b", "old put spoilt#1"], "a", ["b"]),
        (["old put a", "old update b a", "old update c b", "new update d a"], "d", ["b", "c"]),
        (["old put a", "old update b a", "new update b a"], "b", []),
        (["old put a", "old delete operation-2"], "a", ["operation-2"]),
        (["old put a", "old delete operation-2"], nil, []),
        (["old put a", "new delete operation-2"], nil, []),
        (["new put a", "old put b"], "a", ["b"]),
        (["other put a"], nil, []),
    ]

    @Test(
        "writes to a replaced table count as lost unless copied or overwritten",
        arguments: Self.cases.indices
    )
    func lost(number: Int) throws {
        let (writes, held, lost) = Self.cases[number]
        let measures = try self.measures(writes, held: held.map { [$0] } ?? [])
        #expect(measures.lostAndLateWrites().map(\.write) == lost, "\(writes)")
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(UInt64(lost.count)))
    }

    @Test("lost writes are inconclusive without write names or the table's contents") func unknown()
        throws
    {
        let none = Expectation("lost = 0", MetricSelector(.lost), .equal, 0)
        for measures in [
            try self.measures(["old put operation-1"], held: []),
            try self.measures(["old put a"], held: nil),
        ] {
            #expect(none.evaluate(measures.measureMetric(none.subject)).word == "undecided")
        }
    }
}
