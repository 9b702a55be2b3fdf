import Checkers
import History
import Testing

/// What only final states can show is never passed over in silence.
@Suite("A history without final states says what was not judged") struct FinalStatesTests {
    private let names: [ConsistencyCheck] = [.convergence, .rightWinner, .nothingLost]

    private func report(note: String?, _ plan: ConsistencyCheckOptions = ConsistencyCheckOptions())
        -> CheckReport
    {
        var story = Story(host: .gateway)
        story.put("a", over: nil)
        var history = story.history
        if let note {
            history.append(.note(HistoryAnnotation(history.names.internString(note), time: .max)))
        }
        return HistoryChecker.runChecks(on: history, plan: plan)
    }

    @Test("missing final states with a recorded reason make convergence checks inconclusive")
    func reason() {
        let reason = "without final states: a region does not answer"
        for plan in [ConsistencyCheckOptions(), ConsistencyCheckOptions(groups: [.lww])] {
            let report = self.report(note: reason, plan)
            for check in self.names {
                #expect(report[check]?.verdict == .unknown("the history ends \(reason)"))
            }
            #expect(
                report.conclusion.hasSuffix(
                    "not checked: convergence, right-winner, nothing-lost, because the history "
                        + "ends \(reason)"
                )
            )
        }
        #expect(
            self.report(note: reason, ConsistencyCheckOptions(groups: [.linearizable])).verdict
                == .valid
        )
    }

    @Test("missing final states without a reason skip convergence checks and list them")
    func silent() {
        for note in [nil, "something else"] {
            let report = self.report(note: note)
            #expect(report.verdict == .valid && report.skipped == self.names)
            #expect(report.conclusion.hasSuffix("convergence, right-winner, nothing-lost"))
        }
    }
}
