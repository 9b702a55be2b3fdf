/// Explains errors whose cause looks like an ordinary space.
extension YAMLError {
    /// Finds a tab or a Unicode space in the indentation, or after a dash or the first key.
    ///
    /// `text` is a line, or its remainder from `column`.
    static func findMisplacedSpace(in text: String, line: Int, column: Int = 1) -> YAMLError? {
        let scalars = text.unicodeScalars
        let indent = scalars.prefix { $0 == " " || $0 == "-" }
        let word = scalars[indent.endIndex...].prefix { !$0.properties.isWhitespace }
        guard word.first != "#", word.isEmpty || word.last == ":",
            let space = scalars[word.endIndex...].first
        else { return nil }
        let name: String
        switch space.value {
        case 0x09 where word.isEmpty: name = "a tab"
        case 0xA0: name = "a no-break space (U+00A0)"
        case 0x2000...0x200A, 0x202F, 0x205F, 0x3000:
            name = "a Unicode space (U+\(String(space.value, radix: 16, uppercase: true)))"
        default: return nil
        }
        return YAMLError(
            line: line,
            column: column + indent.count + word.count,
            message:
                "invalid YAML: \(name) \(word.isEmpty ? "in the indentation" : "after a colon")"
                + "; use ordinary spaces"
        )
    }
}
