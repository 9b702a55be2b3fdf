import IAMPolicy
import JSON
import Primitives
import Testing

@Suite("Random and hostile text") struct HostileTests {
    @Test("a pattern matches as the naive way does", arguments: 1...3 as ClosedRange<UInt64>)
    func agreesWithModel(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let letters = ["a", "a", "b", "é", "è", "😀", ":", "*", "*", "?"]
        var matches = 0
        for _ in 0..<1_000 {
            let pattern = Self.text(of: letters, upTo: 5, &random)
            let text = Self.text(of: letters, upTo: 6, &random)
            let naive = Self.naive(
                Array(pattern.unicodeScalars)[...],
                Array(text.unicodeScalars)[...]
            )
            #expect(try Self.holds("StringLike", pattern, text) == naive, "\(pattern) on \(text)")
            let (wanted, given) = ("arn:*:s:?:*:" + pattern, "arn:aws:s:r::" + text)
            #expect(try Self.holds("ArnLike", wanted, given) == naive, "\(wanted) on \(given)")
            if naive { matches += 1 }
        }
        #expect(matches > 30)
    }

    @Test("many wildcards do not multiply") func staysPolynomial() throws {
        let pattern = String(repeating: "*a", count: 200) + "b"
        let text = String(repeating: "a", count: 2_000)
        #expect(try !Self.holds("StringLike", pattern, text))
        #expect(try Self.holds("StringLike", pattern, text + "b"))
    }

    @Test(
        "any value gives a fault or a decision",
        arguments: [
            ["StringLike", "a"], ["ArnLike", "arn:*"], ["NumericLessThan", "1"], ["Bool", "true"],
            ["DateEquals", "2020"], ["IpAddress", "::/0"], ["BinaryEquals", "AA=="],
        ]
    )
    func neverTraps(_ pair: [String]) throws {
        var random = SplitMix64(seed: 4)
        let pieces = [
            "${", "}", "'", ",", " ", "*", ":", "::", ".", "/", "-", "+", "e", "=", "0", "12",
            "ffff",
            "2020-", "2020-12-31T", "23:59", "Z", "1.2.3.4", "99999999999999999999", "2147483647",
            "arn:", "\u{301}", "\0",
        ]
        for _ in 0..<500 {
            let text = Self.text(of: pieces, upTo: 6, &random)
            _ = try Self.holds(pair[0], pair[1], text)
            _ = try? Self.holds(pair[0], text, text)
            _ = try? Trial(["Resource": .string("arn:" + text)]).reasons(StaticRequestContext([]))
        }
    }

    private static func holds(_ test: String, _ listed: String, _ given: String) throws -> Bool {
        let condition = JSONValue.object([JSONValue.Member(test, ["k": .string(listed)])])
        return try Trial(["Condition": condition]).decide(StaticRequestContext([("k", [given])]))
            .isAllowed
    }

    private static func text(of pieces: [String], upTo count: UInt64, _ random: inout SplitMix64)
        -> String
    {
        (0..<random.next(below: count + 1)).map { _ in
            pieces[Int(random.next(below: UInt64(pieces.count)))]
        }
        .joined()
    }

    private static func naive(
        _ pattern: ArraySlice<Unicode.Scalar>,
        _ text: ArraySlice<Unicode.Scalar>
    ) -> Bool {
        guard let first = pattern.first else { return text.isEmpty }
        if first == "*" {
            return (0...text.count).contains { Self.naive(pattern.dropFirst(), text.dropFirst($0)) }
        }
        guard !text.isEmpty, first == "?" || first == text.first else { return false }
        return Self.naive(pattern.dropFirst(), text.dropFirst())
    }
}
