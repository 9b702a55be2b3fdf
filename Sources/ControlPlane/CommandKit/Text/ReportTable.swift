import UserText

/// The color and width settings for terminal output.
public struct TextStyle: Sendable {
    public var isColored: Bool
    /// The terminal's width in columns; nil for no limit.
    public var width: Int?

    public init(isColored: Bool, width: Int? = nil) {
        self.isColored = isColored
        self.width = width
    }

    public static let plain = TextStyle(isColored: false)

    public func bold(_ text: String) -> String { self.applyColor(to: text, code: "1") }
    public func dim(_ text: String) -> String { self.applyColor(to: text, code: "2") }
    public func red(_ text: String) -> String { self.applyColor(to: text, code: "31") }
    public func green(_ text: String) -> String { self.applyColor(to: text, code: "32") }
    public func yellow(_ text: String) -> String { self.applyColor(to: text, code: "33") }

    /// Returns the text without color codes.
    public static func plainText(_ text: String) -> String {
        guard text.contains("\u{1B}") else { return text }
        let parts = text.split(separator: "\u{1B}", omittingEmptySubsequences: false)
        return String(parts[0])
            + parts.dropFirst().map { $0.drop { $0 != "m" }.dropFirst() }.joined()
    }

    static let reset = "\u{1B}[0m"
    private static let codes = ["0", "1", "2", "31", "32", "33"].map { "\u{1B}[\($0)m" }

    /// Returns the color code at the start of `bytes`, if it is one that a style writes.
    static func colorCode(startingAt bytes: ArraySlice<UInt8>) -> String? {
        self.codes.first { bytes.starts(with: $0.utf8) }
    }

    private func applyColor(to text: String, code: String) -> String {
        self.isColored && !text.isEmpty ? "\u{1B}[\(code)m\(text)\(Self.reset)" : text
    }
}

/// One field of a table, with its control characters escaped.
public struct TableCell: Equatable, Sendable {
    fileprivate enum Highlight { case plain, good, warning, bad, dim }

    public let text: String
    private let tone: Highlight
    /// Numbers are right-aligned.
    fileprivate let isNumber: Bool

    private init(text: String, tone: Highlight = .plain, isNumber: Bool = false) {
        (self.text, self.tone, self.isNumber) = (
            TextEscaper.escapeControlCharacters(in: text), tone, isNumber
        )
    }

    public static func plain(_ text: String) -> Self { Self(text: text) }
    public static func number(_ text: String) -> Self { Self(text: text, isNumber: true) }
    public static func good(_ text: String) -> Self { Self(text: text, tone: .good) }
    public static func warning(_ text: String) -> Self { Self(text: text, tone: .warning) }
    /// A right-aligned number that is highlighted as a warning.
    public static func warningNumber(_ text: String) -> Self {
        Self(text: text, tone: .warning, isNumber: true)
    }
    public static func bad(_ text: String) -> Self { Self(text: text, tone: .bad) }
    public static func dim(_ text: String) -> Self { Self(text: text, tone: .dim) }

    fileprivate func applyHighlight(to text: String, style: TextStyle) -> String {
        switch self.tone {
        case .plain: text
        case .good: style.green(text)
        case .warning: style.yellow(text)
        case .bad: style.red(text)
        case .dim: style.dim(text)
        }
    }
}

/// Rows of cells, printed with each column as wide as its widest cell.
///
/// On a terminal that is too narrow the table gives up what matters least, so that no line wraps.
public struct ReportTable: Sendable {
    /// A rule that narrows the table, naming a column by its heading.
    public enum ShrinkRule: Sendable {
        case drop(String)
        /// Truncates a text column; numbers are never truncated.
        case shorten(String, to: Int)
    }

    private let headings: [String]
    private var rows: [[TableCell]]
    private let indent: Int
    private let shrinkRules: [ShrinkRule]
    private let gap = 2

    /// Creates a table with optional headings; the shrink rules apply in order.
    public init(
        indent: Int = 0,
        headings: [String] = [],
        shrinking shrinkRules: [ShrinkRule] = []
    ) {
        self.indent = indent
        self.shrinkRules = shrinkRules
        self.headings = headings
        self.rows = headings.isEmpty ? [] : [headings.map { .dim($0) }]
    }

    public var isEmpty: Bool { self.rows.isEmpty }

    public mutating func addRow(_ cells: [TableCell]) { self.rows.append(cells) }

