import CommandKit
import UserText

extension TextEncoding {
    /// Whether a declared character set means UTF-8, or says nothing about the bytes.
    static func impliesUTF8(charset name: String) -> Bool {
        name.hasPrefix("UTF")
            || ["UNICODE", "SQL_ASCII", "ASCII", "BINARY", "DEFAULT"].contains(name)
    }

    /// Looks up the character set that a dump declares, by its name in uppercase.
    init?(declared name: String, format: FileFormat) {
        let windows = name.hasPrefix("WIN") && !name.hasPrefix("WINDOWS")
        // MySQL's latin1 is Windows-1252.
        let isWestern = name == "LATIN1" && format == .mysql
        self.init(name: isWestern ? "cp1252" : windows ? "cp" + name.dropFirst(3) : name)
    }

    /// Converts one string from a code page to UTF-8; returns nil if a byte is undefined there.
    func decodeCodePage(_ bytes: [UInt8]) -> [UInt8]? {
        guard case .codePage(let name, _) = self else { return nil }
        // MySQL maps the gaps of Windows-1252 to control characters.
        return self.convertToUTF8(bytes, keepsUndefinedBytes: name == "windows-1252")
    }
}

extension SQLLexer {
    var invalidName: ClusterError {
        self.makeError(
            "a name is not valid UTF-8",
            hint: TextEncoding.conversionHint(for: self.stream.name, hasOption: true)
        )
    }
}

extension [UInt8] {
    var isUTF8: Bool {
        self.allSatisfy { $0 < 0x80 } || TextFile.firstInvalidUTF8(in: self) == nil
    }
}
