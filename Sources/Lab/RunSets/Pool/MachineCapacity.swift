import OperatingSystem
import Primitives

/// The first estimate of how many runs this machine can do side by side.
struct MachineCapacity {
    /// Whether most runs wait for minutes, as they do for Route 53's real timings.
    let hasLongRuns: Bool
    /// Whether the runs skip the waiting, so that a busy machine only makes them slower.
    let skipsWaiting: Bool
    private let processors = HostSystem.usableProcessorCount

    private static let jobsMax = 12
    private static let bytesPerRun = 768 << 20

    init(hasLongRuns: Bool, skipsWaiting: Bool) {
        (self.hasLongRuns, self.skipsWaiting) = (hasLongRuns, skipsWaiting)
    }

    /// A run mostly waits, so a processor serves two.
    ///
    /// That holds for long runs too: they are idle during an outage, but busy after it.
    var jobs: Int {
        let memory = HostSystem.availableMemoryBytes ?? .max
        return max(1, min(2 * self.processors, memory / Self.bytesPerRun, Self.jobsMax))
    }

    /// The time between two starts, because a start needs far more CPU than the rest of a run.
    ///
    /// Long runs also build up a backlog during their faults, and must not all heal at once.
    var startInterval: Nanoseconds {
        guard !self.skipsWaiting else { return 0 }
        return .seconds(self.hasLongRuns ? 20 : 6) / UInt64(min(self.processors, Self.jobsMax))
    }
}
