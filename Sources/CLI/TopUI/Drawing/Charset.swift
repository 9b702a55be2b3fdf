import CommandKit

/// What a terminal can show: all characters, or those of ASCII alone.
public enum Charset: Sendable {
    case unicode, ascii

    /// The text in these characters, safe to write.
    func line(_ text: String) -> String {
        let line = CellText.line(text)
        guard self == .ascii, !line.utf8.allSatisfy({ $0 < 0x80 }) else { return line }
        return line.reduce(into: "") { $0 += $1.isASCII ? String($1) : Self.plain($1) }
    }

    private static func plain(_ character: Character) -> String {
        switch character {
        case "→": "->"
        case "←": "<-"
        case "⇄": "<->"
        case "↑": "up"
        case "↓": "down"
        case "…": ".."
        case "≥": ">="
        case "≤": "<="
        case "–", "·": "-"
        case "±": "+-"
        case "×": "x"
        case "✓": "ok"
        case "✗": "NO"
        case "µ": "u"
        case "▸": ">"
        case "’": "'"
        case "│": "|"
        default: "?"
        }
    }

    /// Heights from nothing to full.
    var bars: [Character] {
        switch self {
        case .unicode: Self.blocks
        case .ascii: Self.signs
        }
    }

    private static let blocks = Array("▁▂▃▄▅▆▇█")
    private static let signs = Array("_.,:;!I#")
}
