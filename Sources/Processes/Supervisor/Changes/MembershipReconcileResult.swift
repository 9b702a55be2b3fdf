/// The result of one reconciliation pass over a membership change.
struct MembershipReconcileResult {
    /// Steps in progress that need no intervention.
    var progress: [String] = []
    /// Problems that the user must fix, each with its remedy.
    var blockers: [String] = []
    /// Steps that show no progress although nothing hinders them, so that they never time out.
    var slowSteps: [String] = []
    /// Steps that failed permanently.
    var failures: [String] = []

    var isComplete: Bool { self.progress.isEmpty && self.blockers.isEmpty }
}
