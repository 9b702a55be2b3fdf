import ExperimentMetrics
import History
import Testing

@Suite("The measurement of an outage") struct OutageMeasurementTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>, [true, false])
    func agreesWithTheLedger(seed: UInt64, isLoad: Bool) throws {
        let outage = GeneratedOutage(seed: seed, isLoad: isLoad)
        let result = OutageMeasurement(outage.window, until: outage.end, setting: outage.setting())
        #expect(result.hasConverged && result.isReplicated && !(isLoad && result.hasDowntime))
        #expect(result[.rpo, .count] == .known(UInt64(outage.stranded.count)))
        // A response takes 2 ns.
        let age = outage.stranded.first.map { outage.fault - $0 - 2 } ?? 0
        #expect(result[.rpo, .time] == .known(age))
        #expect(result[.lost] == .known(UInt64(outage.lostCount)))
        #expect(result[.converged] == .known(outage.delay))
        let rto = try #require(result[.rto].value)
        let truth = outage.move - outage.fault
        if case .between(let low, let high, _) = result[.rto] {
            #expect(!isLoad && low < truth + second / 2 && truth < high + second / 2)
        } else if result.hasDowntime {
            // A chance pause at the end leaves a lower bound until the next measurement.
            #expect(result[.rto].caveat != nil && rto < truth + second / 2)
        } else {
            #expect(abs(Int(rto) - Int(truth)) < second / 2)
        }
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func aWriteWithoutItsRegionsRecordOverwritesNothing(seed: UInt64) {
        var outage = GeneratedOutage(seed: seed)
        outage.addWriteWithoutOrigin()
        let result = OutageMeasurement(outage.window, until: outage.end, setting: outage.setting())
        #expect(result[.lost] == .known(UInt64(outage.lostCount)))
    }

    @Test func aRegionIsOwedWritesOnlyWhileItHoldsTheTable() {
        let outage = GeneratedOutage(seed: 1)
        var setting = outage.setting()
        setting.cluster.formerRegions = ["third"]
        let without = OutageMeasurement(outage.window, until: outage.end, setting: setting)
        #expect(without.isReplicated && without[.converged] == .known(outage.delay))
        setting.cluster = GeneratedOutage.cluster(includesThird: true)
        let with = OutageMeasurement(outage.window, until: outage.end, setting: setting)
        #expect(!with.isReplicated && with[.rpo, .count].value ?? 0 > outage.stranded.count)
    }

    @Test func aProgramThatExitsAfterTheHealIsNotDown() {
        var outage = GeneratedOutage(seed: 2, isLoad: false)
        let before = OutageMeasurement(outage.window, until: outage.end, setting: outage.setting())
        let (key, exit) = (outage.window.names.internKey("1", table: "shop"), outage.window.end)
        let item = ObservedRequest.Item(key: key, hash: 1, operation: .put)
        let last = ObservedRequest(
            .item(item),
            in: 0,
            from: exit,
            until: exit + 9,
            result: .unanswered
        )
        outage.window.add(finished: [last], waiting: [], until: exit + 30 * second)
        let after = OutageMeasurement(
            outage.window,
            until: outage.window.end,
            setting: outage.setting()
        )
        #expect(
            !after.hasDowntime && after[.rto].value ?? .max < (before[.rto].value ?? 0) + second / 2
        )
    }

    @Test func ownClientsAreNearlyAlwaysSeenToRecover() {
        let open = (1...20 as ClosedRange<UInt64>).filter { seed in
            let outage = GeneratedOutage(seed: seed, isLoad: false)
            return OutageMeasurement(outage.window, until: outage.end, setting: outage.setting())
                .hasDowntime
        }
        #expect(open.count <= 1)
    }

    @Test func theSeedsLoseWrites() {
        #expect((1...5).contains { GeneratedOutage(seed: $0).lostCount > 3 })
    }

    @Test("an RPO beyond the window is a lower bound") func longLag() {
        let outage = GeneratedOutage(seed: 1, delay: 200 * second)
        let result = OutageMeasurement(outage.window, until: outage.heal, setting: outage.setting())
        guard case .atLeast(let age, _) = result[.rpo, .time] else {
            Issue.record("the RPO is \(result[.rpo, .time])")
            return
        }
        #expect((TrafficWindow.retention - second...outage.fault).contains(age))
    }

    @Test("an active outage has no time to converge") func active() {
        let outage = GeneratedOutage(seed: 1)
        let setting = outage.setting(isHealed: false)
        let result = OutageMeasurement(outage.window, until: outage.move - 1, setting: setting)
        #expect(result.hasDowntime && !result.hasConverged)
        #expect(result[.converged].value == nil && result[.rto].caveat != nil)
        #expect(result[.lost].caveat != nil)
    }

    @Test("without a complete trace, only the clients' metrics are known") func gap() {
        let outage = GeneratedOutage(seed: 1)
        var setting = outage.setting()
        setting.cluster.traceGap = "a gap"
        let result = OutageMeasurement(outage.window, until: outage.end, setting: setting)
        #expect(result[.rto].value ?? 0 > 0)
        #expect(result.readings.suffix(5).allSatisfy { $0 == .unknown("a gap") })
    }

    @Test("a day of load takes the memory of a few seconds") func boundedAttempts() {
        var generated = GeneratedAttempts()
        var most = 0
        for time in stride(from: 0, to: 86_400 * second, by: Int(second)) {
            let id = generated.startRequest(at: time, in: 0, isRead: true)
            generated.trim(keepingLookbackOf: time)
            generated.finishRequest(id, outcome: .served, at: time)
            most = max(most, generated.attempts.count)
        }
        #expect((10...20).contains(most))
        #expect(generated.attempts.allSatisfy { $0.outcome == .served })
    }

    @Test func findsTheSuccessorsOfAStoppedLeader() {
        let nodes = (0...2).map { TrafficWindow.Node(index: $0, region: 0) }
        var window = TrafficWindow(start: 0)
        func lead(_ node: Int, _ ids: [UInt64], at time: HistoryTime) {
            let partitions = ids.map {
                ReplicaTraceRecord.Partition(table: 1, id: $0, number: Int($0))
            }
            window.add(.leads(partitions, time: time * second), of: nodes[node])
        }
        lead(0, [1, 2, 3], at: 1)
        // Node 0 has not yet recorded that it lost partition 3.
        lead(1, [3], at: 2)
        let item = ObservedRequest.Item(
            key: window.names.internKey("key", table: "shop"),
            hash: 0,
            operation: .get
        )
        let time = 99 * second
        let read = ObservedRequest(.item(item), in: 0, from: time, until: time, result: .succeeded)
        window.add(finished: [read], waiting: [], until: time)
        lead(1, [1, 3], at: 101)
        lead(2, [1], at: 105)
        let region = RecordedFault.Region(name: "east", nodes: ["a", "b", "c"])
        let fault = RecordedFault(.kill, nodes: ["a"], in: [region])
        var cluster = GeneratedOutage.cluster()
        cluster.nodes = region.nodes
        let setting = OutageSetting(
            cluster,
            causes: [Outage(name: "f1", text: "", fault: fault, from: 100 * second)]
        )
        let found = OutageMeasurement(window, until: 110 * second, setting: setting).replacements
        #expect(found.map(\.partition.number) == [1, 2])
        #expect(found.map(\.successor) == [nodes[1], nil])
        #expect(found.map(\.unavailable) == [second, nil])
    }

    @Test("a trace reads the same wherever its writer was interrupted") func trace() {
        var version = ReplicaTraceRecord.Version(
            time: 1,
            key: .max,
            proposedAt: 3,
            timestamp: HistoryTimestamp(4, 255),
            decision: .same
        )
        version.isDelete = true
        let records: [ReplicaTraceRecord] = [
            .leads([], time: 5), .version(version),
            .leads([.init(table: 9, id: 6, number: 7)], time: 8),
        ]
        var bytes: [UInt8] = []
        for record in records { record.append(to: &bytes) }
        for cut in 0...bytes.count {
            var read: [ReplicaTraceRecord] = []
            let count = ReplicaTraceRecord.read(Array(bytes[..<cut])) { read.append($0) } ?? 0
            _ = ReplicaTraceRecord.read(Array(bytes[count...])) { read.append($0) }
            #expect(read == records)
        }
        #expect(ReplicaTraceRecord.read(Array("not a trace".utf8)) { _ in } == nil)
    }
}
