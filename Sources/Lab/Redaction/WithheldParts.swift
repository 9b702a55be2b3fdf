import HTTP
import JSON
import Primitives

/// Finds the parts of a withheld value that a program may use, and print, on their own.
enum WithheldParts {
    /// Shorter parts are mostly ordinary words, such as the `tea` of a body.
    private static let partLengthMin = 6
    /// Shorter text beside a placeholder is mostly a scheme or a prefix, as in `Bearer {token}`.
    private static let pieceLengthMin = 8
    /// The lines of a key are longer, and the shorter lines of a script are mostly keywords.
    private static let lineLengthMin = 16
    /// `Authorization: Bearer TOKEN` has the most words that a credential can have.
    private static let credentialWordsMax = 3

    /// Returns the value and its parts.
    static func find(in value: String) -> [String] {
        let lines = value.split(whereSeparator: \.isNewline).map(self.trim)
        let inner = self.jsonStrings(in: value) + lines.flatMap(self.parts(ofLine:))
        let texts =
            [self.trim(value[...])] + lines.filter { $0.utf8.count >= self.lineLengthMin }
            + inner.filter { $0.utf8.count >= self.partLengthMin }
        return texts.flatMap(self.splitAtPlaceholders)
    }

    private static func parts(ofLine line: String) -> [String] {
        let segments = line.split { $0 == "\"" || $0 == "'" }
        let headers = segments.filter { segment in
            let name = segment.prefix { $0.isLetter || $0 == "-" }
            return !name.isEmpty && segment.dropFirst(name.count).hasPrefix(": ")
        }
        let words = segments.flatMap { $0.split { $0.isWhitespace || "&;?".contains($0) } }
        let assigned = words.compactMap { word in
            word.firstIndex(of: "=").map { String(word[$0...].dropFirst()) }
        }
        let encoded = assigned + words.flatMap(self.userInfo(ofURL:))
        let decoded = encoded.map { PercentCoding.decoded(Array($0.utf8)[...]) }
        return encoded + decoded
            + ([line] + headers.map(String.init) + assigned).flatMap(self.credentials)
    }

    /// Returns `user:password` and `password` of `https://user:password@host`.
    private static func userInfo(ofURL word: Substring) -> [String] {
        guard let scheme = word.firstRange(of: "://") else { return [] }
        let authority = word[scheme.upperBound...].prefix { $0 != "/" }
        guard let sign = authority.lastIndex(of: "@") else { return [] }
        return self.withPassword(String(authority[..<sign]))
    }

    /// Returns the token of `Bearer TOKEN`, and the passwords of `Basic …` and `user:password`.
    private static func credentials(in text: String) -> [String] {
        let words = text.split(separator: " ")
        guard let token = words.last, words.count <= self.credentialWordsMax,
            !token.contains("://")
        else { return [] }
        let isBasic = words.dropLast().last?.lowercased() == "basic"
        let decoded = isBasic ? Array(token.utf8).withUnsafeBytes { try? Base64.decode($0) } : nil
        return self.withPassword(String(token))
            + (decoded.map { self.withPassword(String(decoding: $0, as: UTF8.self)) } ?? [])
    }

    private static func withPassword(_ text: String) -> [String] {
        [text, String(text.drop { $0 != ":" }.dropFirst())]
    }

    private static func jsonStrings(in text: String) -> [String] {
        // A probe's body is JSON only once `{n}` is a number.
        let number = "\(UInt64.max)"
        let bytes = Array(text.replacing("{n}", with: number).utf8)
        var pending = (try? JSONValue(parsing: bytes)).map { [$0] } ?? []
        var strings: [String] = []
        while let value = pending.popLast() {
            if let string = value.string { strings.append(string.replacing(number, with: "{n}")) }
            pending += value.array ?? value.members?.map(\.value) ?? []
        }
        return strings
    }

    /// Adds the text around each `{name}`, which a probe or a journey replaces before it sends.
    private static func splitAtPlaceholders(_ text: String) -> [String] {
        let parts = text.split(separator: "{", omittingEmptySubsequences: false)
        var pieces = [String(parts[0])]
        for part in parts.dropFirst() {
            let name = part.prefix { $0.isLetter || $0.isNumber || "_-".contains($0) }
            if !name.isEmpty, part.dropFirst(name.count).first == "}" {
                pieces.append(String(part.dropFirst(name.count + 1)))
            } else {
                pieces[pieces.count - 1] += "{" + part
            }
        }
        guard pieces.count > 1 else { return [text] }
        return pieces.map { self.trim($0[...]) }.filter { $0.utf8.count >= self.pieceLengthMin }
    }

    private static func trim(_ text: Substring) -> String {
        var text = text.drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}
