import OperatingSystem
import UserText

/// The defaults and hints that differ in a container, whose image sets `ATOLL_CONTAINER=1`.
///
/// Atoll does not detect containers, because a wrong guess would open its ports to the network.
public enum ContainerEnvironment {
    public static var isActive: Bool {
        getenv("ATOLL_CONTAINER").map { String(cString: $0) } == "1"
    }

    /// The default of `--listen`; a published port cannot reach a container's loopback.
    public static func defaultListenAddress(for command: ParsedCommand) -> String {
        // Temporary clusters serve only their parent, and deployments name their addresses.
        let isExempt = ["--die-with-parent", "--database", "--stand-in", "--attach"]
            .contains(where: command.hasOption)
        return self.isActive && !isExempt ? "0.0.0.0" : "127.0.0.1"
    }

    /// The default of `--api-listen`, which follows `--listen` in a container; nil for loopback.
    public static func defaultAPIAddress(for command: ParsedCommand) -> String? {
        let usual = self.defaultListenAddress(for: command)
        let address = command.optionValue("--listen") ?? usual
        return usual.hasPrefix("127.") || address.hasPrefix("127.") ? nil : address
    }

    /// Returns the container option that makes a path writable; nil if that is not the problem.
    public static func hint(for error: FileError) -> String? {
        guard self.isActive, error.code == EROFS || error.code == EACCES else { return nil }
        var (path, status) = (Files.absolutePath(error.path), stat())
        while stat(path, &status) != 0 {
            let parent = Files.parentDirectory(of: path)
            guard parent.count > 1 else {
                return "Mount a volume at \(TextEscaper.quoteForShell(path))."
            }
            path = parent
        }
        guard error.code == EACCES else {
            let folder = TextEscaper.quoteForShell(
                Files.isDirectory(path) ? path : Files.parentDirectory(of: path)
            )
            return "Mount a writable volume at \(folder), or add --tmpfs \(folder)"
        }
        let name = TextEscaper.quoteForShell(path)
        guard status.st_uid != geteuid() else {
            return "Let its owner write to \(name). With SELinux, mount it with the option :z."
        }
        return "\(name) belongs to user \(status.st_uid). Run the container with --user "
            + "\(status.st_uid), or mount a folder there that user \(geteuid()) owns."
    }
}
