import HTTP
import JSON

/// Text with placeholders such as `{id}`.
///
/// Expansion takes one pass and escapes each value, so that a saved value stays text.
struct JourneyText: Sendable {
    enum Encoding: Sendable { case plain, url, json }
    private enum Part: Sendable {
        case literal([UInt8])
        case placeholder(String)
    }

    let source: String
    private var parts: [Part] = []

    init(_ source: String) {
        self.source = source
        var (rest, literal) = (Array(source.utf8)[...], [UInt8]())
        while let byte = rest.popFirst() {
            let word = byte == UInt8(ascii: "{") ? rest.prefix(while: Self.isNameByte) : []
            guard !word.isEmpty, rest.dropFirst(word.count).first == UInt8(ascii: "}") else {
                literal.append(byte)
                continue
            }
            if !literal.isEmpty { self.parts.append(.literal(literal)) }
            self.parts.append(.placeholder(String(decoding: word, as: UTF8.self)))
            literal = []
            rest.removeFirst(word.count + 1)
        }
        if !literal.isEmpty { self.parts.append(.literal(literal)) }
    }

    static func isNameByte(_ byte: UInt8) -> Bool {
        (0x61...0x7A).contains(byte | 0x20) || self.isDigit(byte) || "_-".utf8.contains(byte)
    }

    private static func isDigit(_ byte: UInt8?) -> Bool { (0x30...0x39).contains(byte ?? 0) }

    var names: [String] {
        self.parts.compactMap { if case .placeholder(let name) = $0 { name } else { nil } }
    }

    /// Returns the first of the names that is written with a format, as in `{n:012}`.
    func findFormatted(among names: [String]) -> String? {
        self.source.split(separator: "{", omittingEmptySubsequences: false).dropFirst().lazy
            .compactMap { rest in
                let parts = rest.prefix { $0 != "}" }.split(separator: ":", maxSplits: 1)
                guard rest.contains("}"), parts.count == 2,
                    parts[1].utf8.allSatisfy(Self.isNameByte)
                else { return nil }
                return names.first { $0 == parts[0] }
            }.first
    }

    func expand(_ values: [String: String], as encoding: Encoding) -> String {
        let bytes = self.parts.flatMap { part -> [UInt8] in
            switch part {
            case .literal(let bytes): return bytes
            case .placeholder(let name):
                guard let value = values[name] else { preconditionFailure("no step saved \(name)") }
                return Self.escape(value, as: encoding)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func escape(_ value: String, as encoding: Encoding) -> [UInt8] {
        switch encoding {
        case .plain: Array(value.utf8)
        case .url where value == "." || value == "..": value.flatMap { _ in "%2E".utf8 }
        case .url: Array(PercentCoding.encoded(value).utf8)
        case .json: Array(JSONValue.string(value).serialized().dropFirst().dropLast())
        }
    }

    /// Whether a body contains the text, as it is or within a JSON string.
    func occurs(in body: [UInt8], with values: [String: String]) -> Bool {
        if self.contains(self.expand(values, as: .plain), in: body) { return true }
        // Serializing again undoes optional escapes, such as those of letters outside ASCII.
        guard let json = try? JSONValue(parsing: body) else { return false }
        return self.contains(self.expand(values, as: .json), in: json.serialized())
    }

    /// A placeholder's number must match whole, or `tea-12` would confirm the order `tea-1`.
    private func contains(_ text: String, in body: [UInt8]) -> Bool {
        let bytes = Array(text.utf8)
        var (guardsStart, guardsEnd) = (false, false)
        if case .placeholder = self.parts.first { guardsStart = Self.isDigit(bytes.first) }
        if case .placeholder = self.parts.last { guardsEnd = Self.isDigit(bytes.last) }
        return body.indices.contains { start in
            body[start] == bytes.first && body[start...].starts(with: bytes)
                && !(guardsStart && Self.isDigit(body[..<start].last))
                && !(guardsEnd && Self.isDigit(body[(start + bytes.count)...].first))
        }
    }
}
