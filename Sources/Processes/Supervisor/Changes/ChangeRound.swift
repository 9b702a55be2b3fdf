/// What one look at a change found: it is over when there is nothing.
struct ChangeRound {
    /// What is under way, and gets on by itself.
    var progress: [String] = []
    /// What it waits for that somebody has to mend, each with how.
    var obstacles: [String] = []
    /// What was given up for good.
    var failures: [String] = []

    var isOver: Bool { self.progress.isEmpty && self.obstacles.isEmpty }
}
