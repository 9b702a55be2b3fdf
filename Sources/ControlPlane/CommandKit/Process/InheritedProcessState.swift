import OperatingSystem

/// The descriptors, arguments and signal dispositions that a process inherits from its parent.
public enum InheritedProcessState {
    /// Opens `/dev/null` for closed standard streams.
    ///
    /// Otherwise the next file or socket would get their descriptor and receive printed output.
    public static func openStandardStreams() {
        for file in [STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO] where fcntl(file, F_GETFD) < 0 {
            _ = open("/dev/null", O_RDWR)
        }
    }

    /// The arguments after the program's name.
    public static var arguments: [String] {
        guard CommandLine.arguments.isEmpty else { return Array(CommandLine.arguments.dropFirst()) }
        // Swift finds none once a preloaded library, such as faketime's, has set a variable.
        return Array(SystemProcess.current.arguments.dropFirst())
    }

    /// The signals that stop this process, excluding SIGHUP under `nohup`.
    public static let stopSignals: [Int32] =
        [SIGINT, SIGTERM] + (isSignalIgnored(SIGHUP) ? [] : [SIGHUP])
}
