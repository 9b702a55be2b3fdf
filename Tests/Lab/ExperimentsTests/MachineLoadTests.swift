import Experiments
import Primitives
import RunReports
import Testing

@Suite("The load of a run's machine") struct MachineLoadTests {
    /// Returns the load after ten samples a second for each phase.
    private func load(_ phases: (length: Double, seconds: Int)...) -> MachineLoad {
        var (load, now) = (MachineLoad(), Nanoseconds.seconds(1))
        for phase in phases {
            for _ in 0..<10 * phase.seconds {
                now += .milliseconds(100)
                load.add(runQueueLength: phase.length, at: now)
            }
        }
        return load
    }

    @Test func aShortPeakIsNoSaturation() {
        #expect(!self.load((9, 3)).isSaturated)
        #expect(!self.load((0.5, 20), (9, 3)).isSaturated)
    }

    @Test func aLongQueueSaturatesUntilItHasDrained() {
        #expect(self.load((0.5, 60), (9, 8)).isSaturated)
        #expect(!self.load((9, 60), (0.5, 11)).isSaturated)
    }

    @Test(arguments: [RunVerdict.passed, .failed, .inconclusive], [false, true])
    func onlyAFailureUnderSaturationGetsAWarning(verdict: RunVerdict, isSaturated: Bool) {
        var report = RunReport()
        report.verdict = verdict
        report.warnOfBusyMachine(hasMetSaturation: isSaturated)
        #expect(report.warnings.count == (verdict == .failed && isSaturated ? 1 : 0))
    }

    @Test func fullProcessorsAreNoSaturation() {
        #expect(!self.load((3, 30)).isSaturated)
    }
}
