import OperatingSystem

/// Reads the state of processes in this PID namespace.
///
/// A process ID from a file may be stale or belong to a container: see ``ClusterState/localPID``.
public enum ProcessTable {
    /// Whether a process exists and is not a zombie.
    ///
    /// With a `startTime`, another process that has reused the ID does not count.
    public static func isAlive(_ pid: Int32, startTime: UInt64? = nil) -> Bool {
        guard pid > 0, kill(pid, 0) == 0 || errno == EPERM else { return false }
        guard SystemProcess(pid).status?.state != .zombie else { return false }
        guard let startTime, startTime != 0 else { return true }
        let actual = self.startTime(of: pid)
        return actual == 0 || actual == startTime
    }

    /// A process's start time in clock ticks since boot; zero if it is unknown.
    public static func startTime(of pid: Int32) -> UInt64 {
        pid == getpid() ? ProcessIdentity.startTicks : SystemProcess(pid).status?.startTicks ?? 0
    }

    /// Whether the process is stopped by a signal.
    public static func isStopped(_ pid: Int32) -> Bool {
        SystemProcess(pid).status?.state == .stopped
    }

    /// A process's share of memory (PSS); nil if it has exited or belongs to another user.
    public static func proportionalBytes(of pid: Int32) -> UInt64? {
        SystemProcess(pid).proportionalBytes
    }

    /// The identifier of the machine's current boot.
    public static let bootID = HostSystem.bootID

    public static func parent(of pid: Int32) -> Int32? { SystemProcess(pid).status?.parent }
}