    /// The table as lines, each ended by a newline and without trailing blanks.
    public func rendered(_ style: TextStyle) -> String {
        var columns = self.columns
        if let width = style.width { self.fitColumns(&columns, into: width - self.indent) }
        return self.rows.map { self.renderRow($0, columns: columns, style: style) }.joined()
    }

    // MARK: Columns

    private struct Column {
        let index: Int
        var width: Int
        /// Whether the column and its heading are right-aligned.
        let isNumber: Bool
        /// Whether overflowing text continues on the next line.
        var isWrapped = false
    }

    private static let textWidthMin = 8
    private static let wrappedWidthMin = 20

    private var columns: [Column] {
        (0..<(self.rows.map(\.count).max() ?? 0)).map { index in
            let cells = self.rows.filter { index < $0.count }.map { $0[index] }
            return Column(
                index: index,
                width: cells.map { TerminalText.displayWidth(of: $0.text) }.max() ?? 0,
                isNumber: cells.contains(where: \.isNumber)
            )
        }
    }

    private func excessWidth(of columns: [Column], over width: Int) -> Int {
        columns.reduce(0) { $0 + $1.width } + self.gap * (columns.count - 1) - width
    }

    private func fitColumns(_ columns: inout [Column], into width: Int) {
        for rule in self.shrinkRules {
            let excess = self.excessWidth(of: columns, over: width)
            guard excess > 0 else { return }
            switch rule {
            case .drop(let heading): columns.removeAll { self.heading(of: $0) == heading }
            case .shorten(let heading, let least):
                for position in columns.indices
                where self.heading(of: columns[position]) == heading && !columns[position].isNumber
                {
                    let cut = columns[position].width - excess
                    columns[position].width = min(columns[position].width, max(least, cut))
                }
            }
        }
        // Wrap a final text column; otherwise truncate the widest texts, then drop the last
        // columns.
        if let last = columns.last, !last.isNumber {
            let room = last.width - self.excessWidth(of: columns, over: width)
            if room < last.width, room >= Self.wrappedWidthMin {
                columns[columns.count - 1].width = room
                columns[columns.count - 1].isWrapped = true
            }
        }
        // The loop below removes one character at a time, and a cell can hold a whole item.
        for position in columns.indices where !columns[position].isNumber {
            columns[position].width = min(columns[position].width, max(width, Self.textWidthMin))
        }
        while self.excessWidth(of: columns, over: width) > 0, !columns.isEmpty {
            let texts = columns.indices.filter {
                !columns[$0].isNumber && columns[$0].width > Self.textWidthMin
            }
            if let longest = texts.max(by: { columns[$0].width < columns[$1].width }) {
                columns[longest].width -= 1
            } else {
                columns.removeLast()
            }
        }
    }

    private func heading(of column: Column) -> String? {
        column.index < self.headings.count ? self.headings[column.index] : nil
    }

    // MARK: Lines

    private func renderRow(_ row: [TableCell], columns: [Column], style: TextStyle) -> String {
        var text = String(repeating: " ", count: self.indent)
        var start = self.indent
        for (position, column) in columns.enumerated() where column.index < row.count {
            let cell = row[column.index]
            let isLast = position == columns.count - 1 || columns[position + 1].index >= row.count
            if column.isWrapped {
                let parts = Self.wrapText(cell.text, at: column.width)
                let margin = "\n" + String(repeating: " ", count: start)
                text += parts.map { cell.applyHighlight(to: $0, style: style) }.joined(
                    separator: margin
                )
                continue
            }
            let shown = TerminalText.truncated(cell.text, to: column.width)
            let room = column.width - TerminalText.displayWidth(of: shown)
            let padding = String(repeating: " ", count: room)
            if column.isNumber {
                text += padding + cell.applyHighlight(to: shown, style: style)
            } else {
                text += cell.applyHighlight(to: shown, style: style) + (isLast ? "" : padding)
            }
            if !isLast { text += String(repeating: " ", count: self.gap) }
            start += column.width + self.gap
        }
        while text.last == " " { text.removeLast() }
        return text + "\n"
    }

    /// Wraps text at word boundaries, splitting words that are longer than a line.
    static func wrapText(_ text: String, at width: Int) -> [String] {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let line = lines.last, line.count + 1 + word.count <= width {
                lines[lines.count - 1] += " " + word
                continue
            }
            var rest = word
            for _ in 0..<(word.count - 1) / max(width, 1) {
                lines.append(String(rest.prefix(width)))
                rest = rest.dropFirst(width)
            }
            lines.append(String(rest))
        }
        return lines
    }
}
