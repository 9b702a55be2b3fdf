/// Splits a command line into arguments, honoring quotes.
///
/// Nothing is expanded, and no shell is involved.
enum CommandLineSplitter {
    /// Returns nil for an unclosed quote or a trailing backslash.
    static func split(_ text: String) -> [String]? {
        var arguments: [String] = []
        var word: String?
        var quote: Character?
        var isEscaped = false
        for character in text {
            if isEscaped {
                word = (word ?? "") + String(character)
                isEscaped = false
            } else if character == "\\", quote != "'" {
                isEscaped = true
            } else if character == quote {
                quote = nil
            } else if quote == nil, character == "'" || character == "\"" {
                quote = character
                word = word ?? ""
            } else if quote == nil, character.isWhitespace {
                if let complete = word { arguments.append(complete) }
                word = nil
            } else {
                word = (word ?? "") + String(character)
            }
        }
        if let word { arguments.append(word) }
        return quote == nil && !isEscaped ? arguments : nil
    }
}
