/// Facts about the machine or container in which this process runs.
public enum HostSystem {
    /// A folder whose files stay in memory; it may be missing or small.
    public static let memoryFolder = "/dev/shm"

    /// The identifier of the machine's current boot; empty if it is unknown.
    public static var bootID: String {
        KernelText.words(inFile: "/proc/sys/kernel/random/boot_id").first ?? ""
    }

    /// The time for which the machine has been suspended since boot.
    public static var suspendedNanoseconds: UInt64 {
        var (all, awake) = (timespec(), timespec())
        clock_gettime(CLOCK_MONOTONIC, &awake)
        clock_gettime(CLOCK_BOOTTIME, &all)
        let difference = (all.tv_sec - awake.tv_sec) * 1_000_000_000 + all.tv_nsec - awake.tv_nsec
        return UInt64(max(0, difference))
    }

    /// The smaller of the machine's available memory and the container's limit, if either is known.
    public static var availableMemoryBytes: Int? {
        let available = KernelText.words(inFile: "/proc/meminfo", after: "MemAvailable:").first
            .flatMap { Int($0) }.map { $0 << 10 }
        let limit = KernelText.words(inFile: "/sys/fs/cgroup/memory.max").first.flatMap { Int($0) }
        return [available, limit].compactMap { $0 }.min()
    }

    /// The number of processors that the affinity mask and the container's quota allow.
    public static var usableProcessorCount: Int {
        self.countProcessors(
            online: sysconf(Int32(_SC_NPROCESSORS_ONLN)),
            status: SystemProcess.current.read("status"),
            quota: readFileBytes("/sys/fs/cgroup/cpu.max") ?? []
        )
    }

    /// The number of other threads that run or wait to run, per processor of the whole machine.
    public static var runQueueLength: Double? {
        let words = KernelText.words(inFile: "/proc/loadavg")
        guard words.count > 3, let count = Int(words[3].prefix { $0 != "/" }), count > 0
        else { return nil }
        return Double(count - 1) / Double(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))))
    }

    package static func countProcessors(online: Int, status: [UInt8], quota: [UInt8]) -> Int {
        let allowed = KernelText.words(in: status, after: "Cpus_allowed:").joined()
            .compactMap(\.hexDigitValue).reduce(0) { $0 + $1.nonzeroBitCount }
        var count = min(online, allowed > 0 ? allowed : .max)
        let times = KernelText.words(in: quota).compactMap { Int($0) }
        if times.count == 2, times[1] > 0 { count = min(count, times[0] / times[1]) }
        return max(1, count)
    }

    /// Whether a path names devices or kernel state instead of stored files.
    public static func isVirtual(path: String) -> Bool {
        ["/dev/", "/proc/", "/sys/"].contains { (path + "/").hasPrefix($0) }
    }
}
