import Foundation
import Testing

/// Checks that DocC symbol links in comments name existing declarations.
@Suite("Symbol links") struct SymbolLinkTests {
    @Test func everyLinkNamesADeclaration() {
        let index = SymbolIndex(ShapeTests.files, modules: SourceTree.targets.map(\.name))
        #expect(index.links.count > 100)
        for link in index.deadLinks {
            Issue.record("\(link.path):\(link.line): no declaration matches \(link.target)")
        }
    }

    @Test func wrongNamesOwnersAndLabelsAreReported() {
        let valid = ["Log", "Log/Kind/put(_:at:)", "Kind/delete", "size", "Log/add(_:to:)"]
        let dead = ["Journal", "Log/delete", "add(_:)", "local", "Log/Kind/size"]
        let code = [
            "public struct Log {",
            "    enum Kind {",
            "        case put([Int: Int], at: Int), delete",
            "    }",
            "    public private(set) var size = 0",
            "    func add(",
            "        _ make: (Int, Int) -> Result<Int, Never>,",
            "        to end: Int",
            "    ) {",
            "        let local = 1",
            "    }",
            "}",
        ]
        let comments = (valid + dead).map { "/// See ``\($0)``." }
        let index = SymbolIndex([.init(path: "Log.swift", lines: comments + code)], modules: [])
        #expect(index.deadLinks.map(\.target) == dead)
    }
}

/// The declarations and symbol links of formatted Swift files.
///
/// Scopes are inferred from indentation. Imports and access levels are ignored.
private struct SymbolIndex {
    typealias Bytes = Substring.UTF8View

    struct Link {
        var path: String
        var line: Int
        var target: String
    }

    private static let typeKeywords: Set = [
        "struct", "class", "enum", "protocol", "actor", "extension",
    ]
    private static let memberKeywords: Set = [
        "func", "var", "let", "case", "typealias", "associatedtype", "init",
    ]

    private(set) var links: [Link] = []
    /// The signatures of each `Owner/name`; globals, types and modules are listed as `/name`.
    private var symbols: [String: [Bytes]] = [:]
    /// The types that each file declares or extends, whose members need no qualifier there.
    private var typesByPath: [String: [String]] = [:]

    init(_ files: [SourceTree.File], modules: [String]) {
        for module in modules { self.symbols["/\(module)"] = [] }
        for file in files { self.add(file) }
    }

    var deadLinks: [Link] {
        self.links.filter { link in
            var owners = self.typesByPath[link.path, default: []] + [""]
            for name in link.target.split(separator: "/") {
                if !owners.contains(where: { self.declares(name, in: $0) }) {
                    return true
                }
                owners = [String(name)]
            }
            return false
        }
    }

    private mutating func add(_ file: SourceTree.File) {
        var scopes: [String] = []
        for (index, line) in file.lines.enumerated() where !line.isEmpty {
            if !scopes.isEmpty, line == String(repeating: "    ", count: scopes.count - 1) + "}" {
                scopes.removeLast()
            }
            // Deeper lines belong to a function body or continue a declaration.
            if line.hasPrefix(String(repeating: " ", count: 4 * scopes.count + 1)) { continue }
            let text = String(line.dropFirst(4 * scopes.count))
            if text.hasPrefix("//") {
                guard text.contains("``"), !text.contains("```") else { continue }
                for (position, part) in text.components(separatedBy: "``").enumerated()
                where position % 2 == 1 {
                    self.links.append(Link(path: file.path, line: index + 1, target: part))
                }
                continue
            }
            var rest = text.utf8[...]
            var keyword = ""
            while !rest.isEmpty, !Self.typeKeywords.contains(keyword),
                !Self.memberKeywords.contains(keyword)
            {
                keyword = Self.takeName(from: &rest)
            }
            let owner = scopes.last ?? ""
            if Self.typeKeywords.contains(keyword), !text.hasPrefix("@Test") {
                var name = Self.takeName(from: &rest)
                while rest.first == UInt8(ascii: ".") { name = Self.takeName(from: &rest) }
                for symbol in ["/\(name)", "\(owner)/\(name)"] { self.symbols[symbol] = [] }
                self.typesByPath[file.path, default: []].append(name)
                if !text.hasSuffix("}") { scopes.append(name) }
            } else if Self.memberKeywords.contains(keyword) {
                var code = (keyword == "init" ? keyword : "") + String(Substring(rest))
                if code.hasSuffix("(") || code.hasSuffix(",") {
                    let indent = String(repeating: " ", count: 4 * scopes.count + 1)
                    code += file.lines[(index + 1)...].prefix { $0.hasPrefix(indent) }.joined()
                }
                for item in keyword == "case" ? Self.splitList(code.utf8[...]) : [code.utf8[...]] {
                    var rest = item
                    let symbol = "\(owner)/\(Self.takeName(from: &rest))"
                    self.symbols[symbol, default: []].append(rest)
                }
            }
        }
    }

    private func declares(_ name: Substring, in owner: String) -> Bool {
        let base = name.prefix { $0 != "(" }
        guard let signatures = self.symbols["\(owner)/\(base)"] else { return false }
        return base == name || signatures.contains { name == "\(base)(\(Self.labels(in: $0)))" }
    }

    /// Returns the argument labels of a signature, such as `_:to:`.
    private static func labels(in signature: Bytes) -> String {
        self.splitList(signature.drop { $0 != UInt8(ascii: "(") }.dropFirst()).map { parameter in
            var head = parameter.prefix { !"([".utf8.contains($0) }
            return head.contains(UInt8(ascii: ":")) ? self.takeName(from: &head) + ":" : "_:"
        }.joined()
    }

    /// Splits at commas outside brackets, up to the first unmatched closing bracket.
    private static func splitList(_ text: Bytes) -> [Bytes] {
        var (depth, previous) = (0, Unicode.Scalar(0 as UInt8))
        return text.split { byte in
            guard depth >= 0 else { return true }
            let scalar = Unicode.Scalar(byte)
            switch scalar {
            case "(", "[", "<": depth += 1
            case ")", "]", ">": depth -= previous == "-" ? 0 : 1
            default: break
            }
            previous = scalar
            return depth < 0 || (depth == 0 && scalar == ",")
        }
    }

    /// Consumes the text through its next identifier, and returns that identifier.
    private static func takeName(from text: inout Bytes) -> String {
        func isInName(_ byte: UInt8) -> Bool {
            isalnum(Int32(byte)) != 0 || byte == UInt8(ascii: "_")
        }
        let name = text.drop { !isInName($0) }.prefix(while: isInName)
        text = text[name.endIndex...]
        return String(Substring(name))
    }
}
