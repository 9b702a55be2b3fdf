import OperatingSystem
import Primitives

/// Estimates how many runs this machine can do side by side.
struct MachineCapacity {
    private let processors = HostSystem.usableProcessorCount
    /// The processors' ticks at the start of the current measurement.
    private var sample: (at: Nanoseconds, idle: UInt64, total: UInt64)?

    /// The age at which a run has shown that it mostly waits, as for Route 53's real timings.
    static let longRun: Nanoseconds = .seconds(45)
    private static let jobsMax = 12
    private static let bytesPerRun = 768 << 20
    private static let sampleTime: Nanoseconds = .seconds(5)
    /// The idle share that leaves room for another run and for the peaks of faults.
    private static let idlePercentMin: UInt64 = 40

    /// The first estimate: a run mostly waits, so a processor serves two.
    var jobs: Int {
        let memory = HostSystem.availableMemoryBytes ?? .max
        return max(1, min(2 * self.processors, memory / Self.bytesPerRun, Self.jobsMax))
    }

    /// The time between two starts, because a start needs far more CPU than the rest of a run.
    var startInterval: Nanoseconds { .seconds(6) / UInt64(min(self.processors, Self.jobsMax)) }

    /// Returns true once for each period in which `jobs` runs have left room for another.
    mutating func measureSpareCapacity(beside jobs: Int, now: Nanoseconds) -> Bool {
        guard jobs < Self.jobsMax, self.sample.map({ now >= $0.at + Self.sampleTime }) ?? true,
            let ticks = HostSystem.processorTicks
        else { return false }
        defer { self.sample = (now, ticks.idle, ticks.total) }
        guard let sample = self.sample, now < sample.at + 2 * Self.sampleTime,
            ticks.idle >= sample.idle, ticks.total > sample.total
        else { return false }
        return 100 * (ticks.idle - sample.idle) >= Self.idlePercentMin
            * (ticks.total - sample.total)
            && HostSystem.availableMemoryBytes ?? .max > 2 * Self.bytesPerRun
    }
}
