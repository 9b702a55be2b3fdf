import DataModel
import DynamoAPI
import JSON
import NodeCore
import Testing

/// One action of a transaction, as JSON.
private func action(_ kind: String, _ members: String) -> String {
    #"{"\#(kind)":{"TableName":"tab",\#(members)}}"#
}

private func put(_ item: String, _ rest: String = "") -> String {
    action("Put", #""Item":\#(item)\#(rest)"#)
}

private let key = #""Key":{"pk":{"S":"k"}}"#

private func check(_ condition: String, _ rest: String = "") -> String {
    action("ConditionCheck", #"\#(key),"ConditionExpression":"\#(condition)"\#(rest)"#)
}

private func update(_ text: String, _ rest: String = "") -> String {
    action("Update", #"\#(key),"UpdateExpression":"\#(text)"\#(rest)"#)
}

private func values(_ members: String) -> String { #","ExpressionAttributeValues":{\#(members)}"# }

private func names(_ members: String) -> String { #","ExpressionAttributeNames":{\#(members)}"# }

@Suite("Transactions: values and expressions") struct TransactionTests {
    private static let deep =
        String(repeating: #"{"M":{"n":"#, count: 32) + #"{"S":"leaf"}"#
        + String(repeating: "}}", count: 32)
    private static let tooDeep =
        "Nesting Levels have exceeded supported limits: Attributes in the item have nested levels "
        + "beyond supported limit"
    private static let good = put(#"{"pk":{"S":"a"}}"#)
    private static let text = #":v":{"S":"x"}"#

    /// The texts are asserted by aws/aws-emulator-evaluation-suite.
    static let faults: [Example<String>] = [
        Example(put(#"{"pk":{"N":""}}"#), "The parameter cannot be converted to a numeric value: "),
        Example(
            check("a = :v", values(#"":v":{"N":"xyz"}"#)),
            "The parameter cannot be converted to a numeric value: xyz"
        ),
        Example(put(#"{"s":{"SS":[]}}"#), invalidParameters + "An string set  may not be empty"),
        Example(
            put(#"{"s":{"SS":["d","d"]}}"#),
            invalidParameters + #"Input collection ["d", "d"] contains duplicates."#
        ),
        Example(
            check("contains(:v, a)", values(#"":v":{"BS":["Ag==","Ag=="]}"#)),
            invalidParameters + #"Input collection ["Ag==","Ag=="]of type BS contains duplicates."#
        ),
        Example(put(#"{"v":\#(deep)}"#), tooDeep),
        Example(update("SET v = :v", values(#"":v":\#(deep)"#)), tooDeep),
        Example(
            check("attribute_exists(pk AND"),
            #"Invalid ConditionExpression: Syntax error; token: "AND", near: "pk AND""#
        ),
        Example(
            update("SET status = :v", values(#""\#(text)"#)),
            "Invalid UpdateExpression: Attribute name is a reserved keyword; reserved keyword: "
                + "status"
        ),
        Example(
            update("SET foo ="),
            #"Invalid UpdateExpression: Syntax error; token: "<EOF>", near: "=""#
        ),
        Example(
            check("m.status = :v", values(#""\#(text)"#)),
            "Invalid ConditionExpression: Attribute name is a reserved keyword; reserved keyword: "
                + "status"
        ),
        Example(
            check("((pk = :v))", values(#""\#(text)"#)),
            "Invalid ConditionExpression: The expression has redundant parentheses;"
        ),
        Example(
            check("attribute_type(s, :v)", values(#""\#(text)"#)),
            "Invalid ConditionExpression: Invalid attribute type name found; type: x, valid types: "
                + "{S,SS,N,NS,B,BS,BOOL,NULL,L,M}"
        ),
        Example(
            put("{}", #","ConditionExpression":"n > :v"\#(values(#"":v":{"BOOL":true}"#))"#),
            "Invalid ConditionExpression: Incorrect operand type for operator or function; "
                + "operator or function: >, operand type: BOOL"
        ),
        Example(
            put("{}", #","ConditionExpression":"""#),
            "Invalid ConditionExpression: The expression can not be empty;"
        ),
        Example(
            check("pk" + String(repeating: " ", count: 4095)),
            "Invalid ConditionExpression: Expression size has exceeded the maximum allowed size;"
        ),
        Example(
            check("attribute_exists(pk)", names(##""#n":"color""##)),
            "Value provided in ExpressionAttributeNames unused in expressions: keys: {#n}"
        ),
        Example(
            update("REMOVE a", values(#"":extra":{"S":"x"}"#)),
            "Value provided in ExpressionAttributeValues unused in expressions: keys: {:extra}"
        ),
    ]

    @Test(
        "one invalid action rejects the whole transaction with its validation message",
        arguments: faults
    )
    func refused(example: Example<String>) {
        for elements in [example.text, Self.good + "," + example.text] {
            #expect(
                fault(.transactWriteItems, transaction(elements)) == .validation(example.outcome)
            )
        }
    }

    @Test("the first of several invalid actions is reported") func firstWins() {
        for (first, one) in Self.faults.enumerated() {
            let other = Self.faults[(first + 5) % Self.faults.count]
            let json = transaction(one.text + "," + other.text)
            #expect(fault(.transactWriteItems, json) == .validation(one.outcome))
        }
    }

    @Test("TransactGetItems validates keys and projections") func reads() {
        func get(_ rest: String) -> String { transaction(action("Get", key + rest)) }
        for (json, message) in [
            (
                transaction(#"{"Get":{"TableName":"tab","Key":{"pk":{"SS":["f","f"]}}}}"#),
                invalidParameters + #"Input collection ["f", "f"] contains duplicates."#
            ),
            (
                get(#","ProjectionExpression":"color AND""#),
                #"Invalid ProjectionExpression: Syntax error; token: "AND", near: "color AND""#
            ),
            (
                get(##","ProjectionExpression":"pk"\##(names(##""#n":"color""##))"##),
                "Value provided in ExpressionAttributeNames unused in expressions: keys: {#n}"
            ),
            (
                get(#","ProjectionExpression":"a, a.b""#),
                "Invalid ProjectionExpression: Two document paths overlap with each other; must "
                    + "remove or rewrite one of these paths; path one: [a], path two: [a, b]"
            ),
        ] {
            #expect(fault(.transactGetItems, json) == .validation(message))
        }
    }

    @Test("TransactWriteItems is decoded with all its optional members") func writes() throws {
        let bound = names(##""#a":"b""##) + values(#"":v":{"N":"1"}"#)
        let json = transaction(
            [
                put(
                    #"{"pk":{"S":"a"}}"#,
                    ##","ConditionExpression":"#a = :v"\##(bound),"##
                        + #""ReturnValuesOnConditionCheckFailure":"ALL_OLD""#
                ),
                update("SET #a = :v", bound), action("Delete", key), check("attribute_exists(pk)"),
            ].joined(separator: ","),
            #","ClientRequestToken":"é","ReturnConsumedCapacity":"INDEXES","#
                + #""ReturnItemCollectionMetrics":"SIZE","Unknown":[{}]"#
        )
        let bindings = ExpressionBindings(
            names: [NameBinding(placeholder: bytes("#a"), name: bytes("b"))],
            values: [ValueBinding(placeholder: bytes(":v"), value: 1)]
        )
        let key = Item(["pk": "k"])
        var first = ItemWrite(
            table: "tab",
            action: .put(Item(["pk": "a"])),
            condition: bytes("#a = :v")
        )
        first.options.bindings = bindings
        first.options.returnsItemOnConditionFailure = true
        var second = ItemWrite(table: "tab", action: .update(key: key, bytes("SET #a = :v")))
        second.options.bindings = bindings
        var expected = TransactWriteItemsRequest(
            actions: [
                first, second, ItemWrite(table: "tab", action: .delete(key: key)),
                ItemWrite(
                    table: "tab",
                    action: .check(key: key),
                    condition: bytes("attribute_exists(pk)")
                ),
            ],
            token: bytes("é")
        )
        expected.returnConsumedCapacity = .indexes
        expected.returnsCollectionSizes = true
        #expect(try decode(.transactWriteItems, json) == .transactWriteItems(expected))
    }

    @Test("TransactGetItems is decoded with all its optional members") func gets() throws {
        let arn = "arn:aws:dynamodb:eu-west-1:000000000000:table/tab"
        let json = transaction(
            #"{"Get":{"TableName":"\#(arn)",\#(key)}},"#
                + action("Get", key + ##","ProjectionExpression":"#a"\##(names(##""#a":"b""##))"##),
            #","ReturnConsumedCapacity":"TOTAL""#
        )
        let first = TransactGet(table: "tab", key: Item(["pk": "k"]))
        var second = first
        second.projection = bytes("#a")
        second.bindings.names = [NameBinding(placeholder: bytes("#a"), name: bytes("b"))]
        var expected = TransactGetItemsRequest(gets: [first, second])
        expected.returnConsumedCapacity = .total
        #expect(try decode(.transactGetItems, json) == .transactGetItems(expected))
    }

    @Test("names and values without any expression are accepted, and dropped")
    func withoutExpressions() throws {
        let unused = names(##""#n":"a""##) + values(#"":v":{"S":"x"}"#)
        for (with, without) in [
            (put("{}", unused), put("{}")),
            (action("Delete", key + unused), action("Delete", key)),
        ] {
            #expect(
                try decode(.transactWriteItems, transaction(with))
                    == decode(.transactWriteItems, transaction(without))
            )
        }
        #expect(
            try decode(.transactGetItems, transaction(action("Get", key + unused)))
                == decode(.transactGetItems, transaction(action("Get", key)))
        )
    }
}

@Suite("Transactions: sizes") struct TransactionSizeTests {
    private static func filler(_ count: Int) -> String { String(repeating: "x", count: count) }

    @Test("an item or update that is too large refuses the request, whatever is stored")
    func single() {
        let tooLarge = "Item size has exceeded the maximum allowed size"
        for (count, message) in [(409_596, nil), (409_597, tooLarge)] {
            let json = transaction(put(#"{"pk":{"S":"a"},"v":{"S":"\#(Self.filler(count))"}}"#))
            #expect(fault(.transactWriteItems, json)?.message == message)
        }
        let updateTooLarge = "Item size to update has exceeded the maximum allowed size"
        // The update alone counts for 22 bytes besides the attribute.
        for (count, message) in [(409_577, nil), (409_578, updateTooLarge)] {
            let bound = values(#"":v":{"S":"\#(Self.filler(count))"}"#)
            let json = transaction(update("SET v = :v", bound))
            #expect(fault(.transactWriteItems, json)?.message == message)
        }
    }

    /// Figures: kalaspuff/dynamoxy, docs/parity, October 2026.
    @Test("a transaction over 4 MB is rejected with its computed size") func together() {
        let large = Self.filler(390 * 1_024)
        let keys = (0...10).map {
            #"{"pk":{"S":"upd"},"sk":{"S":"\#($0 < 10 ? "0" : "")\#($0)"}"#
        }
        let puts = keys.map { put(#"\#($0),"filler":{"S":"\#(large)"}}"#) }
        let bound = values(#"":v":{"S":"\#(large)"}"#)
        let updates = keys.map {
            action("Update", #""Key":\#($0)},"UpdateExpression":"SET filler = :v"\#(bound)"#)
        }
        let other = #"{"pk":{"S":"updates"},"sk":{"S":""}}"#
        func counted(_ actions: [String]) -> String? {
            fault(.transactWriteItems, transaction(actions.joined(separator: ",")))?.message
        }
        func text(_ size: Int) -> String {
            "Transaction payload size cannot exceed 4MB. Payload Size: \(size)"
        }
        #expect(counted(Array(puts.dropLast())) == nil)
        #expect(counted(puts) == text(4_393_125))
        #expect(counted(updates) == text(4_393_455))
        let absent = #","ConditionExpression":"attribute_not_exists(pk)""#
        #expect(counted(updates + [action("Delete", #""Key":\#(other)"#)]) == text(4_393_466))
        #expect(
            counted(updates + [action("ConditionCheck", #""Key":\#(other)\#(absent)"#)])
                == text(4_393_535)
        )
        #expect(counted(updates + [put(other, absent)]) == text(4_393_535))
    }

    @Test("100 actions with maximal expressions are rejected for their size") func hostile() {
        // Each value is long to measure, and named as often as its text has room for.
        let list = Array(repeating: #"{"S":""}"#, count: 10_000).joined(separator: ",")
        let bound = values(#"":v":{"L":[\#(list)]}"#)
        let condition = Array(repeating: "a=:v", count: 150).joined(separator: " OR ")
        let targets = (0..<400).map { "a\($0)=:v" }.joined(separator: ",")
        let rest = #","ConditionExpression":"\#(condition)"\#(bound)"#
        let json = transaction(
            Array(repeating: update("SET " + targets, rest), count: 100).joined(separator: ",")
        )
        #expect(
            fault(.transactWriteItems, json)?.message
                == "Item size to update has exceeded the maximum allowed size"
        )
        let checks = Array(repeating: check(condition, bound), count: 100).joined(separator: ",")
        #expect(
            fault(.transactWriteItems, transaction(checks))?.message
                .hasPrefix("Transaction payload size cannot exceed 4MB.") == true
        )
    }
}
