import ExperimentMetrics
import History
import Testing

@Suite("Phases of a run") struct PhaseTests {
    /// Adds a write that the other region discards at `metAt`, because of a later one of its own.
    private func lose(
        _ key: String,
        in region: RegionRank,
        at time: UInt64,
        toWriteAt later: UInt64,
        metAt: UInt64,
        in record: inout Record
    ) {
        let (lost, won, other) = (key + "-lost", key + "-won", 1 - region)
        let loser = record.ask(lost, key: key, in: region, at: time)
        record.apply(lost, loser, key: key, in: region, at: time + 1)
        let winner = record.ask(won, key: key, in: other, at: later)
        record.apply(won, winner, key: key, in: other, at: later + 1)
        record.apply(lost, loser, key: key, in: other, at: metAt, .older)
        record.apply(won, winner, key: key, in: region, at: metAt)
    }

    @Test("a write is lost in the phase in which another region writes without it")
    func losses() throws {
        var record = Record()
        record.write("first", in: 0, at: 0, after: 50)
        record.fault("region-down us-east-1", from: 1_000, until: 5_000)
        record.ask(at: 1_500, error: "InternalServerError")
        self.lose("a", in: 0, at: 900, toWriteAt: 2_000, metAt: 5_100, in: &record)
        self.lose("b", in: 1, at: 4_900, toWriteAt: 5_200, metAt: 5_600, in: &record)
        self.lose("c", in: 1, at: 4_950, toWriteAt: 5_300, metAt: 5_700, in: &record)
        record.write("last", in: 0, at: 8_000, after: 50)
        let phases = try record.measures().splitIntoPhases()
        #expect(phases.map(\.name) == [.before, .outage, .failback, .after])
        #expect(phases.map(\.span.from) == [0, 1_000, 5_000, 5_700].map(Record.ms))
        #expect(phases.map(\.lost) == [0, 1, 2, 0].map { .known($0) })
        #expect(phases.map(\.conflicts) == phases.map(\.lost))
        #expect(phases.map(\.requests) == [2, 4, 2, 1])
        #expect(phases.map(\.failed) == [0, 1, 0, 0])
    }

    @Test("retries that reach a healed region are no failback", arguments: [9_000, 12_000])
    func retries(returnAt: UInt64) throws {
        var record = Record()
        record.fault("region-down us-east-1", from: 1_000, until: 5_000)
        for time in stride(from: UInt64(0), to: 12_000, by: 100) {
            record.ask(
                "w\(time)",
                in: (1_000..<returnAt).contains(time) ? 1 : 0,
                at: time,
                after: 2
            )
            guard time == 5_000 else { continue }
            for number in 0..<90 { record.ask("retry\(number)", in: 0, at: 5_010, after: 2) }
        }
        let (measures, hasReturned) = (try record.measures(), returnAt < 12_000)
        #expect(measures.failbackTime == (hasReturned ? Record.ms(9_002) : nil))
        #expect(measures.splitIntoPhases().contains { $0.name == .failback } == hasReturned)
    }

    @Test(
        "readers fail back, although the program wrote before the fault",
        arguments: [true, false]
    )
    func readers(haveReturned: Bool) throws {
        var record = Record()
        record.ask("setup", in: 0, at: 0)
        record.fault("region-down us-east-1", from: 1_000, until: 5_000)
        for time in stride(from: UInt64(100), to: 9_000, by: 100) {
            let isHome = time < 1_000 || haveReturned && time >= 6_000
            record.ask(in: isHome ? 0 : 1, at: time, after: 2)
        }
        let measures = try record.measures()
        #expect(measures.failbackTime == (haveReturned ? Record.ms(6_002) : nil))
        #expect(measures.recoveryNotes.contains { $0.contains("did not return") } != haveReturned)
    }

    @Test("clients fail back, although the other region's traffic has grown")
    func grownTraffic() throws {
        var record = Record()
        record.fault("region-down us-east-1", from: 1_000, until: 5_000)
        for time in stride(from: UInt64(0), to: 9_000, by: 20) {
            let isHome = time % 100 == 0 && !(1_000..<6_000).contains(time)
            guard isHome || time >= 1_000 else { continue }
            record.ask("w\(time)", in: isHome ? 0 : 1, at: time, after: 2)
        }
        #expect(try record.measures().failbackTime == Record.ms(6_002))
    }

    @Test("a failover region's latency is known, although it served only during the fault")
    func failoverLatency() throws {
        var record = Record()
        record.fault("region-down us-east-1", from: 1_000, until: 5_000)
        record.ask("a", at: 0, after: 2)
        record.ask("b", at: 2_000, after: 900)
        record.ask("c", in: 1, at: 3_000, after: 30, isUpdate: true)
        let measures = try record.measures()
        #expect(measures.baselineLatency(ofReads: false, in: 0) == .known(Record.ms(2)))
        #expect(measures.baselineLatency(ofReads: false, in: 1) == .known(Record.ms(30)))
    }

    @Test("a Scan is not a Query")
    func scan() throws {
        var record = Record()
        let (table, order) = (
            record.history.names.internTable("t"), record.history.names.internString("S")
        )
        var request = PageRequest(
            id: 1,
            client: 1,
            region: 0,
            table: table,
            keyTypes: order,
            time: 0
        )
        record.history.append(.pageRequest(request))
        (request.id, request.time, request.prefix) = (2, 1, order)
        record.history.append(.pageRequest(request))
        #expect(try record.measures().attempts.map(\.kind.name) == ["Scan", "Query"])
    }
}
