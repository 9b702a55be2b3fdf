public import CommandKit
import RunReports
import Topology

/// The choice between real time and the clock that skips the waiting.
extension ExperimentPlan {
    public var skipsWaiting: Bool { self.clock == .skip }

    /// Applies `--clock`, and rejects what has a part outside the run.
    ///
    /// Call it after the other options.
    public mutating func selectClock(_ word: String?, usesRunningCluster: Bool)
        throws(UsageError)
    {
        if let word {
            guard let clock = RunReport.Clock(rawValue: word) else {
                throw UsageError(
                    "--clock \(word) is not real or skip",
                    hint: "For example: --clock skip"
                )
            }
            self.clock = clock
        }
        guard self.skipsWaiting else { return }
        let hasCustomers =
            self.traffic != nil || self.probe != nil || self.journey != nil
            || self.router == nil && (!self.services.isEmpty || self.verify != nil)
        let obstacle = [
            ("--hold, because you use the run in real time", self.isHeld),
            ("--keep, because the data would have times in the future", self.keepsCluster),
            ("--cluster, because that cluster keeps real time", usesRunningCluster),
            ("several hosts, because they cannot share it", self.topology.hasHosts),
            ("clients outside the run; add a program, a probe or a journey", !hasCustomers),
        ].first(where: \.1)
        guard let obstacle else { return }
        throw UsageError(
            "the clock that skips the waiting cannot be used with \(obstacle.0)",
            hint: "To run in real time: --clock real"
        )
    }

    /// Records the clock that the run really has, and why it is not the chosen one.
    public mutating func recordClock(isSkipping: Bool, voidReason: String?) {
        (self.clock, self.voidClockReason) = (isSkipping ? .skip : .real, voidReason)
    }
}
