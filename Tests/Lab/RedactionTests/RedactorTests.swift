import JSON
import Primitives
import Redaction
import Testing

@Suite("Redactor") struct RedactorTests {
    private struct Report: Codable, Equatable {
        enum Verdict: String, JSONEnum { case held }

        var verdict = Verdict.held
        var reason = "one write was lost"
        var key: String
    }

    @Test(
        "a part or an escaped form of a value is found alone",
        arguments: [
            ("Bearer sesame-17", "sesame-17"), ("Basic Ym9iOnNlc2FtZS0xNw==", "sesame-17"),
            (#"{"card": {"code": "sesame-17"}, "n": {n}}"#, "sesame-17"),
            ("sesame-17-{n}", "sesame-17-"), ("theme=dark; session=sesame-17", "sesame-17"),
            ("postgres://bob:sesame%2D17@db/shop", "sesame-17"),
            ("curl -fs -H 'Authorization: Bearer sesame-17' localhost", "sesame-17"),
            ("a \"b\" <é>", #"a \"b\" <\u00e9>"#), ("a \"b\" <é>", "a+%22b%22+%3C%C3%A9%3E"),
            ("a \"b\" <é>", "a &quot;b&quot; &lt;é&gt;"),
        ]
    )
    func findsForm(value: String, printed: String) {
        #expect(Redactor(withholding: [value]).redact("got \(printed)!") == "got [withheld]!")
    }

    @Test func findsAValueThatWasCut() {
        let redactor = Redactor(withholding: ["sesame-17"])
        #expect(redactor.redact("sesam… sesame-* sesame") == "[withheld]… [withheld]* sesame")
    }

    @Test func shortWordMatchesOnlyWhole() {
        let redactor = Redactor(withholding: ["prod"])
        #expect(redactor.redact("orders-prod product") == "orders-[withheld] product")
    }

    @Test(
        "a stream leaves the same text wherever its input is cut",
        arguments: 1...20 as ClosedRange<UInt64>
    )
    func stream(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let values = ["tok-1", "tok-1234567890", "sesame"]
        let words = values + ["tok-", "sesames", "x", String(repeating: "y", count: 70)]
        var (input, expected) = ("", "")
        for _ in 0..<200 {
            let word = words[Int.random(in: words.indices, using: &random)]
            let separator = Int.random(in: 0..<9, using: &random) == 0 ? "\n" : " "
            input += separator + word
            expected += separator + (values.contains(word) ? "[withheld]" : word)
        }
        var stream = RedactingStream(Redactor(texts: values))
        var (rest, output) = (Array(input.utf8)[...], [UInt8]())
        while !rest.isEmpty {
            let count = Int.random(in: 1...40, using: &random)
            output += stream.append(Array(rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        #expect(String(decoding: output + stream.finish(), as: UTF8.self) == expected)
    }

    @Test("a report keeps its enums, and the words that only its sentences have")
    func report() {
        let redactor = Redactor(withholding: ["held", "write", "sesame"])
        let result = redactor.redact(report: Report(key: "id=sesame"), sentences: ["reason"])
        #expect(result.report == Report(key: "id=[withheld]"))
    }

    @Test func digestRecognizesOnlyItsTexts() {
        let digest = SaltedDigest(of: ["a", "bc"])
        #expect(digest.matches(["a", "bc"]) && !digest.matches(["ab", "c"]))
        #expect(JSONValue(encoding: digest) != JSONValue(encoding: SaltedDigest(of: ["a", "bc"])))
    }
}
