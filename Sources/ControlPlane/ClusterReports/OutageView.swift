public import CommandKit
public import ControlAPI
public import Dashboard

/// Lays out the result of an outage for `atoll heal`, `status`, `load status` and `top`.
public struct OutageView {
    private let summary: OutageSummary
    private let style: TextStyle

    /// The width of output that does not go to a terminal.
    private static let widthDefault = 80
    private static let indent = "  "

    public init(_ summary: OutageSummary, _ style: TextStyle) {
        self.summary = summary
        self.style = TextStyle(isColored: style.isColored, width: style.width ?? Self.widthDefault)
    }

    public init(_ result: OutageResult, _ style: TextStyle) {
        self.init(OutageSummary(result), style)
    }

    public var text: String { self.lines.map { $0 + "\n" }.joined() }

    /// The whole result.
    public var lines: [String] {
        var table = ReportTable(indent: Self.indent.count)
        for figure in self.summary.figures {
            let value: TableCell =
                switch figure.tone {
                case .plain: .plain(figure.text)
                case .unknown: .warning(figure.text)
                case .bad: .bad(figure.text)
                }
            table.addRow([.plain(figure.label), value, .dim(figure.note)])
        }
        let sentences = self.summary.moves + self.summary.elections
        return self.wrap(self.heading, indent: "").map(self.style.bold)
            + table.rendered(self.style).split(separator: "\n").map(String.init)
            + sentences.flatMap { self.wrap($0) }
            + self.summary.notes.flatMap { self.wrap($0) }.map(self.style.dim)
    }

    /// Returns the whole result if it fits `height`, and otherwise the figures without their notes.
    ///
    /// The caller truncates the lines that are too wide.
    public func lines(fitting height: Int) -> [String] {
        let whole = self.lines
        guard whole.count > height else { return whole }
        var figures: [String] = []
        for figure in self.summary.figures {
            let text = Self.indent + "\(figure.label) \(figure.text)"
            if let last = figures.last, TerminalText.displayWidth(of: last + text) <= self.width {
                figures[figures.count - 1] += text
            } else {
                figures.append(text)
            }
        }
        let sentences = self.summary.elections.prefix(1) + self.summary.moves.suffix(2)
        let lines = [self.heading] + figures + sentences.map { Self.indent + $0 }
        return Array(lines.prefix(max(0, height)))
    }

    private var width: Int { self.style.width ?? Self.widthDefault }

    private var heading: String {
        "Outage \(self.summary.number) (\(self.summary.progress)): \(self.summary.cause)"
    }

    /// Wraps a sentence, and indents its later lines further.
    private func wrap(_ text: String, indent: String = Self.indent) -> [String] {
        let text = TerminalText.sanitizedLine(text)
        guard TerminalText.displayWidth(of: indent + text) > self.width else {
            return [indent + text]
        }
        let room = self.width - indent.count - Self.indent.count
        return TerminalText.wrapped(text, at: room, lines: .max).enumerated().map { index, line in
            indent + (index > 0 ? Self.indent : "") + TerminalText.truncated(line, to: room)
        }
    }
}
