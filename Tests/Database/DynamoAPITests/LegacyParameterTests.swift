import DataModel
import DynamoAPI
import Expressions
import JSON
import NodeCore
import Testing

private let invalid = "One or more parameter values were invalid: "
private let onlyForTwo =
    "ConditionalOperator can only be used when Filter or Expected has two or more elements"

private func put(_ members: String) -> String {
    #"{"TableName":"tab","Item":{"k":{"S":"a"}},"# + members + "}"
}

private func update(_ members: String) -> String {
    #"{"TableName":"tab","Key":{"k":{"S":"a"}},"# + members + "}"
}

private func query(_ members: String) -> String {
    #"{"TableName":"tab","KeyConditions":{"k":{"ComparisonOperator":"EQ","#
        + #""AttributeValueList":[{"S":"a"}]}},"# + members + "}"
}

@Suite("Legacy parameters of requests")
struct LegacyParameterTests {
    @Test("Expected becomes conditions in each of its forms")
    func expected() throws {
        let json = put(
            #""Expected":{"a":{"Value":{"N":"1"}},"b":{"Exists":false},"#
                + #""c":{"Exists":true,"Value":{"S":"x"}},"#
                + #""d":{"ComparisonOperator":"GT","Value":{"N":"2"}},"#
                + #""e":{"ComparisonOperator":"NOT_NULL"},"#
                + #""f":{"ComparisonOperator":"IN","AttributeValueList":[{"N":"1"},{"N":"2"}]}},"#
                + #""ConditionalOperator":"OR""#
        )
        guard case .write(let request) = try decode(.putItem, json) else { preconditionFailure() }
        func condition(
            _ name: String,
            _ comparison: LegacyOperator,
            _ values: [AttributeValue]
        ) -> LegacyCondition {
            LegacyCondition(attribute: bytes(name), comparison: comparison, values: values)
        }
        #expect(
            request.options.expected
                == LegacyConditions(
                    [
                        condition("a", .equal, [1]), condition("b", .null, []),
                        condition("c", .equal, ["x"]), condition("d", .greater, [2]),
                        condition("e", .notNull, []), condition("f", .isIn, [1, 2]),
                    ],
                    isDisjunction: true
                )
        )
    }

    @Test("AttributeUpdates is decoded, with PUT as the default action")
    func updates() throws {
        let json = update(
            #""AttributeUpdates":{"a":{"Value":{"S":"x"}},"b":{"Action":"DELETE"},"#
                + #""c":{"Action":"ADD","Value":{"N":"1"}}}"#
        )
        guard case .write(let request) = try decode(.updateItem, json) else {
            preconditionFailure()
        }
        #expect(
            request.attributeUpdates == [
                LegacyUpdate(attribute: bytes("a"), action: .put, value: "x"),
                LegacyUpdate(attribute: bytes("b"), action: .delete, value: nil),
                LegacyUpdate(attribute: bytes("c"), action: .add, value: 1),
            ]
        )
    }

    @Test("QueryFilter, ScanFilter and AttributesToGet are decoded")
    func reads() throws {
        let json = query(
            #""QueryFilter":{"a":{"ComparisonOperator":"NULL"}},"AttributesToGet":["x","y"]"#
        )
        guard case .query(let request) = try decode(.query, json) else { preconditionFailure() }
        #expect(request.keyCondition == nil && request.keyConditions.count == 1)
        #expect(request.queryFilter?.conditions.map(\.comparison) == [.null])
        #expect(request.attributesToGet == [bytes("x"), bytes("y")])
        // KeyConditions goes with expressions other than its own.
        let mixed = query(#""FilterExpression":"attribute_exists(a)""#)
        guard case .query(let both) = try decode(.query, mixed) else { preconditionFailure() }
        #expect(both.filter != nil && both.keyConditions.count == 1)
        let scan =
            #"{"TableName":"tab","ScanFilter":{"a":{"ComparisonOperator":"EQ","#
            + #""AttributeValueList":[{"BOOL":true}]},"b":{"ComparisonOperator":"NULL"}},"#
            + #""ConditionalOperator":"OR"}"#
        guard case .scan(let scanned) = try decode(.scan, scan) else { preconditionFailure() }
        #expect(scanned.scanFilter?.isDisjunction == true)
        guard
            case .getItem(let get) = try decode(
                .getItem,
                #"{"TableName":"tab","Key":{"k":{"S":"a"}},"AttributesToGet":["x"]}"#
            )
        else { preconditionFailure() }
        #expect(get.attributesToGet == [bytes("x")])
    }

    static let refused: [Rejection] = [
        Rejection(
            .putItem,
            put(#""Expected":{"a":{}}"#),
            counted(invalid + "Value must be provided when Exists is null for Attribute: a")
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"Exists":true}}"#),
            counted(invalid + "Value must be provided when Exists is true for Attribute: a")
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"Exists":false,"Value":{"N":"1"}}}"#),
            counted(invalid + "Value cannot be used when Exists is false for Attribute: a")
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"Value":{"N":"1"},"AttributeValueList":[]}}"#),
            counted(
                invalid + "Value and AttributeValueList cannot be used together for Attribute: a"
            )
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"Exists":true,"ComparisonOperator":"EQ"}}"#),
            counted(
                invalid + "Exists and ComparisonOperator cannot be used together for Attribute: a"
            )
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"ComparisonOperator":"EQ"}}"#),
            counted(
                invalid + "Value or AttributeValueList must be used with ComparisonOperator: EQ "
                    + "for Attribute: a"
            )
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"AttributeValueList":[{"N":"1"}]}}"#),
            counted(
                invalid
                    + "AttributeValueList can only be used with a ComparisonOperator for "
                    + "Attribute: a"
            )
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"ComparisonOperator":"LT","Value":{"BOOL":true}}}"#),
            counted(
                invalid + "ComparisonOperator LT is not valid for BOOL AttributeValue type"
            )
        ),
        Rejection(
            .putItem,
            put(#""Expected":{"a":{"ComparisonOperator":"LIKE","Value":{"N":"1"}}}"#),
            violation(
                "LIKE",
                "expected.a.member.comparisonOperator",
                "satisfy enum value set: [IN, NULL, BETWEEN, LT, NOT_CONTAINS, EQ, GT, NOT_NULL, "
                    + "NE, LE, BEGINS_WITH, GE, CONTAINS]"
            )
        ),
        Rejection(
            .deleteItem,
            update(#""ConditionalOperator":"OR""#),
            counted("ConditionalOperator cannot be used without Filter or Expected")
        ),
        Rejection(
            .putItem,
            put(#""ConditionalOperator":"AND","Expected":{"a":{"Exists":false}}"#),
            counted(onlyForTwo)
        ),
        Rejection(
            .putItem,
            put(#""ConditionalOperator":"XOR","Expected":{"a":{"Exists":false}}"#),
            counted("Failed to satisfy constraint: Member must satisfy enum value set: [ALL, OR]")
        ),
        Rejection(
            .query,
            query(
                #""ConditionalOperator":"XOR","Select":"BOGUS","#
                    + #""QueryFilter":{"a":{"ComparisonOperator":"NULL"}}"#
            ),
            onlyForTwo
        ),
        Rejection(
            .scan,
            #"{"TableName":"tab","ConditionalOperator":"AND","FilterExpression":"a = b"}"#,
            "Can not use both expression and non-expression parameters in the same request: "
                + "Non-expression parameters: {ConditionalOperator} "
                + "Expression parameters: {FilterExpression}"
        ),
        Rejection(
            .scan,
            #"{"TableName":"tab","ConditionalOperator":"AND","ScanFilter":{}}"#,
            "ConditionalOperator cannot be used without Filter or Expected"
        ),
        Rejection(
            .updateItem,
            update(#""AttributeUpdates":{"a":{"Action":"PUT"}}"#),
            counted(
                invalid + "Only DELETE action is allowed when no attribute value is specified"
            )
        ),
        Rejection(
            .updateItem,
            update(#""AttributeUpdates":{"a":{"Action":"SET","Value":{"N":"1"}}}"#),
            violation(
                "SET",
                "attributeUpdates.a.member.action",
                "satisfy enum value set: [ADD, PUT, DELETE]"
            )
        ),
        Rejection(
            .updateItem,
            update(#""AttributeUpdates":{"a":{"Value":{"SS":[]}}}"#),
            counted(invalid + "An string set  may not be empty")
        ),
        Rejection(
            .query,
            #"{"TableName":"tab","KeyConditions":{"a":{}}}"#,
            violation(nil, "keyConditions.a.member.comparisonOperator", "not be null")
        ),
        Rejection(
            .query,
            query(#""QueryFilter":{"a":{"ComparisonOperator":"EQ"}}"#),
            invalid + "Invalid number of argument(s) for the EQ ComparisonOperator"
        ),
        Rejection(
            .query,
            query(#""AttributesToGet":["a"],"FilterExpression":"x""#),
            "Can not use both expression and non-expression parameters in the same request: "
                + "Non-expression parameters: {AttributesToGet} "
                + "Expression parameters: {FilterExpression}"
        ),
        Rejection(
            .query,
            query(#""KeyConditionExpression":"x""#),
            "Can not use both expression and non-expression parameters in the same request: "
                + "Non-expression parameters: {KeyConditions} "
                + "Expression parameters: {KeyConditionExpression}"
        ),
        Rejection(
            .query,
            query(#""AttributesToGet":["a"],"Select":"COUNT""#),
            counted("Cannot specify the AttributesToGet when choosing to get only the Count")
        ),
        Rejection(
            .scan,
            #"{"TableName":"tab","AttributesToGet":["a","a"]}"#,
            invalid + "Duplicate value in attribute name: a"
        ),
    ]

    @Test("invalid legacy parameters get the expected validation message", arguments: refused)
    func rejects(rejection: Rejection) {
        #expect(fault(rejection.name, rejection.json) == .validation(rejection.message))
    }

    @Test("a legacy request truncated at any byte is rejected")
    func cuts() throws {
        let requests: [(ServiceOperation, String)] = [
            (
                .putItem,
                put(
                    #""Expected":{"a":{"ComparisonOperator":"IN","AttributeValueList":"#
                        + #"[{"N":"1"},{"SS":["x","y"]}]},"b":{"Exists":false}},"#
                        + #""ConditionalOperator":"OR","ReturnValues":"ALL_OLD""#
                )
            ),
            (
                .updateItem,
                update(
                    #""AttributeUpdates":{"a":{"Action":"ADD","Value":{"L":[{"M":{"x":{"B":"AQ=="}"#
                        + #"}}]}},"b":{"Action":"DELETE"}}"#
                )
            ),
            (
                .query,
                query(
                    #""QueryFilter":{"a":{"ComparisonOperator":"NOT_NULL"}},"Limit":10,"#
                        + #""AttributesToGet":["x","\u00e9"],"ScanIndexForward":false"#
                )
            ),
            (
                .batchGetItem,
                #"{"RequestItems":{"tab":{"Keys":[{"k":{"N":"1"}}],"AttributesToGet":["a"]}},"#
                    + #""ReturnConsumedCapacity":"INDEXES"}"#
            ),
        ]
        for (name, json) in requests {
            if name != .putItem { #expect(fault(name, json) == nil) }
            let whole = bytes(json)
            for end in 0..<whole.count {
                let part = Array(whole[..<end])
                #expect(throws: ServiceError.self) {
                    try OperationDecoder.decode(name, body: 0..<part.count, in: part)
                }
            }
        }
    }

    @Test("type errors in legacy parameters precede validation errors")
    func types() {
        for (name, json, message) in [
            (
                ServiceOperation.putItem, put(#""Expected":[]"#),
                "Unrecognized collection type java.util.Map<java.lang.String, "
                    + "com.amazonaws.dynamodb.v20120810.ExpectedAttributeValue>"
            ),
            (.putItem, put(#""Expected":{"a":1}"#), "Unexpected value type in payload"),
            (
                .putItem, put(#""Expected":{"a":{"Exists":"yes"}}"#),
                "Unexpected token received from parser"
            ),
            (
                .updateItem, update(#""AttributeUpdates":{"a":{"Action":1}}"#),
                "NUMBER_VALUE cannot be converted to String"
            ),
            (
                .scan, #"{"AttributesToGet":{}}"#,
                "Start of structure or map found where not expected"
            ),
        ] {
            #expect(fault(name, json) == ServiceError(.serialization, message))
        }
    }
}
