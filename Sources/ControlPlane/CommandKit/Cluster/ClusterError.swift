public import EventLoop
import OperatingSystem
public import Topology
public import UserText

/// A command's failure, with a hint on how to fix it.
public struct ClusterError: Error, Equatable, Sendable {
    public var message: String
    public var hint: String

    public init(_ message: String, hint: String) {
        self.message = message
        self.hint = hint
    }

    /// Describes a rejected plan, listing each reason with its hint.
    public init(_ headline: String, _ rejections: [TopologyChangePlan.Rejection], file: String) {
        let lines = rejections.map { "\n  \($0.reason)\n    \($0.formatHint(file: file))" }
        self.init(headline + lines.joined(), hint: "")
    }

    /// A file that the user provided cannot be read.
    public init(_ error: InputError) { self.init(error.description, hint: error.hint) }

    /// Describes a failure to create an event loop.
    public init(_ error: LoopError) {
        self.init(error.description, hint: "Check the resource limits: ulimit -a")
    }

    /// The cluster's directory cannot be written.
    public init(_ error: FileError) {
        let hint = ContainerEnvironment.hint(for: error) ?? Self.hint(forErrno: error.code)
        self.init(error.description, hint: hint)
    }

    /// Returns the hint for a system call that failed during cluster setup.
    public static func hint(forErrno code: Int32) -> String {
        let elsewhere = "another directory: ATOLL_DIR=/path atoll up"
        switch code {
        case EMFILE, ENFILE, EAGAIN, ENOMEM: return "Check the resource limits: ulimit -a"
        case ENOSPC, EDQUOT: return "Free some disk space, or choose " + elsewhere
        case EISDIR, ENOTDIR:
            return "Move the conflicting file or directory, or choose " + elsewhere
        case ENOENT: return "Restore the missing path, or choose " + elsewhere
        default: return "Choose " + elsewhere
        }
    }
}

extension TopologyChangePlan.Rejection {
    /// Returns the hint with `FILE` replaced by a path.
    public func formatHint(file: String) -> String {
        self.hint.split(separator: " ").map { word in
            word == "FILE" ? TextEscaper.quoteForShell(file) : String(word)
        }.joined(separator: " ")
    }
}
