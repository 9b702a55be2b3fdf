import CommandKit
import OperatingSystem
import UserText

/// Prints a demo's text, and below it a prompt that the next text replaces.
@MainLoop final class DemoScreen {
    let style: TextStyle
    /// Whether the output is a terminal, in which a line can be erased.
    let isLive: Bool
    /// Called when the output is closed, for example by `| head`.
    var onOutputClosed: () -> Void = {}
    private var isClosed = false
    private var isPrompting = false
    /// Whether the last permanent line is blank.
    private var endsWithBlankLine = false

    private nonisolated static let margin = "  "
    private nonisolated static let textWidth = 76
    nonisolated static let width = margin.count + textWidth

    nonisolated init(_ style: TextStyle, isLive: Bool) {
        self.style = style
        self.isLive = isLive
    }

    // MARK: Permanent text

    func printTitle(_ text: String) { self.printLines(["", self.style.bold(text)]) }

    func printParagraph(_ text: String) { self.printLines(Self.wrapped(text, at: Self.textWidth)) }

    func printNarration(_ text: String) {
        let lines = Self.wrapped(text, at: Self.textWidth).map(self.style.bold)
        self.printLines((self.endsWithBlankLine ? [] : [""]) + lines)
    }

    func clear() { self.write("\u{1B}[H\u{1B}[J") }

    /// Lists commands with their purposes as aligned comments.
    func printSuggestedCommands(_ commands: [(command: String, purpose: String)]) {
        let width = commands.map(\.command.count).max() ?? 0
        let lines = commands.map { command, purpose in
            "  \(command)" + String(repeating: " ", count: width - command.count + 2)
                + self.style.dim("# \(purpose)")
        }
        self.printLines(["", self.style.bold("Try it yourself")] + lines + [""])
    }

    /// Prints lines without wrapping them.
    func printLines(_ lines: [String]) {
        self.write(self.joinWithMargin(lines))
        self.endsWithBlankLine = lines.last?.isEmpty ?? self.endsWithBlankLine
    }

    /// Prints a table between blank lines.
    func printTable(_ table: ReportTable) {
        let lines = table.rendered(self.style).split(separator: "\n").map(String.init)
        self.printLines((self.endsWithBlankLine ? [] : [""]) + lines + [""])
    }

    // MARK: Temporary text

    /// Shows a temporary line if the output is a terminal.
    func prompt(_ text: String) {
        guard self.isLive else { return }
        self.isPrompting = true
        self.write(Self.margin + self.style.dim(text))
    }

    func removePrompt() {
        if self.isPrompting { self.write("\r\u{1B}[K") }
        self.isPrompting = false
    }

    /// Discards all further output.
    func close() {
        self.removePrompt()
        self.isClosed = true
    }

    // MARK: Writing

    private func joinWithMargin(_ lines: [String]) -> String {
        let text = lines.map { ($0.isEmpty ? "" : Self.margin + $0) + "\n" }.joined()
        return TextEscaper.sanitizeOutput(text, style: self.style)
    }

    private func write(_ text: String) {
        guard !self.isClosed, !text.isEmpty else { return }
        if !Files.write(Array(text.utf8), to: STDOUT_FILENO) { self.onOutputClosed() }
    }

    private static func wrapped(_ text: String, at width: Int) -> [String] {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let line = lines.last, line.count + 1 + word.count <= width {
                lines[lines.count - 1] += " " + word
            } else {
                lines.append(String(word))
            }
        }
        return lines
    }
}
