/// Selects items by their key attributes, as in `pk=stock#*` or `pk=cart#7,sk=line#*`.
///
/// `*` matches any run of bytes, and a backslash makes the next character literal. Numbers are
/// decimal and binaries hexadecimal.
public struct KeyPattern: Hashable, Sendable {
    public struct SyntaxError: Error, Equatable, Sendable {
        public let message: String
    }

    private struct AttributePattern: Hashable, Sendable {
        var name: String
        /// The literal runs between the wildcards.
        var runs: [[UInt8]] = [[]]
    }

    /// Enough for the longest partition key and sort key, with their names.
    public static let bytesMax = 4_096

    public let text: String
    private let terms: [AttributePattern]

    public init(_ text: String) throws(SyntaxError) {
        guard text.utf8.count <= Self.bytesMax else {
            throw SyntaxError(message: "a key pattern can have at most \(Self.bytesMax) bytes")
        }
        var (terms, rest) = ([AttributePattern](), Array(text.utf8)[...])
        repeat {
            let name = rest.prefix { $0 != UInt8(ascii: "=") }
            guard !name.isEmpty, name.count < rest.count else {
                throw SyntaxError(
                    message: "a key pattern is NAME=VALUE, or several separated by commas, such as "
                        + "pk=stock#*; write \\, for a comma in a value"
                )
            }
            rest.removeFirst(name.count + 1)
            var term = AttributePattern(
                name: String(decoding: name.drop { $0 == 0x20 }, as: UTF8.self)
            )
            while let byte = rest.popFirst(), byte != UInt8(ascii: ",") {
                if byte == UInt8(ascii: "*") {
                    term.runs.append([])
                } else {
                    let literal = byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte
                    term.runs[term.runs.count - 1].append(literal)
                }
            }
            terms.append(term)
        } while !rest.isEmpty
        (self.text, self.terms) = (text, terms)
    }

    /// The attributes that the pattern tests.
    public var names: [String] { self.terms.map(\.name) }

    /// Whether every named attribute exists and matches; `value` returns an attribute's text.
    public func matches(_ value: (_ name: String) -> String?) -> Bool {
        self.terms.allSatisfy { term in
            value(term.name).map { Self.matchesWildcard(Array($0.utf8)[...], literals: term.runs) }
                ?? false
        }
    }

    private static func matchesWildcard(_ text: ArraySlice<UInt8>, literals runs: [[UInt8]]) -> Bool
    {
        guard runs.count > 1 else { return text.elementsEqual(runs[0]) }
        guard text.starts(with: runs[0]) else { return false }
        var rest = text.dropFirst(runs[0].count)
        for run in runs.dropFirst().dropLast() {
            while !rest.starts(with: run) {
                guard rest.popFirst() != nil else { return false }
            }
            rest.removeFirst(run.count)
        }
        return rest.reversed().starts(with: runs[runs.count - 1].reversed())
    }
}
