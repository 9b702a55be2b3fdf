/// The result of one reconciliation pass over a membership change.
struct ChangeRound {
    /// Steps in progress that need no intervention.
    var progress: [String] = []
    /// Problems that the user must fix, each with its remedy.
    var obstacles: [String] = []
    /// Steps that failed permanently.
    var failures: [String] = []

    var isOver: Bool { self.progress.isEmpty && self.obstacles.isEmpty }
}
