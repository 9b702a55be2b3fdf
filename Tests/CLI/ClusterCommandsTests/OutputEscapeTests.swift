import CommandKit
import JSON
import Testing
import UserText

@Suite struct OutputEscapeTests {
    @Test("commands to terminals and CI runners are escaped")
    func escapes() {
        // The test runner prints arguments unescaped, so these cases are not arguments.
        let cases = [
            ("a\u{1B}[31mb\u{7}", #"a\u{1b}[31mb\u{7}"#),
            ("a\rb\r\nc", "a\\u{d}b\nc"),
            ("\u{7F}\u{9B}2J\u{202E}\u{2028}", #"\u007f\u009b2J\u202e\u2028"#),
            ("::error::x", #"\u003a:error::x"#),
            ("a\n \t\u{A0}::set-env name=A::b", "a\n \t\u{A0}\\u003a:set-env name=A::b"),
            ("a ##[error]b ###vso[task.x]", #"a \u0023#[error]b #\u0023#vso[task.x]"#),
        ]
        for (text, expected) in cases { #expect(TextEscaper.sanitizeOutput(text) == expected) }
    }

    @Test(
        "ordinary text is unchanged",
        arguments: ["::1\n::ffff:10.0.0.1\n", "a\tAWS::DynamoDB::Table", "## Title", "é 日本 👩‍👧"]
    )
    func keeps(text: String) { #expect(TextEscaper.sanitizeOutput(text) == text) }

    @Test("only a colored stream keeps color codes, and no color outlasts the text")
    func colors() {
        let style = TextStyle(isColored: true)
        let text = [style.bold, style.dim, style.red, style.green, style.yellow].map { $0("x") }
        #expect(TextEscaper.sanitizeOutput(text.joined(), style: style) == text.joined())
        #expect(
            TextEscaper.sanitizeOutput("\u{1B}[8m\u{1B}[2J", style: style) == #"\u{1b}[8m\u{1b}[2J"#
        )
        #expect(TextEscaper.sanitizeOutput("\u{1B}[31mx", style: style) == style.red("x"))
    }

    @Test("a cell stays on its line, and its column stays aligned")
    func cells() {
        var table = ReportTable()
        table.addRow([.plain("a\nb"), .plain("1")])
        table.addRow([.bad("c"), .plain("2")])
        #expect(table.rendered(.plain) == "a\\u{a}b  1\nc        2\n")
    }

    @Test("JSON keeps its value, and escaping twice changes nothing", arguments: UInt64(0)..<8)
    func randomText(seed: UInt64) throws {
        let parts = [
            "\u{1B}", "\n", "\r", "\t", " ", ":", "::", "#", "##[", "\\", "\"", "a", "é", "\u{301}",
            "\u{7F}", "\u{85}", "\u{9B}", "\u{202E}", "\u{200D}", "👩",
        ]
        var state = seed
        for _ in 0..<100 {
            let text = (0..<12).map { _ in
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                return parts[Int(state >> 33) % parts.count]
            }.joined()
            let json = JSONValue.object([.init(text, .string(text))])
            let printed = Array(TextEscaper.sanitizeOutput(json.prettyPrinted()).utf8)
            #expect(try JSONValue(parsing: printed) == json, "seed \(seed)")
            let once = TextEscaper.sanitizeOutput(text)
            #expect(TextEscaper.sanitizeOutput(once) == once, "seed \(seed)")
            #expect(!once.unicodeScalars.contains { "\u{1B}\r\u{9B}".unicodeScalars.contains($0) })
        }
    }
}
