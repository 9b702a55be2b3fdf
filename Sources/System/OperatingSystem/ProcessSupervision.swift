import CLinux

/// Keeps track of descendants whose parents exit.
public enum ProcessSupervision {
    /// Starts a program in a new session, and returns its ID, or -1 with `errno`.
    ///
    /// From now on this process adopts the orphans among its descendants, and must reap them.
    public static func startAdoptingOrphans(_ arguments: [String]) -> Int32 {
        let strings = arguments.map { strdup($0) }
        defer { for string in strings { free(string) } }
        return atoll_start_supervised(strings + [nil])
    }

    /// Returns the next exit of a child or stop of a ``TracedThread``, without waiting.
    public static func nextEvent() -> (pid: Int32, waitStatus: Int32)? {
        var status: Int32 = 0
        let pid = atoll_poll_child_or_tracee(&status)
        return pid > 0 ? (pid, status) : nil
    }

    /// Returns the words before a command that get it a signal, such as `KILL`, when its parent
    /// exits; nil if the system lacks the tool.
    public static func parentExitWrapper(signal: String) -> (program: String, arguments: [String])?
    {
        let program = "/usr/bin/setpriv"
        return access(program, X_OK) == 0 ? (program, ["--pdeathsig", signal, "--"]) : nil
    }

    /// Returns shell code that prints the IDs of the processes with an environment entry.
    ///
    /// `word` is shell code too, and expands to `NAME=value`.
    public static func shellSearch(forEnvironment word: String) -> String {
        "grep -lsxzF \(word) /proc/[0-9]*/environ | cut -d/ -f3"
    }
}
