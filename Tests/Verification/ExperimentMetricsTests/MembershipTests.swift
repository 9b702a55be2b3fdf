import ExperimentMetrics
import History
import Testing

@Suite("Metrics across changes of membership") struct MembershipTests {
    private func deleteReplica(in region: RegionRank, at time: UInt64, of record: inout Record) {
        let table = record.history.names.internTable("t")
        record.history.append(.replicaDeletion(.init(table, in: region, time: Record.ms(time))))
    }

    private func addReplica(in region: RegionRank, at time: UInt64, of record: inout Record) {
        let table = record.history.names.internTable("t")
        record.history.append(.table(.init(table, in: region, from: 0, time: Record.ms(time))))
    }

    @Test("writes wait for a replica only until it is deleted") func deleted() throws {
        var record = Record()
        record.write("replicated", in: 0, at: 0, after: 50)
        record.write("in flight", in: 0, at: 898, after: nil)
        self.deleteReplica(in: 1, at: 1_000, of: &record)
        record.write("later", in: 0, at: 5_000, after: nil)
        let measures = try record.measures()
        let lags = measures.replicationLatencies(from: "us-east-1", to: "eu-west-1", table: nil)
        #expect(lags.map(\.took) == [Record.ms(50), Record.ms(100)])
        #expect(measures.unreplicatedCount == 0)
    }

    @Test("a deleted replica must still send its writes, and a new one must receive") func owed()
        throws
    {
        var record = Record()
        record.write("replicated", in: 0, at: 0, after: 50)
        self.deleteReplica(in: 1, at: 1_000, of: &record)
        record.write("draining", in: 1, at: 1_010, after: nil)
        #expect(try record.measures().unreplicatedCount == 1)
        self.addReplica(in: 1, at: 2_000, of: &record)
        record.write("later", in: 0, at: 3_000, after: nil)
        #expect(try record.measures().unreplicatedCount == 2)
    }

    @Test("a fault stays with a removed region when another takes its name") func faults() throws {
        var record = Record()
        let fault = RecordedFault(
            .regionDown,
            wholeRegions: ["eu-west-1"],
            in: [.init(name: "eu-west-1", nodes: ["n1"])]
        )
        let removed = RegionListChange(["us-east-1", "eu-west-1#1"], time: Record.ms(300))
        record.ask(at: 0)
        record.fault("first", injected: fault, from: 100, until: 200)
        record.history.append(.regions(removed))
        record.fault("second", injected: fault, from: 500, until: 600)
        // The nodes' files, which are read later, repeat each change.
        record.history.append(.regions(removed))
        record.history.append(
            .regions(.init(removed.regions + ["eu-west-1"], time: Record.ms(400)))
        )
        let regions = try record.measures().outages.map(\.fault.downRegions)
        #expect(regions == [["eu-west-1#1"], ["eu-west-1"]])
    }

    @Test("a region's downtime adds up over its lives") func lives() throws {
        var record = Record()
        for (region, start) in [(1, 1_000), (2, 5_000)] as [(RegionRank, UInt64)] {
            if region == 2 {
                let regions = ["us-east-1", "eu-west-1#1", "eu-west-1"]
                record.history.append(.regions(.init(regions, time: Record.ms(4_000))))
                record.history.names.regions = regions
            }
            let fault = RecordedFault(
                .regionDown,
                wholeRegions: ["eu-west-1"],
                in: [.init(name: "eu-west-1", nodes: [])]
            )
            record.fault("down \(region)", injected: fault, from: start, until: start + 2_000)
            record.ask(in: region, at: start + 100, after: 2_000)
            record.ask(in: region, at: start + 2_500)
        }
        let subject = MetricSelector(.unavailable, region: "eu-west-1")
        #expect(try record.measures().measureMetric(subject).value ?? 0 >= Record.ms(3_900))
    }

    @Test("a backfilled version from before the recording is no loss") func backfilled() throws {
        var record = Record()
        self.addReplica(in: 1, at: 10, of: &record)
        record.apply("old", HistoryTimestamp(1, 0), key: "new", in: 1, at: 20)
        record.write("new", in: 0, at: 100, after: 50)
        #expect(try record.measures().measureMetric(MetricSelector(.lost)) == .known(0))
    }
}
