import Checkers
import History
import Testing

/// SDKs repeat a request with the same item, and so with the same name.
@Suite("Writes that are tried again") struct RepeatedWriteTests {
    enum Outcome: CaseIterable { case done, refused, failed, lost }

    private func attempt(_ outcome: Outcome, at time: UInt64, _ story: inout Story) {
        let id = story.begin(.put, "a")
        switch outcome {
        case .done: story.wrote(id, at: HistoryTimestamp(time, 0))
        case .refused: story.refused(id)
        case .failed: story.failed(id, "TransactionConflictException")
        case .lost: story.lost(id)
        }
    }

    @Test(
        "a read of a retried write is matched to the attempt that may have succeeded",
        arguments: Outcome.allCases,
        Outcome.allCases
    )
    func meaning(first: Outcome, second: Outcome) {
        var story = Story(host: .gateway)
        self.attempt(first, at: 1, &story)
        self.attempt(second, at: 2, &story)
        story.get("a", client: 2)
        let verdict = story.verdict(.linearizability)
        switch [first, second].count(where: { $0 == .done || $0 == .lost }) {
        case 0: #expect(verdict?.isInvalid == true)
        case 1: #expect(verdict == .valid)
        default: #expect(verdict?.isUnknown == true)
        }
    }

    @Test("reading a rejected write before its retry is a violation") func seenEarly() {
        var story = Story(host: .gateway)
        self.attempt(.failed, at: 1, &story)
        story.get("a", client: 2)
        self.attempt(.done, at: 2, &story)
        #expect(story.verdict(.linearizability)?.isInvalid == true)
    }
}
