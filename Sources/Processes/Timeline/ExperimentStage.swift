import ControlAPI

/// The place for one running experiment on a cluster's page.
///
/// A run tells every second how it stands. One that was killed tells nothing, not even that.
struct ExperimentStage {
    private var told = SupervisorAPI.ExperimentProgress()
    private var heardAt: UInt64 = 0

    /// Measuring a long record takes its time.
    private static let patience: UInt64 = 60_000_000_000
    private static let finalStates: Set<String> = ["held", "broken", "undecided"]

    private var isLive: Bool {
        !self.told.state.isEmpty && !Self.finalStates.contains(self.told.state)
    }

    /// False while another run has the place.
    mutating func take(_ experiment: SupervisorAPI.ExperimentProgress, now: UInt64) -> Bool {
        let isOther = self.told.again != experiment.again
        guard !self.isLive || !isOther || self.isForsaken(now: now) else { return false }
        (self.told, self.heardAt) = (experiment, now)
        return true
    }

    /// Whether its run has fallen silent before its end.
    func isForsaken(now: UInt64) -> Bool { self.isLive && now > self.heardAt + Self.patience }

    /// What is known of a run that nobody hears any more.
    var forsaken: SupervisorAPI.ExperimentProgress {
        mutating get {
            self.told.state = "undecided"
            (self.told.isServed, self.told.waiting) = (nil, nil)
            return self.told
        }
    }
}
