import Testing
import YAML

private func parse(_ text: String) throws -> YAMLNode {
    try #require(try YAMLParser.parseDocument(in: Array(text.utf8), rules: .template))
}

@Suite("YAML aliases, nulls and columns") struct YAMLAliasTests {
    @Test("own keys override merged ones, and earlier merges override later ones")
    func merges() throws {
        let root = try parse("a: &a {x: 1, y: 1}\nb: &b {y: 2, z: 2}\nc: {<<: [*a, *b], x: 3}\n")
        #expect(root["c"]?.entries.map { $0.key + ($0.value.text ?? "") } == ["x3", "y1", "z2"])
        #expect(try parse("a: &r !Ref b\nc: *r")["c"]?["Ref"]?.text == "b")
        #expect(try parse("'<<': 1")["<<"]?.text == "1")
    }

    @Test("the limits apply to expanded aliases")
    func limits() {
        let wide = (1...9).map {
            "a\($0): &a\($0) [\(String(repeating: "*a\($0 - 1),", count: 9))]"
        }
        let deep = (1...70).map { "a\($0): &a\($0) [*a\($0 - 1)]" }
        let long = ["b: &b " + String(repeating: "x", count: 400_000), "c: [*b, *b]"]
        for lines in [wide, deep, long] {
            let text = (["a0: &a0 x"] + lines).joined(separator: "\n")
            let error = #expect(throws: YAMLError.self) { try parse(text) }
            #expect(error?.message.hasPrefix("aliases expand beyond") == true)
        }
        for text in ["a: &a [*a]", "a: *b", "a: {<<: 1}"] {
            #expect(throws: YAMLError.self) { try parse(text) }
        }
    }

    @Test("only an unquoted null is null, and every value has a column")
    func nulls() throws {
        let values = try parse("- null\n- ~\n-\n- 'null'\n-   !!str null\n- ''").elements
        #expect(values.map(\.isNull) == [true, true, true, false, false, false])
        #expect(values[4].column == 5)
    }
}
