import DynamoAPI
import JSON
import NodeCore
import Testing

@Suite("Operations on tables: what is refused, and what types are") struct TableRejectionTests {
    private static let key = #"[{"AttributeName":"p","KeyType":"HASH"}]"#
    private static let definition = #"[{"AttributeName":"p","AttributeType":"S"}]"#

    private static func create(_ members: String) -> String {
        #"{"TableName":"tab","KeySchema":\#(key),"AttributeDefinitions":\#(definition)"#
            + (members.isEmpty ? "" : "," + members) + "}"
    }

    private static func schema(_ keys: String, _ definitions: String) -> String {
        #"{"TableName":"tab","BillingMode":"PAY_PER_REQUEST","KeySchema":["# + keys
            + #"],"AttributeDefinitions":["# + definitions + "]}"
    }

    private static func element(_ name: String, _ type: String) -> String {
        #"{"AttributeName":"\#(name)","KeyType":"\#(type)"}"#
    }

    private static func definition(_ name: String) -> String {
        #"{"AttributeName":"\#(name)","AttributeType":"S"}"#
    }

    static let tables: [Rejection] = [
        Rejection(
            .createTable,
            "{}",
            "The parameter 'TableName' is required but was not present in the request"
        ),
        Rejection(
            .describeTable,
            #"{"TableName":"ab"}"#,
            violation("ab", "tableName", "have length greater than or equal to 3")
        ),
        Rejection(
            .deleteTable,
            #"{"TableName":"a;b"}"#,
            violation("a;b", "tableName", "satisfy regular expression pattern: [a-zA-Z0-9_.-]+")
        ),
        Rejection(
            .listTables,
            #"{"Limit":101}"#,
            violation("101", "limit", "have value less than or equal to 100")
        ),
        Rejection(
            .createTable,
            create(""),
            invalidParameters
                + "ReadCapacityUnits and WriteCapacityUnits must both be specified when "
                + "BillingMode is PROVISIONED"
        ),
        Rejection(
            .createTable,
            create(
                #""BillingMode":"PAY_PER_REQUEST","ProvisionedThroughput":{"ReadCapacityUnits":1,"#
                    + #""WriteCapacityUnits":1}"#
            ),
            invalidParameters
                + "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when "
                + "BillingMode is PAY_PER_REQUEST"
        ),
        Rejection(
            .createTable,
            create(
                #""ProvisionedThroughput":{"ReadCapacityUnits":1000000000001,"#
                    + #""WriteCapacityUnits":1}"#
            ),
            "Given value 1000000000001 for ReadCapacityUnits is out of bounds"
        ),
        Rejection(
            .createTable,
            create(#""ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":0}"#),
            violation(
                "0",
                "provisionedThroughput.writeCapacityUnits",
                "have value greater than or equal to 1"
            )
        ),
        Rejection(
            .createTable,
            schema(element("a", "HASH"), ""),
            "Invalid KeySchema: Some index key attribute have no definition"
        ),
        Rejection(
            .createTable,
            schema(element("a", "HASH"), definition("b")),
            invalidParameters
                + "Some index key attributes are not defined in AttributeDefinitions. Keys: "
                + "[a], AttributeDefinitions: [b]"
        ),
        Rejection(
            .createTable,
            schema(
                element("a", "HASH") + "," + element("a", "RANGE"),
                definition("a") + "," + definition("b")
            ),
            "Both the Hash Key and the Range Key element in the KeySchema have the same name"
        ),
        Rejection(
            .createTable,
            schema(element("a", "RANGE"), definition("a")),
            "Invalid KeySchema: The first KeySchemaElement is not a HASH key type"
        ),
        Rejection(
            .createTable,
            schema(
                element("a", "HASH") + "," + element("b", "HASH"),
                definition("a") + "," + definition("b")
            ),
            "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type"
        ),
        Rejection(
            .createTable,
            schema(element("a", "HASH"), definition("a") + "," + definition("b")),
            invalidParameters
                + "Number of attributes in KeySchema does not exactly match number of "
                + "attributes defined in AttributeDefinitions"
        ),
        Rejection(
            .createTable,
            create(
                #""BillingMode":"PAY_PER_REQUEST","GlobalSecondaryIndexes":[]"#
            ),
            invalidParameters + "List of GlobalSecondaryIndexes is empty"
        ),
        Rejection(
            .updateTable,
            #"{"TableName":"tab","ReplicaUpdates":[{}]}"#,
            "There are no actions specified in the Replica Update Action of the request."
        ),
        Rejection(
            .updateTable,
            #"{"TableName":"tab","ReplicaUpdates":[{"Create":{}}]}"#,
            violation(nil, "replicaUpdates.1.member.create.regionName", "not be null")
        ),
        Rejection(
            .updateTable,
            #"{"TableName":"tab","GlobalSecondaryIndexUpdates":[{}]}"#,
            invalidParameters
                + "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
                + "GlobalSecondaryIndexUpdate.Delete must not be null"
        ),
        Rejection(
            .updateTable,
            #"{"TableName":"tab","DeletionProtectionEnabled":true,"#
                + #""MultiRegionConsistency":"STRONG"}"#,
            "Only Replica Create actions are supported when MultiRegionConsistency parameter is "
                + "provided."
        ),
    ]

    @Test("invalid table requests get the expected validation message", arguments: tables)
    func rejectsTables(rejection: Rejection) {
        #expect(fault(rejection.name, rejection.json) == .validation(rejection.message))
    }

    @Test(
        "type errors in table requests precede validation errors",
        arguments: [
            Rejection(.getItem, "", "Invalid JSON at byte 0: the text ends too early"),
            Rejection(.getItem, "{", "Invalid JSON at byte 1: the text ends too early"),
            Rejection(.getItem, "{}{}", "Invalid JSON at byte 2: unexpected data after the value"),
            Rejection(
                .getItem,
                "[]",
                "Unrecognized collection type class com.amazonaws.dynamodb.v20120810.GetItemInput"
            ),
            Rejection(
                .listTables,
                "[]",
                "Unrecognized collection type class "
                    + "com.amazonaws.dynamodb.v20120810.ListTablesInput"
            ),
            Rejection(.getItem, "1", "Unexpected value type in payload"),
            Rejection(.getItem, #"{"TableName":1}"#, "NUMBER_VALUE cannot be converted to String"),
            Rejection(.scan, #"{"Limit":"1"}"#, "STRING_VALUE cannot be converted to Integer"),
            Rejection(
                .scan,
                #"{"Limit":{}}"#,
                "Start of structure or map found where not expected"
            ),
            Rejection(
                .scan,
                #"{"ConsistentRead":"true"}"#,
                "Unexpected token received from parser"
            ),
            Rejection(
                .scan,
                #"{"ExpressionAttributeNames":[]}"#,
                "Unrecognized collection type java.util.Map<java.lang.String, java.lang.String>"
            ),
            Rejection(
                .batchGetItem,
                #"{"RequestItems":[]}"#,
                "Unrecognized collection type java.util.Map<java.lang.String, "
                    + "com.amazonaws.dynamodb.v20120810.KeysAndAttributes>"
            ),
            Rejection(
                .batchGetItem,
                #"{"RequestItems":{"tab":1}}"#,
                "Unexpected value type in payload"
            ),
            Rejection(
                .batchWriteItem,
                #"{"RequestItems":{"tab":{}}}"#,
                "Start of structure or map found where not expected"
            ),
            Rejection(
                .createTable,
                #"{"KeySchema":[1]}"#,
                "Unexpected value type in payload"
            ),
            Rejection(
                .createTable,
                #"{"ProvisionedThroughput":{"ReadCapacityUnits":"1"}}"#,
                "STRING_VALUE cannot be converted to Long"
            ),
            Rejection(
                .createTable,
                #"{"ProvisionedThroughput":[]}"#,
                "Unrecognized collection type class "
                    + "com.amazonaws.dynamodb.v20120810.ProvisionedThroughput"
            ),
            Rejection(
                .updateTable,
                #"{"ReplicaUpdates":{}}"#,
                "Start of structure or map found where not expected"
            ),
        ]
    )
    func types(rejection: Rejection) {
        #expect(
            fault(rejection.name, rejection.json) == ServiceError(.serialization, rejection.message)
        )
    }
}
