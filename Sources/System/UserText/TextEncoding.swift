/// The character encoding of a file.
public enum TextEncoding: Equatable, Sendable {
    /// UTF-8, unless the file's first bytes show UTF-16 or UTF-32.
    case detected
    case utf8
    /// UTF-16 or UTF-32, by the number of bytes in a code unit.
    case unicode(unitBytes: Int, isBigEndian: Bool)
    /// A single-byte character set, with the scalars of the bytes 0x80 to 0xFF.
    case codePage(name: String, upperHalf: [Unicode.Scalar])

    /// The names that `--encoding` accepts, without their aliases.
    public static let names =
        ["utf-8", "utf-16le", "utf-16be"] + SingleByteCharsets.tables.map(\.key)

    private static let aliases = [
        "latin1": "iso88591", "latin2": "iso88592", "latin9": "iso885915", "macroman": "macintosh",
        "utf16": "utf16le", "utf8sig": "utf8",
    ]

    /// Looks up a name as iconv and Python spell it, such as `CP1252` or `latin_1`.
    public init?(name: String) {
        func normalizeName(_ name: String) -> String {
            name.lowercased().filter { $0 != "-" && $0 != "_" }
        }
        let key = Self.aliases[normalizeName(name)] ?? normalizeName(name)
        switch key {
        case "utf8": self = .utf8
        case "utf16le", "utf16be": self = .unicode(unitBytes: 2, isBigEndian: key == "utf16be")
        default:
            let windows = key.hasPrefix("cp") ? "windows" + key.dropFirst(2) : key
            let page = SingleByteCharsets.tables.first {
                [key, windows].contains(normalizeName($0.key))
            }
            guard let page else { return nil }
            let digits = Array(page.value)
            let scalars = stride(from: 0, to: digits.count, by: 4).compactMap { start in
                UInt32(String(digits[start..<start + 4]), radix: 16).flatMap(Unicode.Scalar.init)
            }
            precondition(scalars.count == 128, "a code page defines the upper 128 bytes")
            self = .codePage(name: page.key, upperHalf: scalars)
        }
    }

    private static let byteOrderMarks: [(bytes: [UInt8], encoding: TextEncoding)] = [
        ([0xEF, 0xBB, 0xBF], .utf8),
        ([0xFF, 0xFE, 0, 0], .unicode(unitBytes: 4, isBigEndian: false)),
        ([0, 0, 0xFE, 0xFF], .unicode(unitBytes: 4, isBigEndian: true)),
        ([0xFF, 0xFE], .unicode(unitBytes: 2, isBigEndian: false)),
        ([0xFE, 0xFF], .unicode(unitBytes: 2, isBigEndian: true)),
    ]

    /// Returns a file's encoding and the length of its byte order mark, from its first bytes.
    ///
    /// A byte order mark overrides the encoding that the user named, as in browsers.
    func detect(fromPrefix start: [UInt8]) -> (encoding: TextEncoding, markBytes: Int) {
        if let mark = Self.byteOrderMarks.first(where: { start.starts(with: $0.bytes) }) {
            return (mark.encoding, mark.bytes.count)
        }
        guard self == .detected else { return (self, 0) }
        // Every supported format begins with mostly ASCII, whose UTF-16 has alternating zeros.
        let sample = start.prefix(256)
        let zeros = [0, 1].map { parity in
            stride(from: parity, to: sample.count, by: 2).count { sample[$0] == 0 }
        }
        guard sample.count >= 4, max(zeros[0], zeros[1]) * 4 > sample.count,
            min(zeros[0], zeros[1]) * 16 <= sample.count
        else { return (.utf8, 0) }
        return (.unicode(unitBytes: 2, isBigEndian: zeros[0] > zeros[1]), 0)
    }

    /// Returns the fix for a file that is not UTF-8; `hasOption` is true if `--encoding` exists.
    public static func conversionHint(for name: String, hasOption: Bool) -> String {
        let convert = "iconv -f windows-1252 -t UTF-8 \(TextEscaper.quoteForShell(name))"
        return hasOption
            ? "Name its encoding, such as --encoding windows-1252, or convert it: \(convert)"
            : "Save it as UTF-8, or convert it from its encoding, such as: \(convert)"
    }
}
