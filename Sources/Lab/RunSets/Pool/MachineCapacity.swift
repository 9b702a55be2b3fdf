import OperatingSystem
import Primitives

/// The first estimate of how many runs this machine can do side by side.
struct MachineCapacity {
    private let processors = HostSystem.usableProcessorCount

    private static let jobsMax = 12
    private static let bytesPerRun = 768 << 20

    /// A run mostly waits, so a processor serves two.
    var jobs: Int {
        let memory = HostSystem.availableMemoryBytes ?? .max
        return max(1, min(2 * self.processors, memory / Self.bytesPerRun, Self.jobsMax))
    }

    /// The time between two starts, because a start needs far more CPU than the rest of a run.
    var startInterval: Nanoseconds { .seconds(6) / UInt64(min(self.processors, Self.jobsMax)) }
}
