import Testing
import YAML

private func parse(_ text: String) throws(YAMLError) -> YAMLNode? {
    try YAMLParser.parseDocument(in: Array(text.utf8))
}

@Suite("YAML")
struct YAMLParserTests {
    @Test("every value knows its line")
    func lines() throws {
        let root = try #require(try parse("# head\na: 1\nb:\n  - x\n  - {c: 'two words'}\n"))
        #expect(root.line == 2)
        guard case .mapping(let entries) = root.content else {
            Issue.record("a mapping was written")
            return
        }
        #expect(entries.map(\.key) == ["a", "b"])
        #expect(entries.map(\.line) == [2, 3])
        #expect(entries[0].value == YAMLNode(line: 2, content: .scalar("1")))
        let inner = YAMLEntry(
            key: "c",
            line: 5,
            value: YAMLNode(line: 5, content: .scalar("two words"))
        )
        #expect(
            entries[1].value.content
                == .sequence([
                    YAMLNode(line: 4, content: .scalar("x")),
                    YAMLNode(line: 5, content: .mapping([inner])),
                ])
        )
    }

    @Test("text with only blanks and comments parses to nil", arguments: ["", "\n\n", "# a\n"])
    func nothing(text: String) throws {
        #expect(try parse(text) == nil)
    }

    @Test(
        "invalid or unsupported YAML is rejected with its line and column",
        arguments: [
            ("a: &x 1\n", 1, 4, "an anchor"), ("a: &x 1\nb: *x\n", 1, 4, "an anchor"),
            ("b: *x\n", 1, 4, "an alias"), ("a: !!int 1\n", 1, 4, "a tag"),
            ("a: 1\n---\nb: 2\n", 2, 1, "found a second YAML"),
            ("[a]: 1\n", 1, 1, "a key must be a string"), ("a: [1, 2\n", 2, 1, "invalid YAML"),
            ("a:\n\t- b\n", 2, 1, "invalid YAML: a tab"), ("a: 'x\n", 2, 1, "invalid YAML"),
            ("a: b: c\n", 1, 5, "invalid YAML"), ("ok: 1\nx: \u{1}\n", 2, 4, "invalid character"),
            ("a:\n  b: 1\n\tc: 2\n", 3, 1, "invalid YAML: a tab"),
            ("a:\n\u{A0}\u{A0}b: 1\n", 2, 1, "invalid YAML: a no-break space"),
            ("a: 1\nb:\u{A0}2\nc: 3\n", 2, 3, "invalid YAML: a no-break space"),
            ("a:\n  b:\u{A0}1\n\n  c: 2\n", 2, 5, "invalid YAML: a no-break space"),
            ("# a\nb:\u{A0}1\nc: 2\n", 2, 3, "invalid YAML: a no-break space"),
            ("a:\n  -\u{A0}b\n", 2, 4, "invalid YAML: a no-break space"),
        ]
    )
    func refused(text: String, line: Int, column: Int, message: String) {
        do throws(YAMLError) {
            _ = try parse(text)
            Issue.record("accepted: \(text)")
        } catch {
            #expect(error.line == line, "\(error)")
            #expect(error.column == column, "\(error)")
            #expect(error.message.hasPrefix(message), "\(error)")
        }
    }

    @Test("in a template a tag is a function, in its long form")
    func functions() throws {
        func template(_ text: String) throws(YAMLError) -> YAMLNode? {
            try YAMLParser.parseDocument(in: Array(text.utf8), rules: .template)
        }
        for (short, long) in [
            ("a: !Ref b", "a: {Ref: b}"), ("a: !Sub '${b}'", "a: {'Fn::Sub': '${b}'}"),
            (
                "a: [!Join ['', [!GetAtt b.c, d]]]",
                "a: [{'Fn::Join': ['', [{'Fn::GetAtt': b.c}, d]]}]"
            ),
            ("a: !Not [!Condition b]", "a: {'Fn::Not': [{Condition: b}]}"), ("a: !!int 1", "a: 1"),
        ] {
            #expect(try template(short) == template(long))
        }
    }

    @Test("depth, count and size are bounded")
    func bounds() {
        let depth = YAMLParserOptions.topology.depthMax
        let deepest = String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
        #expect(throws: Never.self) { try parse(deepest) }
        for text in [
            "[" + deepest + "]", String(repeating: "[", count: 900_000),
            String(repeating: "{a: ", count: 200_000), String(repeating: "- ", count: 500_000),
            "a: " + String(repeating: "&a [*a, ", count: 100_000),
            "[" + String(repeating: "1,", count: YAMLParserOptions.topology.nodesMax) + "]",
            String(repeating: " ", count: YAMLParserOptions.topology.bytesMax + 1),
        ] {
            #expect(throws: YAMLError.self) { try parse(text) }
        }
    }

    @Test("invalid UTF-8 is reported with its line and column")
    func invalidText() {
        let error = #expect(throws: YAMLError.self) {
            try YAMLParser.parseDocument(in: Array("a: 1\nbc: ".utf8) + [0xFF, 0x0A])
        }
        #expect(error?.line == 2)
        #expect(error?.column == 5)
    }
}
