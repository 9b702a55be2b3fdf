import PartiQL

/// What may follow in a line: tables, indexes, attributes, words and commands.
struct Completion {
    private static let words = [
        "SELECT", "INSERT INTO", "UPDATE", "DELETE FROM", "FROM", "WHERE", "SET", "REMOVE", "VALUE",
        "AND", "OR", "NOT", "IN", "IS MISSING", "IS NULL", "BETWEEN", "ORDER BY", "ASC", "DESC",
        "RETURNING ALL NEW *", "RETURNING ALL OLD *", "attribute_exists(", "attribute_type(",
        "begins_with(", "contains(", "size(", "list_append(", "set_add(", "set_delete(",
    ]
    private static let tableWords = ["FROM", "INTO", "UPDATE"]

    /// Of the shell itself.
    let commands: [String]
    let regions: [String]
    let tables: [String]
    /// Those of a table, and its indexes.
    let attributes: (_ table: String) -> (names: [String], indexes: [String])

    /// Words that begin so and fit behind a line, as they are to be written.
    func words(after line: String, _ word: String) -> [String] {
        let before = line.split(whereSeparator: \.isWhitespace).map(String.init)
        if before.isEmpty, word.first == "\\" { return self.commands.filter { $0.hasPrefix(word) } }
        if before == ["\\region"] { return self.regions.filter { $0.hasPrefix(word) } }
        if Self.tableWords.contains(before.last?.uppercased() ?? "") {
            guard let dot = word.lastIndex(of: ".") else { return self.fitting(self.tables, word) }
            let table = String(word[..<dot]).filter { $0 != "\"" }
            let prefix = String(word[...dot])
            return self.attributes(table).indexes.map { prefix + StatementText.quoted($0) }
                .filter { $0.hasPrefix(word) }
        }
        let named = Self.table(in: before).map { self.attributes($0).names } ?? []
        return self.fitting(named, word)
            + Self.words.filter { !word.isEmpty && $0.lowercased().hasPrefix(word.lowercased()) }
    }

    private func fitting(_ names: [String], _ word: String) -> [String] {
        let isQuoted = word.first == "\""
        return names.filter { $0.hasPrefix(isQuoted ? String(word.dropFirst()) : word) }
            .map { isQuoted ? "\"\($0)\"" : StatementText.quoted($0) }
    }

    private static func table(in words: [String]) -> String? {
        for (word, next) in zip(words, words.dropFirst())
        where self.tableWords.contains(word.uppercased()) {
            return String(next.prefix { $0 != "." }).filter { $0 != "\"" }
        }
        return nil
    }
}
