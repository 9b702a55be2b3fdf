import Checkers
import History
import Testing

@Suite("A disassociated region is judged as its own table") struct DisassociationTests {
    /// Region 1 writes `before`, leaves, and writes `alone`; region 0 writes `remaining`.
    private func departure(isRecorded: Bool = true) -> Story {
        var story = Story(host: .gateway)
        story.makeTable()
        story.makeTable(in: 1, from: 0)
        story.makeTable(in: 2, from: 0)
        story.put("before", client: 2, region: 1, at: HistoryTimestamp(1, 1))
        if isRecorded { story.disassociate(1) }
        story.put("remaining", at: HistoryTimestamp(2, 0))
        story.put("alone", client: 2, region: 1, at: HistoryTimestamp(3, 1))
        return story
    }

    private func ending(_ story: Story, with writes: [String]) -> Story {
        let timestamps = [
            "before": HistoryTimestamp(1, 1), "remaining": HistoryTimestamp(2, 0),
            "alone": HistoryTimestamp(3, 1),
        ]
        var story = story
        for (region, write) in writes.enumerated() {
            story.final(write, on: "node \(region)", of: RegionRank(region), at: timestamps[write])
        }
        return story
    }

    @Test("a replica may diverge only if its disassociation is recorded") func apart() {
        let writes = ["remaining", "alone", "remaining"]
        for result in self.ending(self.departure(), with: writes).judged().results {
            #expect(!result.verdict.isInvalid, "\(result.check): \(result.verdict)")
        }
        let unrecorded = self.ending(self.departure(isRecorded: false), with: writes)
        #expect(unrecorded.verdict(.convergence)?.isInvalid == true)
    }

    @Test("a late write reaches all remaining regions or none") func late() {
        let all = self.ending(self.departure(), with: ["alone", "alone", "alone"])
        #expect(all.verdict(.convergence) == .valid && all.verdict(.rightWinner) == .valid)
        let some = self.ending(self.departure(), with: ["alone", "alone", "remaining"])
        #expect(some.verdict(.convergence)?.isInvalid == true)
    }

    @Test("a disassociated replica must keep every write that it acknowledged") func ownWrites() {
        let story = self.ending(self.departure(), with: ["remaining", "before", "remaining"])
        #expect(story.verdict(.nothingLost)?.isInvalid == true)
    }

    @Test(
        "writes from before a disassociation must reach the remaining regions",
        arguments: [true, false]
    )
    func earlierWrites(isEarlier: Bool) {
        var story = Story(host: .gateway)
        story.put("old", at: HistoryTimestamp(1, 0))
        if !isEarlier { story.disassociate(1) }
        story.put("new", client: 2, region: 1, at: HistoryTimestamp(2, 1))
        if isEarlier { story.disassociate(1) }
        story.final("old", on: "node 0", at: HistoryTimestamp(1, 0))
        story.final("new", on: "node 1", of: 1, at: HistoryTimestamp(2, 1))
        #expect(story.verdict(.nothingLost)?.isInvalid == isEarlier)
    }

    @Test("a new replica in its region must converge again") func addedAgain() {
        var story = self.departure()
        story.makeTable(in: 1, from: 0)
        let same = self.ending(story, with: ["remaining", "remaining", "remaining"])
        #expect(same.verdict(.convergence) == .valid && same.verdict(.nothingLost) == .valid)
        let other = self.ending(story, with: ["remaining", "alone", "remaining"])
        #expect(other.verdict(.convergence)?.isInvalid == true)
    }
}
