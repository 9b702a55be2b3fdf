import CommandKit

/// How a cell looks; what it says never depends on that alone.
public struct Look: Equatable, Sendable {
    public enum Tone: Sendable { case plain, dim, good, warning, bad, accent }

    var tone = Tone.plain
    var isBold = false
    /// Dark on light, as what is selected.
    var isReversed = false

    public static let plain = Look()
    public static let dim = Look(tone: .dim)
    public static let good = Look(tone: .good)
    public static let warning = Look(tone: .warning)
    public static let bad = Look(tone: .bad)
    public static let accent = Look(tone: .accent)
    public static let bold = Look(isBold: true)
}

public struct Cell: Equatable, Sendable {
    /// Nil right of a character that takes two columns.
    public var character: Character?
    public var look: Look

    static let blank = Cell(character: " ", look: .plain)
}

public struct ScreenSize: Equatable, Sendable {
    public var columns: Int
    public var rows: Int

    public init(columns: Int, rows: Int) {
        self.columns = columns
        self.rows = rows
    }
}

/// A whole screen: rows of cells, on which text is put at its place.
public struct Frame: Equatable, Sendable {
    public enum Alignment { case left, right }

    public let size: ScreenSize
    let charset: Charset
    private(set) public var rows: [[Cell]]

    public init(_ size: ScreenSize, _ charset: Charset) {
        self.size = size
        self.charset = charset
        let row = [Cell](repeating: .blank, count: size.columns)
        self.rows = [[Cell]](repeating: row, count: size.rows)
    }

    /// Puts a text into so many columns, or into all that are left; gives the column behind it.
    @discardableResult
    public mutating func put(
        _ text: String,
        _ look: Look = .plain,
        row: Int,
        at column: Int,
        width: Int? = nil,
        _ alignment: Alignment = .left
    ) -> Int {
        let room = min(width ?? .max, self.size.columns - column)
        guard self.rows.indices.contains(row), column >= 0, room > 0 else { return column }
        let ellipsis: Character = self.charset == .unicode ? "…" : "~"
        let line = CellText.fitted(self.charset.line(text), to: room, ellipsis: ellipsis)
        var place = column
        if alignment == .right { place += room - CellText.columns(of: line) }
        // Of a character of two columns no half stays.
        if place > 0, self.rows[row][place].character == nil {
            self.rows[row][place - 1].character = " "
        }
        for character in line {
            self.rows[row][place] = Cell(character: character, look: look)
            place += 1
            if CellText.columns(of: character) == 2 {
                self.rows[row][place] = Cell(character: nil, look: look)
                place += 1
            }
        }
        if place < self.size.columns, self.rows[row][place].character == nil {
            self.rows[row][place].character = " "
        }
        return place
    }

    /// Puts one character of one column, such as those of bars, which are many.
    mutating func put(_ character: Character, _ look: Look, row: Int, at column: Int) {
        guard self.rows.indices.contains(row), self.rows[row].indices.contains(column) else {
            return
        }
        self.rows[row][column] = Cell(character: character, look: look)
    }

    /// Changes how a part of a row looks.
    mutating func restyle(row: Int, _ columns: Range<Int>, _ change: (inout Look) -> Void) {
        guard self.rows.indices.contains(row) else { return }
        for column in columns.clamped(to: 0..<self.size.columns) {
            change(&self.rows[row][column].look)
        }
    }

    /// What is to be read, without looks and blanks at the end.
    public var text: String {
        var lines = self.rows.map { row in
            var line = String(row.compactMap(\.character))
            while line.last == " " { line.removeLast() }
            return line
        }
        while lines.last?.isEmpty == true { lines.removeLast() }
        return lines.map { $0 + "\n" }.joined()
    }
}
