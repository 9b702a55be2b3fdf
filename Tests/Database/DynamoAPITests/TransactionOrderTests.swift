import DynamoAPI
import JSON
import NodeCore
import Testing

/// `TransactItems` with these elements, and the members that follow it.
func transaction(_ elements: String, _ rest: String = "") -> String {
    #"{"TransactItems":[\#(elements)]\#(rest)}"#
}

/// Several constraints as one message.
func violations(_ texts: String...) -> String {
    "\(texts.count) validation error\(texts.count == 1 ? "" : "s") detected: "
        + texts.joined(separator: "; ")
}

/// Which of several mistakes of a transaction is told, and how many.
///
/// The answers are the service's: recorded in nubo-db/dynoxide (November 2026, two to four regions)
/// and asserted by aws/aws-emulator-evaluation-suite.
@Suite("Transactions: order of validation, as recorded") struct TransactionOrderTests {
    static let put = #"{"Put":{"TableName":"tab","Item":{"pk":{"S":"a"}}}}"#
    static let badToken = #","ClientRequestToken":"""#
    static let badCapacity = #","ReturnConsumedCapacity":"INVALID""#
    static let badChoice = #","ReturnValuesOnConditionCheckFailure":"BAD""#

    static let noAction =
        "Value '' at 'transactItems' failed to satisfy constraint: TransactWriteRequest should "
        + "contain Delete or Put or Update or ConditionCheck"
    static let emptyToken =
        "Value at 'ClientRequestToken' failed to satisfy constraint: Member must have length "
        + "greater than or equal to 1"
    static let emptyTokenShown =
        "Value '' at 'clientRequestToken' failed to satisfy constraint: Member must have length "
        + "greater than or equal to 1"
    static let capacity = ValidationOrderTests.badCapacity

    static func missing(_ path: String) -> String {
        "Value null at 'transactItems\(path)' failed to satisfy constraint: Member must not be null"
    }

    static func choice(_ path: String) -> String {
        "Value 'BAD' at 'transactItems.\(path).returnValuesOnConditionCheckFailure' failed to "
            + "satisfy constraint: Member must satisfy enum value set: [ALL_OLD, NONE]"
    }

    static func length(_ member: String, _ rule: String) -> String {
        "Value at '\(member)' failed to satisfy constraint: Member must have length \(rule)"
    }

