import Checkers
import History
import Testing

@Suite("A strong table is one register a key, over all its regions")
struct StrongTests {
    private let a = HistoryTimestamp(5, 0)
    private let b = HistoryTimestamp(6, 1)
    private let c = HistoryTimestamp(7, 0)

    private func story(isStrong: Bool) -> Story {
        var story = Story()
        story.makeTable()
        story.makeTable(in: 1, from: 0, isStrong: isStrong)
        return story
    }

    @Test("a stale cross-region read fails for MRSC, and for MREC only in the cross-region check")
    func staleRead() throws {
        for isStrong in [true, false] {
            var story = self.story(isStrong: isStrong)
            story.put("a", over: nil)
            story.put("b", key: "other", region: 1, over: nil)
            story.get("b", key: "other")
            story.get(nil, client: 2, region: 1)
            #expect(story.judged().verdict.isInvalid == isStrong)
            let result = HistoryChecker.checkAcrossRegions(
                try CheckerInput(story.history),
                names: story.history.names
            )
            #expect(result.checkedCount == 2 && result.violations == 1)
            #expect(result.verdict.counterexample?.summary.hasPrefix("t/k: ") == true)
        }
    }

    @Test("a write that met another region's has no effect")
    func conflict() {
        var story = self.story(isStrong: true)
        let refused = story.begin(.put, "a", region: 1)
        story.failed(refused, "ReplicatedWriteConflictException")
        story.get(nil)
        #expect(story.verdict(.acrossRegions) == .valid)
        story.get("a")
        #expect(story.verdict(.acrossRegions)?.isInvalid == true)
    }

    @Test("no region leaves out a version")
    func order() {
        for skips in [true, false] {
            var story = self.story(isStrong: true)
            story.apply("a", on: "east", sequence: 1, at: self.a)
            story.apply("b", on: "east", sequence: 2, at: self.b, against: self.a)
            story.apply("c", on: "east", sequence: 3, at: self.c, against: self.b)
            let held = skips ? self.a : self.b
            story.apply("c", on: "west", of: 1, sequence: 3, at: self.c, against: held)
            #expect(story.verdict(.sameOrder)?.isInvalid == skips)
        }
    }

    @Test("a version that another region applies first is neither a conflict nor a loss")
    func appliedElsewhereFirst() {
        var story = self.story(isStrong: true)
        let first = story.begin(.update, "a")
        let second = story.begin(.update, "b", client: 2, region: 1)
        for (node, region) in [("east", RegionRank(0)), ("west", 1)] {
            story.apply("a", on: node, of: region, sequence: 1, at: self.a)
            story.apply("b", on: node, of: region, sequence: 2, at: self.b, against: self.a)
        }
        story.wrote(first, over: nil, at: self.a)
        story.wrote(second, over: "a", at: self.b)
        let report = story.judged()
        #expect(report.verdict == .valid)
        #expect(report[.conflicts]?.metrics.allSatisfy { $0.value == 0 } == true)
    }
}
