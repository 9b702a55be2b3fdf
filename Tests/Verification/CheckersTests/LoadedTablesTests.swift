import Checkers
import History
import Testing

@Suite("A table that is restored begins with items that nobody wrote to it")
struct LoadedTablesTests {
    /// The table is made again as it was before b.
    private func restored(isLoaded: Bool = true) -> Story {
        var story = Story(host: .gateway)
        story.makeTable()
        story.put("a", over: nil, at: HistoryTimestamp(5, 0))
        story.put("b", over: "a", at: HistoryTimestamp(6, 0))
        story.makeTable(isLoaded: isLoaded)
        story.apply("a", on: "us-east-1-a", partition: 7, sequence: 1, at: HistoryTimestamp(8, 0))
        story.get("a", at: HistoryTimestamp(8, 0))
        story.scan([("k", "a")])
        return story
    }

    @Test("old write names with new timestamps are valid only in a restored table")
    func oldNames() {
        for isLoaded in [true, false] {
            var story = self.restored(isLoaded: isLoaded)
            story.put("c", over: "a", at: HistoryTimestamp(9, 0))
            story.final("c", on: "us-east-1-a", at: HistoryTimestamp(9, 0))
            #expect(story.judged().results.allSatisfy { $0.verdict == .valid } == isLoaded)
        }
    }

    @Test("reading a restored item after it was overwritten is a stale read")
    func stale() {
        var story = self.restored()
        story.put("c", over: "a", at: HistoryTimestamp(9, 0))
        story.get("a", at: HistoryTimestamp(8, 0))
        #expect(story.verdict(.linearizability)?.counterexample != nil)
    }

    @Test("reusing a restored item's write name is not a violation")
    func writtenAgain() {
        var story = self.restored()
        story.put("a", over: "a", at: HistoryTimestamp(9, 0))
        #expect(story.judged().results.allSatisfy { $0.verdict.counterexample == nil })
    }

    @Test("a restored item overwritten in a new replica is not a lost write") func replaced() throws
    {
        var story = Story(host: .gateway)
        story.makeTable(isLoaded: true)
        story.makeTable(in: 1, from: 0)
        story.apply("a", on: "eu-west-1-a", of: 1, sequence: 1, at: HistoryTimestamp(8, 0))
        story.put("b", over: "a", at: HistoryTimestamp(9, 0))
        story.apply("b", on: "us-east-1-a", sequence: 2, at: HistoryTimestamp(9, 0))
        story.apply("b", on: "eu-west-1-a", of: 1, sequence: 2, at: HistoryTimestamp(9, 0))
        let losses = HistoryIndex(try CheckerInput(story.history), story.history.names)
            .findLostWrites()
        #expect(losses.writes.isEmpty && losses.unattributed.isEmpty)
    }

    @Test("a condition may find an unrecorded item only in a restored table")
    func unnamed() {
        for isLoaded in [true, false] {
            var story = Story(host: .gateway)
            story.makeTable(isLoaded: isLoaded)
            let id = story.begin(.update, "a", condition: .exists(true))
            story.wrote(id)
            #expect((story.verdict(.linearizability)?.counterexample == nil) == isLoaded)
        }
    }
}
