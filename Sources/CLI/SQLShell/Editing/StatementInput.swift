import PartiQL

/// What can be told of a text before anybody is asked.
enum StatementInput {
    private static let verbs = ["SELECT", "INSERT", "UPDATE", "DELETE"]

    /// The first word, in capitals.
    static func verb(_ text: String) -> String {
        text.trimmed.prefix(while: \.isLetter).uppercased()
    }

    static func isStatement(_ text: String) -> Bool { self.verbs.contains(self.verb(text)) }

    /// Nil for what is no statement.
    static func parsed(_ text: String) -> Statement? { try? Statement(parsing: Array(text.utf8)) }

    /// The last statement of a text that goes on in the next line: until a semicolon.
    static func openPiece(of text: String) -> StatementText.Piece? {
        let bytes = Array(text.utf8)
        var offset = 0
        while let start = StatementText.start(in: bytes, from: offset) {
            let piece = StatementText.piece(of: bytes, from: start)
            guard piece.isEnded else { return piece }
            offset = piece.range.upperBound + 1
        }
        return nil
    }

    /// The line with a mistake, and a mark below it; empty when the place is not known.
    static func pointing(at place: Range<Int>?, in text: String) -> String {
        let bytes = Array(text.utf8)
        guard let place, place.upperBound <= bytes.count else { return "" }
        let found = TextPlace(place, in: bytes)
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        guard found.line <= lines.count else { return "" }
        let mark = String(repeating: "^", count: max(1, found.length))
        // The text may come from a file that somebody else wrote.
        let line = ItemText.echo(lines[found.line - 1])
        return "\(line)\n\(String(repeating: " ", count: found.column - 1))\(mark)\n"
    }
}
