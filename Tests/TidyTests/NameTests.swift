import Foundation
import Testing

/// Keeps the sources in standard terms, and `Node` a dispatcher.
@Suite("Names") struct NameTests {
    /// Words that no type or function may contain, with the standard term for each.
    ///
    /// Properties and cases are exempt from this list, because some are released JSON members.
    static let releasedWords = [
        "answer": "response", "deed": "action", "film": "timeline", "founder": "initial member",
        "greeting": "heartbeat", "heir": "child", "obstacle": "blocker", "refill": "rebuild",
        "refusal": "rejection", "stamp": "timestamp", "standing": "state",
        "succession": "repartition", "trouble": "error", "wish": "desired state",
    ]

    /// Words that no name may contain.
    static let retiredWords = [
        "anew": "again", "bequest": "transfer batch", "census": "summary", "charter": "membership",
        "desk": "controller", "errand": "task", "fate": "outcome", "fleet": "supervisor",
        "footage": "recording", "inquiry": "query", "keeper": "owner",
        "knock": "authenticate", "patience": "timeout", "relief": "drain", "remark": "log event",
        "reunion": "repair", "rhythm": "timers", "roster": "node list", "shelf": "store",
        "sight": "observation", "spoil": "corrupt", "sponsor": "backfill source", "tell": "send",
    ]

    static let nodeFunctionsMax = 100

    /// Returns the standard terms for the words that a line's declarations must not use.
    static func replacements(in line: String) -> [String] {
        var found: [String] = []
        let tokens = line.utf8.split { !(97...122).contains($0 | 32) }
        for (keyword, name) in zip(tokens, tokens.dropFirst()) {
            let keyword = String(decoding: keyword, as: UTF8.self)
            let isTypeOrFunction = ["func", "struct", "class", "enum", "protocol"].contains(keyword)
            guard isTypeOrFunction || ["var", "let", "case"].contains(keyword) else { continue }
            let spaced = name.flatMap { (byte: UInt8) -> [UInt8] in
                byte < UInt8(ascii: "a") ? [UInt8(ascii: " "), byte] : [byte]
            }
            for part in String(decoding: spaced, as: UTF8.self).lowercased().split(separator: " ") {
                for word in [String(part), part.hasSuffix("s") ? String(part.dropLast()) : ""] {
                    let released = isTypeOrFunction ? self.releasedWords[word] : nil
                    if let term = self.retiredWords[word] ?? released { found.append(term) }
                }
            }
        }
        return found
    }

    @Test func findsWholeWordsOnly() {
        #expect(Self.replacements(in: "struct MoveDesk { let errands") == ["controller", "task"])
        #expect(Self.replacements(in: "func latestStamp()") == ["timestamp"])
        #expect(Self.replacements(in: "var stamp: Int; func timestampOfInsights()").isEmpty)
    }

    @Test func declarationsUseStandardTerms() {
        for file in ShapeTests.files where file.path.hasPrefix("Sources/") {
            for (index, line) in file.lines.enumerated() {
                let code = line.utf8.prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "\"") }
                for term in Self.replacements(in: String(decoding: code, as: UTF8.self)) {
                    Issue.record("\(file.path):\(index + 1) should use the term '\(term)'")
                }
            }
        }
    }

    @Test func nodeStaysADispatcher() {
        var (count, isInNode) = (0, false)
        let files = ShapeTests.files.filter { $0.path.hasPrefix("Sources/Database/NodeCore/") }
        for line in files.flatMap(\.lines) {
            if line == "extension Node {" || line == "public struct Node {" { isInNode = true }
            if line == "}" { isInNode = false }
            if isInNode, line.contains(" func ") { count += 1 }
        }
        #expect((1...Self.nodeFunctionsMax).contains(count), "move the new work into a component")
    }
}