    static let absent: [Example<String>] = [
        Example("{}", violations(missing(""))),
        Example(
            #"{"ClientRequestToken":""\#(badCapacity)}"#,
            violations(missing(""), emptyTokenShown, capacity)
        ),
        Example(
            transaction(#"{"Put":{}},{"Delete":{}}"#),
            violations(
                missing(".1.member.put.item"),
                missing(".1.member.put.tableName"),
                missing(".2.member.delete.key"),
                missing(".2.member.delete.tableName")
            )
        ),
        Example(
            transaction(#"{"ConditionCheck":{"ReturnValuesOnConditionCheckFailure":"BAD"}}"#),
            violations(
                missing(".1.member.conditionCheck.conditionExpression"),
                choice("1.member.conditionCheck"),
                missing(".1.member.conditionCheck.key"),
                missing(".1.member.conditionCheck.tableName")
            )
        ),
        Example(
            transaction(#"{"Update":{"ReturnValuesOnConditionCheckFailure":"BAD"}}"#),
            violations(
                choice("1.member.update"),
                missing(".1.member.update.updateExpression"),
                missing(".1.member.update.key"),
                missing(".1.member.update.tableName")
            )
        ),
        // Without anything missing a bad choice is not among these.
        Example(
            transaction(
                #"{"Put":{"TableName":"tab","Item":{}\#(badChoice)}},{"Put":{"Item":{}}}"#,
                badToken
            ),
            violations(
                choice("1.member.put"),
                missing(".2.member.put.tableName"),
                emptyTokenShown
            )
        ),
        Example(
            transaction(#"{},{"Put":{"Item":{}}}"#),
            violations(missing(".2.member.put.tableName"))
        ),
        Example(transaction("null,{}"), "TransactItems can't be null"),
        Example(transaction("null", badToken), violations(emptyTokenShown)),
        Example(transaction("null", badCapacity), violations(capacity)),
    ]

    static let lengths: [Example<String>] = [
        Example(transaction("{}", badToken + badCapacity), violations(emptyToken)),
        Example(
            transaction(put, #","ClientRequestToken":"\#(String(repeating: "x", count: 37))""#),
            violations(length("ClientRequestToken", "less than or equal to 36"))
        ),
        Example(
            transaction("", badToken + badCapacity),
            violations(emptyToken, length("TransactItems", "greater than or equal to 1"))
        ),
        Example(
            transaction(
                Array(repeating: put, count: 100).joined(separator: ",") + ",5",
                badCapacity
            ),
            violations(length("TransactItems", "less than or equal to 100"))
        ),
        Example(
            transaction(#"\#(put),{"Delete":{"TableName":"","Key":{}}}"#, badCapacity),
            violations(
                length("TransactItems.1.member.Delete.TableName", "greater than or equal to 1")
            )
        ),
    ]

    static let others: [Example<String>] = [
        Example(transaction("{}"), violations(noAction)),
        Example(transaction("[]"), violations(noAction)),
        Example(transaction(#"{"Put":null},{}"#, badCapacity), violations(noAction, capacity)),
        Example(
            transaction(#"{},{"Put":{"TableName":"x","Item":{}}}"#, badCapacity),
            violations(noAction, capacity)
        ),
        Example(
            transaction(
                #"{"Put":{"TableName":"a!","Item":{"pk":{"N":"abc"}}}}"#,
                #"\#(badCapacity),"ReturnItemCollectionMetrics":"BAD""#
            ),
            violations(
                "Value 'a!' at 'transactItems.1.member.put.tableName' failed to satisfy "
                    + "constraint: Member must satisfy regular expression pattern: "
                    + "[a-zA-Z0-9_.-]+",
                "Value 'a!' at 'transactItems.1.member.put.tableName' failed to satisfy "
                    + "constraint: Member must have length greater than or equal to 3",
                capacity,
                "Value 'BAD' at 'returnItemCollectionMetrics' failed to satisfy constraint: Member "
                    + "must satisfy enum value set: [SIZE, NONE]"
            )
        ),
        Example(
            transaction(
                #"{"Put":{"TableName":"tab","Item":{"pk":{"N":"abc"}}\#(badChoice)},"#
                    + #""Delete":{"TableName":"tab","Key":{}}}"#
            ),
            "TransactItems can only contain one of Check, Put, Update or Delete"
        ),
        Example(
            transaction(#"{"Put":{"TableName":"tab","Item":{"pk":{"N":"abc"}}\#(badChoice)}}"#),
            "The parameter cannot be converted to a numeric value: abc"
        ),
        Example(
            transaction(
                #"{"Put":{"TableName":"tab","Item":{}\#(badChoice)}},"#
                    + #"{"Put":{"TableName":"tab","Item":{}\#(badChoice)}}"#
            ),
            violations(choice("1.member.put"))
        ),
    ]

    @Test(
        "transaction validation errors match the recorded responses",
        arguments: absent + lengths + others
    )
    func asRecorded(example: Example<String>) {
        #expect(fault(.transactWriteItems, example.text) == .validation(example.outcome))
    }

    @Test(
        "type errors in transactions precede validation errors",
        arguments: [
            Example(#"{"TransactItems":[\#(put)],"ClientRequestToken":[]}"#, ""),
            Example(transaction(#"{"Put":[]}"#), ""),
            Example(transaction(#"["x"]"#), ""),
            Example(transaction(#"{"Put":"x"}"#), "Unexpected field type"),
            Example(transaction("5"), "Unexpected value type in payload"),
            Example(
                transaction(#"null,{"Put":{"Item":{"pk":{"S":5}}}}"#, badToken),
                "NUMBER_VALUE cannot be converted to String"
            ),
        ]
    )
    func types(example: Example<String>) {
        let error = fault(.transactWriteItems, example.text)
        #expect(error == ServiceError(.serialization, example.outcome))
    }

    @Test("invalid TransactGetItems requests get the expected validation message") func reads() {
        let get = #"{"Get":{"TableName":"tab","Key":{"pk":{"S":"a"}}}}"#
        let table = "'transactItems.2.member.get.tableName'"
        for (json, message) in [
            ("{}", violations(Self.missing(""))),
            (transaction("{}"), violations(Self.missing(".1.member.get"))),
            (
                transaction(#"{"Get":{}}"#),
                violations(
                    Self.missing(".1.member.get.key"),
                    Self.missing(".1.member.get.tableName")
                )
            ),
            (
                transaction("", Self.badCapacity),
                violations(Self.length("TransactItems", "greater than or equal to 1"))
            ),
            (
                transaction(Array(repeating: get, count: 101).joined(separator: ",")),
                violations(Self.length("TransactItems", "less than or equal to 100"))
            ),
            (
                transaction(
                    #"\#(get),{"Get":{"TableName":"bad name","Key":{}}}"#,
                    Self.badCapacity
                ),
                violations(
                    "Value 'bad name' at \(table) failed to satisfy constraint: Member must "
                        + "satisfy regular expression pattern: [a-zA-Z0-9_.-]+",
                    Self.capacity
                )
            ),
        ] {
            #expect(fault(.transactGetItems, json) == .validation(message), "\(json.prefix(80))")
        }
        // There is no token, and nothing to tell of collections.
        let ignored = #","ClientRequestToken":"","ReturnItemCollectionMetrics":5"#
        #expect(fault(.transactGetItems, transaction(get, ignored)) == nil)
    }

    @Test("a table of another region cannot be named") func regions() {
        let arn = "arn:aws:dynamodb:eu-west-1:000000000000:table/tab"
        for (name, json, path) in [
            (
                ServiceOperation.transactWriteItems,
                transaction(#"{"Put":{"TableName":"\#(arn)","Item":{}}}"#), "put"
            ),
            (.transactGetItems, transaction(#"{"Get":{"TableName":"\#(arn)","Key":{}}}"#), "get"),
        ] {
            let body = bytes(json)
            func told(in region: String) -> String? {
                do throws(ServiceError) {
                    let all = 0..<body.count
                    _ = try OperationDecoder.decode(
                        name,
                        body: all,
                        in: body,
                        at: ServiceEndpoint(region: region)
                    )
                    return nil
                } catch {
                    return error.message
                }
            }
            #expect(told(in: "eu-west-1") == nil)
            #expect(
                told(in: "us-east-1")
                    == violations(
                        "Value '\(arn)' at 'transactItems.1.member.\(path).tableName' failed to "
                            + "satisfy constraint: Invalid AWS region"
                    )
            )
        }
    }
}
