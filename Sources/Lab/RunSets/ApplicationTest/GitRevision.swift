import CommandKit
import EventLoop
import OperatingSystem
import Primitives

/// Identifies the source of the application that a sign-off is about.
enum GitRevision {
    /// Git looks at every tracked file, which a slow network disk could prolong without end.
    private static let timeout: Nanoseconds = .seconds(10)
    private static let changedMark = "+"

    /// Returns the commit of a folder; nil if Git does not know one.
    static func describe(_ directory: String) -> String? {
        guard let loop = try? EventLoop(), let ends = openSocketPair(.stream, blocking: false),
            let errors = try? Files.openLog("/dev/null")
        else { return nil }
        defer { for file in ends + [errors] { close(file) } }
        var command = ChildProcess.Command(
            "git",
            [
                "--no-optional-locks", "describe", "--always", "--abbrev=12", "--exclude=*",
                "--dirty=" + self.changedMark,
            ]
        )
        (command.directory, command.output, command.errors) = (directory, ends[1], errors)
        var hasSucceeded = false
        let process = try? loop.spawn(command) { status, signal in
            hasSucceeded = status == 0 && signal == 0
            loop.stop()
        }
        guard let process else { return nil }
        let timer = loop.startTimer(afterNanoseconds: self.timeout) { try? process.kill(SIGKILL) }
        loop.run()
        timer.cancel()
        var bytes = [UInt8](repeating: 0, count: 128)
        let count = hasSucceeded ? read(ends[0], &bytes, bytes.count) : 0
        guard count > 0 else { return nil }
        let text = String(decoding: bytes[..<count], as: UTF8.self)
        return "commit \(text.prefix(while: \.isHexDigit))"
            + (text.contains(self.changedMark) ? " with uncommitted changes" : "")
    }
}
