/// Describes this process as other processes see it.
public enum ProcessIdentity {
    /// Identifies the namespace in which this process's IDs are valid; empty if it is unknown.
    public static let pidNamespace = linkTarget("/proc/self/ns/pid") ?? ""

    /// Identifies the namespace in which this process's ports are valid; empty if it is unknown.
    public static let networkNamespace = SystemProcess.current.networkNamespace ?? ""

    /// The start time in clock ticks since boot; zero if it is unknown.
    public static let startTicks: UInt64 = {
        // QEMU invents the contents of /proc/self/stat, but not those of the main thread's file.
        let bytes = readFileBytes("/proc/self/task/\(getpid())/stat") ?? []
        return ProcessStatus(parsing: bytes)?.startTicks ?? 0
    }()
}
