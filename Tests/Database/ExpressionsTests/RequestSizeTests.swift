import DataModel
import Expressions
import Testing

/// What expressions count for in a request, to the byte, as measured against the service.
@Suite("Expressions: what they add to a request") struct RequestSizeTests {
    private func names() throws -> ExpressionPlaceholders {
        let values: [(String, AttributeValue)] = [
            (":s", "abcde"), (":n", 12), (":l", ["x"]), (":ss", .stringSet([bytes("a")])),
            (":w", "x"), (":t", "S"), (":m", ["k": "x"]),
        ]
        return try ExpressionPlaceholders(
            names: [(bytes("#n"), bytes("name"))],
            values: values.map { (bytes($0.0), $0.1) }
        )
    }

    /// Figures: the tests of nubo-db/dynoxide and kalaspuff/dynamoxy, October 2026.
    @Test(
        "an update expression has the expected request size",
        arguments: [
            Example("SET a = :s", 3 + 19 + 1 + 5),
            Example("SET #n = :s", 3 + 19 + 4 + 5),
            Example("SET a.bc = :s", 3 + 19 + 7 + 5),
            Example("SET a[10] = :s", 3 + 19 + 7 + 5),
            Example("SET a = bc", 3 + 19 + 1 + 17),
            Example("SET a = :n + :n", 3 + 19 + 1 + 34 + 4),
            Example("SET a = :n - :n", 3 + 19 + 1 + 37 + 4),
            Example("SET a = if_not_exists(b, :s)", 3 + 19 + 1 + 39 + 16 + 5),
            Example("SET a = list_append(a, :l)", 3 + 19 + 1 + 37 + 16 + 5),
            Example("ADD a :n", 3 + 19 + 1 + 2),
            Example("REMOVE a.b", 3 + 1 + 6),
            Example("DELETE a :ss", 3 + 1 + 1),
            Example("SET a = :s, b = :s REMOVE c", 3 + 2 * 25 + 2),
            Example("SET a = :m", 3 + 19 + 1 + 6),
        ]
    )
    func updates(example: Example<Int>) throws {
        var names = try self.names()
        let update = try UpdateExpression(parsing: bytes(example.text), &names)
        #expect(update.requestSize == example.outcome)
    }

    /// Figures: kalaspuff/dynamoxy, docs/parity, October 2026; each is an eleventh of what the
    /// condition added to eleven updates.
    @Test(
        "a condition expression has the expected request size",
        arguments: [
            Example("attribute_exists(pk)", 65),
            Example("attribute_exists(abcdefghij)", 73),
            Example("attribute_exists(ab.cd)", 81),
            Example("attribute_not_exists(absent)", 73),
            Example("note = :w", 62),
            Example("note = alt", 79),
            Example("size(note) > :w", 84),
            Example("note BETWEEN :w AND :w", 76),
            Example("note IN (:w, :w)", 71),
            Example("begins_with(note, :w)", 71),
            Example("contains(note, :w)", 68),
            Example("attribute_type(note, :t)", 74),
            Example("attribute_exists(pk) AND attribute_exists(pk)", 145),
            Example("attribute_exists(pk) OR attribute_exists(pk)", 144),
            Example("NOT attribute_exists(pk)", 86),
        ]
    )
    func conditions(example: Example<Int>) throws {
        var names = try self.names()
        let condition = try ConditionExpression(parsing: bytes(example.text), &names)
        #expect(condition.requestSize == example.outcome)
    }

    @Test("an update may count for 400 KB, used or not") func limit() throws {
        func check(_ text: String, _ count: Int) -> String {
            rejection { () throws(ExpressionError) in
                var names = try ExpressionPlaceholders(
                    names: nil,
                    values: [(bytes(":v"), .string(Array(repeating: 0x78, count: count)))]
                )
                try UpdateExpression(parsing: bytes(text), &names).checkRequestSize()
            }
        }
        let tooLarge = "Item size to update has exceeded the maximum allowed size"
        #expect(check("SET v = :v", 400 * 1024 - 23) == "accepted: ()")
        #expect(check("SET v = :v", 400 * 1024 - 22) == tooLarge)
        #expect(check("SET v = if_not_exists(v, :v)", 400 * 1024 - 78) == "accepted: ()")
        #expect(check("SET v = if_not_exists(v, :v)", 400 * 1024 - 77) == tooLarge)
    }
}
