import Checkers
import History
import Testing

@Suite("A table that is made under the name of another begins empty") struct TableLivesTests {
    /// What was there is deleted with the table; other items are written to the next one.
    private func madeAgain(host: HistoryRecorderKind = .gateway) -> Story {
        var story = Story(host: host)
        story.makeTable()
        story.put("a", over: nil, at: HistoryTimestamp(5, 0))
        story.put("gone", key: "other", over: nil, at: HistoryTimestamp(6, 0))
        story.scan([("k", "a"), ("other", "gone")])
        story.makeTable()
        story.get(nil)
        story.scan([])
        story.put("b", over: nil, at: HistoryTimestamp(9, 0))
        story.scan([("k", "b")])
        return story
    }

    private func expectGood(_ story: Story) {
        for result in story.judged().results {
            #expect(result.verdict == .valid, "\(result.check): \(result.verdict)")
        }
    }

    @Test(
        "items of a deleted table do not count as lost when it is recreated",
        arguments: [true, false]
    )
    func madeAgain(hasApplies: Bool) {
        var story = self.madeAgain()
        if hasApplies {
            for (write, partition, time) in [("a", 3, 5), ("b", 7, 9)] as [(String, UInt64, UInt64)]
            {
                story.apply(
                    write,
                    on: "us-east-1-a",
                    partition: partition,
                    sequence: 1,
                    at: HistoryTimestamp(time, 0)
                )
            }
        }
        story.final("b", on: "us-east-1-a", at: HistoryTimestamp(9, 0))
        self.expectGood(story)
    }

    @Test("reading an item of a deleted table is a violation")
    func returned() {
        var story = self.madeAgain()
        story.get("a")
        #expect(story.verdict(.linearizability)?.isInvalid == true)
    }

    @Test("a lost write in a recreated table is reported under that incarnation")
    func lost() throws {
        var story = self.madeAgain()
        story.put("c", key: "other", over: nil, at: HistoryTimestamp(12, 0))
        story.final("b", on: "us-east-1-a", at: HistoryTimestamp(9, 0))
        let found = try #require(story.verdict(.nothingLost)?.counterexample)
        #expect(found.summary.hasPrefix("t (2)/other: "))
    }

    @Test("tables that two regions make for themselves are two tables")
    func namesakes() {
        var story = Story(host: .gateway)
        for region in [0, 1] as [RegionRank] {
            let timestamp = HistoryTimestamp(5 + UInt64(region), region)
            story.makeTable(in: region)
            story.put("w\(region)", region: region, over: nil, at: timestamp)
            story.final("w\(region)", on: "node \(region)", of: region, at: timestamp)
        }
        self.expectGood(story)
    }

    @Test("a replica is the table of the region that it came from", arguments: [false, true])
    func replica(isSecond: Bool) {
        var story = isSecond ? self.madeAgain() : Story(host: .gateway)
        if !isSecond { story.makeTable() }
        story.makeTable(in: 1, from: 0)
        story.put("c", at: HistoryTimestamp(20, 0))
        story.final("c", on: "us-east-1-a", at: HistoryTimestamp(20, 0))
        var good = story
        good.final("c", on: "eu-west-1-a", of: 1, at: HistoryTimestamp(20, 0))
        self.expectGood(good)
        story.final("b", on: "eu-west-1-a", of: 1, at: HistoryTimestamp(9, 0))
        #expect(story.verdict(.convergence)?.isInvalid == true)
    }
}
