import Glibc

/// What a process is given by the one that starts it, however odd.
public enum Inheritance {
    /// Puts `/dev/null` in the place of those that are closed: the next file or socket would get
    /// their number, and what is printed with it.
    public static func openStandardStreams() {
        for file in [STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO] where fcntl(file, F_GETFD) < 0 {
            _ = open("/dev/null", O_RDWR)
        }
    }

    /// The command line behind the program's name.
    public static var words: [String] {
        guard CommandLine.arguments.isEmpty else { return Array(CommandLine.arguments.dropFirst()) }
        // Swift finds none once a preloaded library, such as faketime's, has set a variable.
        let bytes = (try? Files.read("/proc/self/cmdline")) ?? []
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropFirst().dropLast()
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The signals that ask this process to end; under `nohup` a hang-up is none.
    public static let stopSignals: [Int32] = {
        var action = sigaction()
        sigaction(SIGHUP, nil, &action)
        let handler = unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
        let isIgnored = handler == unsafeBitCast(SIG_IGN, to: Int.self)
        return [SIGINT, SIGTERM] + (isIgnored ? [] : [SIGHUP])
    }()
}
