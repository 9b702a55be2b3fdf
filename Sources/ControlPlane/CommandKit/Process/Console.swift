public import JSON
import OperatingSystem
import UserText

/// Prints results to standard output, and errors and progress to standard error.
///
/// All text passes through `TextEscaper.sanitizeOutput`, except that of ``printVerbatim(_:)``.
public struct Console: Sendable {
    public var style: TextStyle
    public var errorStyle: TextStyle

    /// Colours only on terminals, and never when `NO_COLOR` is set (no-color.org).
    public init() {
        let allowsColor = getenv("NO_COLOR").map { $0.pointee == 0 } ?? true
        self.style = TextStyle(
            isColored: allowsColor && isatty(STDOUT_FILENO) == 1,
            width: Self.terminalWidth(of: STDOUT_FILENO)
        )
        self.errorStyle = TextStyle(isColored: allowsColor && isatty(STDERR_FILENO) == 1)
    }

    /// Returns a terminal's width in columns; nil if it is unknown or the file is not a terminal.
    private static func terminalWidth(of file: Int32) -> Int? {
        self.terminalSize(of: file)?.columns
    }

    /// Returns the size of a terminal; nil for another file, or if the width is unknown.
    public static func terminalSize(of file: Int32) -> (rows: Int, columns: Int)? {
        // The fields of `winsize`, which the compiler may assign to a module that Glibc hides.
        var size = [UInt16](repeating: 0, count: 4)
        guard ioctl(file, UInt(TIOCGWINSZ), &size) == 0, size[1] > 0 else { return nil }
        return (Int(size[0]), Int(size[1]))
    }

    /// Prints to standard output; returns false and sets `errno` on failure, as behind `| head`.
    @discardableResult
    public func print(_ text: String) -> Bool {
        self.printVerbatim(TextEscaper.sanitizeOutput(text, style: self.style))
    }

    /// Prints cursor movements, CI annotations or text for another program, without escaping.
    @discardableResult
    public func printVerbatim(_ text: String) -> Bool {
        if Files.write(Array(text.utf8), to: STDOUT_FILENO) { return true }
        // A closed pipe or terminal is not an error.
        if errno != EPIPE, errno != EIO { Self.outputErrno = errno }
        return false
    }

    /// The `errno` of a failed write to standard output.
    ///
    /// Safe because it is one machine word that is read only at exit.
    private nonisolated(unsafe) static var outputErrno: Int32 = 0

    /// Returns the final exit code, turning success into failure if output was lost.
    public func finalExitCode(for code: Int32) -> Int32 {
        guard code == ExitCode.success, Self.outputErrno != 0 else { return code }
        self.printError("standard output: \(String(cString: strerror(Self.outputErrno)))")
        return ExitCode.failed
    }

    public func print(_ json: JSONValue) { self.print(json.prettyPrinted() + "\n") }

    /// Prints JSON if the command has `--json`, and text otherwise.
    public func print(
        _ json: JSONValue,
        for command: ParsedCommand,
        or text: @autoclosure () -> String
    ) {
        self.print(command.hasOption("--json") ? json.prettyPrinted() + "\n" : text())
    }

    /// Erases the progress line, if standard output is a terminal.
    public func eraseLine() {
        if isatty(STDOUT_FILENO) == 1 { self.printVerbatim("\r\u{1B}[K") }
    }

    /// Prints to standard error.
    public func printToStandardError(_ text: String) {
        Files.write(
            Array(TextEscaper.sanitizeOutput(text, style: self.errorStyle).utf8),
            to: STDERR_FILENO
        )
    }

    /// Prints `atoll: message` to standard error, followed by what to do next.
    public func printError(_ message: String, hint: String = "") {
        let text = message + "\n" + (hint.isEmpty ? "" : "  \(hint)\n")
        self.printToStandardError(self.errorStyle.red("atoll: ") + TextEscaper.sanitizeOutput(text))
    }
}

/// The process exit codes.
public enum ExitCode {
    public static let success: Int32 = 0
    public static let failed: Int32 = 1
    public static let usageError: Int32 = 2
    /// No check failed, but some could not be completed.
    public static let inconclusive: Int32 = 2
    /// A node's data on disk is corrupt, so restarting it cannot help.
    public static let corruptData: Int32 = 3
}
