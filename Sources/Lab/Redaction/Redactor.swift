import HTTP
import JSON
import OperatingSystem
import Primitives
import UserText

/// Replaces withheld values, and their escaped forms, with a placeholder.
public struct Redactor: Equatable, Sendable {
    /// One withheld text, with the byte sequences in which it can appear.
    struct Entry: Equatable, Sendable {
        let text: String
        let forms: [[UInt8]]
        /// Whether it matches only between non-alphanumeric bytes, as `prod` must miss `product`.
        let matchesWholeWords: Bool
    }

    public static let placeholder = "[withheld]"
    /// Shorter texts occur everywhere by chance, and removing them would reveal them.
    fileprivate static let lengthMin = 4
    /// Atoll ends a shortened value with an ellipsis, and a pattern of keys with a star.
    fileprivate static let cutMarks = ["…", "*"].map { Array($0.utf8) }
    /// From this length, a word or a number is rarely a part of another one.
    private static let distinctLengthMin = 8

    var entries: [Entry] = []

    /// Creates a redactor that changes nothing.
    public init() {}

    /// Withholds values together with their parts, such as the token of a header.
    public init(withholding values: [String]) {
        self.init(texts: values.flatMap(WithheldParts.find))
    }

    /// Withholds exactly these texts.
    public init(texts: [String]) {
        self.entries = Set(texts).sorted().filter { $0.utf8.count >= Self.lengthMin }.map { text in
            let isWord = text.allSatisfy(\.isLetter) || text.allSatisfy(\.isNumber)
            return Entry(
                text: text,
                forms: Self.forms(of: text),
                matchesWholeWords: isWord && text.utf8.count < Self.distinctLengthMin
            )
        }
    }

    init(entries: [Entry]) { self.entries = entries }

    public var texts: [String] { self.entries.map(\.text) }

    /// The length of the longest byte sequence that decides on a match.
    var lengthMax: Int {
        self.entries.flatMap(\.forms).map { $0.count + Self.cutMarks[0].count }.max() ?? 0
    }

    public func adding(_ other: Redactor) -> Redactor {
        Redactor(entries: self.entries + other.entries)
    }

    /// Returns a redactor without the texts that occur in `terms`, which a file shows anyway.
    public func sparing(_ terms: [String]) -> Redactor {
        let bytes = Array(terms.joined(separator: "\n").utf8)
        return Redactor(entries: self.entries.filter { $0.ranges(in: bytes).isEmpty })
    }

    public func redact(_ text: String) -> String {
        self.entries.isEmpty ? text : String(decoding: self.redact(Array(text.utf8)), as: UTF8.self)
    }

    public func redact(_ bytes: [UInt8]) -> [UInt8] { self.redact(bytes, within: bytes.indices) }

    /// Returns a part of `bytes`; a match that begins before that part leaves no placeholder.
    func redact(_ bytes: [UInt8], within part: Range<Int>) -> [UInt8] {
        let matches = self.entries.flatMap { $0.ranges(in: bytes) }
            .sorted { $0.lowerBound < $1.lowerBound }
        var (result, position) = ([UInt8](), part.lowerBound)
        for match in matches where match.lowerBound < part.upperBound {
            // Matches that overlap share one placeholder.
            if match.lowerBound >= position {
                result += bytes[position..<match.lowerBound] + Self.placeholder.utf8
            }
            position = max(position, match.upperBound)
        }
        return result + bytes[min(position, part.upperBound)..<part.upperBound]
    }

    /// Returns the text as JSON, URLs, HTML, shells, terminals and Base64 write it.
    private static func forms(of text: String) -> [[UInt8]] {
        let json = String(
            decoding: JSONValue.string(text).serialized().dropFirst().dropLast(),
            as: UTF8.self
        )
        let asciiJSON = json.utf16.map { unit in
            unit < 0x80
                ? String(UnicodeScalar(UInt8(unit)))
                : "\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()
        }
        let (url, html) = (PercentCoding.encoded(text), TextEscaper.escapeForXML(text))
        let forms: Set = [
            text, json, asciiJSON.joined(), url, url.replacing("%20", with: "+"),
            url.replacing("%2F", with: "/"), html, html.replacing("'", with: "&#x27;"),
            html.replacing("'", with: "&#39;"), text.replacing("'", with: "'\\''"),
            TextEscaper.escapeForTerminal(text, max: .max),
        ]
        return forms.sorted().map { Array($0.utf8) } + [Base64.encoded(Array(text.utf8))]
    }
}

extension Redactor.Entry {
    func ranges(in bytes: [UInt8]) -> [Range<Int>] {
        func isAlphanumeric(at index: Int) -> Bool {
            bytes.indices.contains(index) && isalnum(Int32(bytes[index])) != 0
        }
        return self.forms.flatMap { Self.ranges(of: $0, in: bytes) }.filter { range in
            !self.matchesWholeWords
                || !isAlphanumeric(at: range.lowerBound - 1)
                    && !isAlphanumeric(at: range.upperBound)
        }
    }

    /// Finds a form, and each start of it that a cut mark follows.
    ///
    /// It uses the C library, because every line of a service's log passes through here.
    private static func ranges(of form: [UInt8], in bytes: [UInt8]) -> [Range<Int>] {
        bytes.withUnsafeBytes { buffer in
            guard let base = buffer.baseAddress else { return [] }
            let startCount = buffer.count - Redactor.lengthMin + 1
            var (ranges, position) = ([Range<Int>](), 0)
            while position < startCount,
                let found = memchr(base + position, Int32(form[0]), startCount - position)
            {
                let start = UnsafeRawPointer(found) - base
                position = start + 1
                guard memcmp(found, form, Redactor.lengthMin) == 0 else { continue }
                let end = start + zip(form, bytes[start...]).prefix { $0 == $1 }.count
                let isCut = Redactor.cutMarks.contains { bytes[end...].starts(with: $0) }
                if end - start == form.count || isCut { ranges.append(start..<end) }
            }
            return ranges
        }
    }
}
