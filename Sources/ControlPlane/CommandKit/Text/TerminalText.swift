import UserText

/// Measures and sanitizes text for display in a terminal.
public enum TerminalText {
    /// Columns that a character takes; zero for what shows nothing of its own.
    public static func displayWidth(of character: Character) -> Int {
        guard let scalar = character.unicodeScalars.first else { return 0 }
        switch scalar.value {
        case 0x20...0x7E, 0xA1...0x2FF: return 1
        case ..<0xA1: return 0
        default: break
        }
        switch scalar.properties.generalCategory {
        case .nonspacingMark, .enclosingMark, .format, .control, .surrogate, .lineSeparator,
            .paragraphSeparator:
            return 0
        default: return self.isWide(scalar) ? 2 : 1
        }
    }

    public static func displayWidth(of text: String) -> Int {
        if self.isPrintableASCII(text) { return text.utf8.count }
        return text.reduce(0) { $0 + self.displayWidth(of: $1) }
    }

    /// Returns whether each byte takes one column, which is much faster than reading characters.
    public static func isPrintableASCII(_ text: String) -> Bool {
        var text = text
        return text.withUTF8 { bytes in bytes.allSatisfy { (0x20...0x7E).contains($0) } }
    }

    /// East Asian wide and full-width characters, and pictures (Unicode Standard Annex 11).
    private static func isWide(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97F, 0xAC00...0xD7A3,
            0xF900...0xFAFF, 0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6, 0x20000...0x3FFFD:
            true
        // Letters that make a flag only in pairs.
        case 0x1F1E6...0x1F1FF: false
        default: scalar.properties.isEmojiPresentation
        }
    }

    /// Returns one line whose width is certain, for a cell of a fixed grid.
    ///
    /// It drops invisible characters and keeps only the first scalar of a composed one, because
    /// terminals disagree on their width. Use `TextEscaper.escapeForTerminal` wherever the width
    /// does not matter.
    public static func sanitizedLine(_ text: String) -> String {
        guard !self.isPrintableASCII(text) else { return text }
        var line = ""
        for character in text {
            if character.isWhitespace {
                line.append(" ")
            } else if self.displayWidth(of: character) > 0,
                let first = character.unicodeScalars.first
            {
                line.unicodeScalars.append(first)
            }
        }
        return line
    }

    /// Truncates text to a width, with an ellipsis.
    public static func truncated(_ text: String, to width: Int, ellipsis: Character = "…") -> String
    {
        guard self.displayWidth(of: text) > width else { return text }
        guard width > 0 else { return "" }
        var (line, room) = ("", width - 1)
        for character in text {
            room -= self.displayWidth(of: character)
            if room < 0 { break }
            line.append(character)
        }
        return line + String(ellipsis)
    }

    /// Wraps text at word boundaries; the last line takes any overflow.
    public static func wrapped(_ text: String, at width: Int, lines max: Int) -> [String] {
        var (lines, used) = ([""], 0)
        for word in text.split(separator: " ") {
            let columns = self.displayWidth(of: String(word))
            if used > 0, used + 1 + columns > width, lines.count < max {
                lines.append("")
                used = 0
            }
            if used > 0 { lines[lines.count - 1] += " " }
            lines[lines.count - 1] += word
            used += columns + (used > 0 ? 1 : 0)
        }
        return lines
    }
}
