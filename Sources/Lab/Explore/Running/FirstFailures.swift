import CommandKit
import ExploreAnalysis
import UserText

/// Notices that a suite's first tests all fail alike, which shows a broken setup.
struct FirstFailures {
    /// With fewer, a suite in which only some tests fail would too often stop by chance.
    private static let countMin = 8

    private var first: RecordedTestRun?
    private var count = 0
    private var hasOtherResult = false

    /// Records a test's first run without faults.
    mutating func record(_ run: RecordedTestRun) {
        guard run.outcome != .skipped, !self.hasOtherResult else { return }
        self.first = self.first ?? run
        self.count += 1
        self.hasOtherResult = run.problem == nil || run.problem != self.first?.problem
    }

    /// Returns the error that ends the exploration, while all tests so far have failed alike.
    func makeError(_ options: ExploreOptions) -> ClusterError? {
        guard self.count >= Self.countMin, !self.hasOtherResult, let first = self.first else {
            return nil
        }
        let lines = [
            "the first \(self.count) tests fail without any fault, all with this error:",
            TextEscaper.escapeForTerminal(first.problem ?? "", max: 4_000),
        ]
        return ClusterError(
            (lines + first.log.lastLines(40)).joined(separator: "\n  "),
            hint: options.hintForFailingTests
        )
    }
}
