import OperatingSystem

/// A process's cumulative CPU time and current memory use.
public struct ProcessUsage: Equatable, Sendable {
    /// User and system time in nanoseconds.
    public var cpuNanoseconds: UInt64
    public var residentBytes: UInt64

    /// Returns this process's usage.
    public static func current() -> ProcessUsage {
        ProcessUsage(
            cpuNanoseconds: CurrentProcess.cpuNanoseconds,
            residentBytes: CurrentProcess.residentBytes ?? 0
        )
    }
}

/// Reads a system clock, in nanoseconds.
public func readClock(_ clock: Int32) -> UInt64 {
    var time = timespec()
    clock_gettime(clock, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
}
