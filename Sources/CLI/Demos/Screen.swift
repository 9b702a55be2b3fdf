import CommandKit
import Glibc

/// What people see: text that stays, and beneath it a picture that changes while things happen.
///
/// A picture is drawn over the one before. Where that cannot be, because the output is no terminal,
/// only pictures that stay are printed.
@MainLoop final class Screen {
    let style: TextStyle
    /// Whether one picture can be drawn over another.
    let isLive: Bool
    /// Called when nobody reads any more, as behind `| head`.
    var onGone: () -> Void = {}
    private var isClosed = false
    private var isPrompting = false
    /// What can still change: a picture, with blank lines around it.
    private var picture: [String] = []
    /// Whether the last line that stays is a blank one.
    private var isApart = false

    private nonisolated static let margin = "  "
    private static let textWidth = 76
    nonisolated static let width = margin.count + Picture.width

    nonisolated init(_ style: TextStyle, isLive: Bool) {
        self.style = style
        self.isLive = isLive
    }

    // MARK: What stays

    func title(_ text: String) { self.print(["", self.style.bold(text)]) }

    /// A paragraph, broken between words.
    func say(_ text: String) { self.print(Self.broken(text, at: Self.textWidth)) }

    /// What is about to happen, with its number.
    func announce(_ number: Int, _ text: String) {
        let lines = Self.broken(text, at: Self.textWidth - 3)
        let numbered = lines.enumerated().map { index, line in
            (index == 0 ? self.style.dim("\(number)") : " ") + "  " + self.style.bold(line)
        }
        self.print((self.isApart ? [] : [""]) + numbered)
    }

    /// A command as people type it.
    func command(_ text: String) { self.print([self.style.dim("$ ") + text]) }

    func aside(_ text: String) { self.print([self.style.dim(text)]) }

    /// Commands beneath each other, each with what it is for.
    func suggest(_ commands: [(command: String, purpose: String)]) {
        let width = commands.map(\.command.count).max() ?? 0
        let lines = commands.map { command, purpose in
            "  \(command)" + String(repeating: " ", count: width - command.count + 2)
                + self.style.dim("# \(purpose)")
        }
        self.print(["", self.style.bold("Try it yourself")] + lines + [""])
    }

    /// Lines as they are, such as those of a table.
    func print(_ lines: [String]) {
        self.write(
            self.erasure + Self.text(of: lines) + (self.isLive ? Self.text(of: self.picture) : "")
        )
        self.isApart = lines.last?.isEmpty ?? self.isApart
    }

    // MARK: What changes

    func draw(_ picture: Picture) {
        let lines = (self.isApart ? [] : [""]) + picture.lines(self.style) + [""]
        guard lines != self.picture else { return }
        if self.isLive { self.write(self.erasure + Self.text(of: lines)) }
        self.picture = lines
    }

    /// The picture that was drawn last stays; the next one comes beneath.
    func keep() {
        if !self.isLive { self.write(Self.text(of: self.picture)) }
        self.picture = []
        self.isApart = true
    }

    /// A line that is soon gone; only where that can be.
    func prompt(_ text: String) {
        guard self.isLive else { return }
        self.isPrompting = true
        self.write(Self.margin + self.style.dim(text))
    }

    func removePrompt() {
        if self.isPrompting { self.write("\r\u{1B}[K") }
        self.isPrompting = false
    }

    /// Nothing is written from now on.
    func close() {
        self.removePrompt()
        self.isClosed = true
    }

    // MARK: Writing

    /// Moves up to where the picture began, and clears all from there.
    private var erasure: String {
        self.isLive && !self.picture.isEmpty ? "\u{1B}[\(self.picture.count)A\u{1B}[J" : ""
    }

    private static func text(of lines: [String]) -> String {
        lines.map { ($0.isEmpty ? "" : self.margin + $0) + "\n" }.joined()
    }

    private func write(_ text: String) {
        guard !self.isClosed, !text.isEmpty else { return }
        if !Files.write(Array(text.utf8), to: STDOUT_FILENO) { self.onGone() }
    }

    private static func broken(_ text: String, at width: Int) -> [String] {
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
