import ControlAPI

/// Holds the one experiment that a cluster's dashboard shows.
///
/// A run reports its progress every second. A killed run just goes silent.
struct DashboardExperimentState {
    private var progress = SupervisorAPI.ExperimentProgress()
    private var updatedAt: UInt64 = 0

    /// The silence after which a run counts as abandoned; analyzing a long recording takes time.
    private static let timeout: UInt64 = 60_000_000_000
    private static let finalStates: Set<String> = ["held", "broken", "undecided"]

    private var isLive: Bool {
        !self.progress.state.isEmpty && !Self.finalStates.contains(self.progress.state)
    }

    /// Stores a run's progress, or returns false while another run holds the slot.
    mutating func updateProgress(_ experiment: SupervisorAPI.ExperimentProgress, now: UInt64)
        -> Bool
    {
        let isOther = self.progress.again != experiment.again
        guard !self.isLive || !isOther || self.isAbandoned(now: now) else { return false }
        (self.progress, self.updatedAt) = (experiment, now)
        return true
    }

    /// Whether the run went silent before it finished.
    func isAbandoned(now: UInt64) -> Bool { self.isLive && now > self.updatedAt + Self.timeout }

    /// Marks an abandoned run as inconclusive, and returns its last progress.
    var abandonedProgress: SupervisorAPI.ExperimentProgress {
        mutating get {
            self.progress.state = "undecided"
            (self.progress.isServed, self.progress.waiting) = (nil, nil)
            return self.progress
        }
    }
}
