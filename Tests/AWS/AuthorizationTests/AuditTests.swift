import Audit
import Authorization
import Foundation
import JSON
import Primitives
import Testing

@Suite("Trails") struct AuditTests {
    /// `*` stands for what is redacted.
    static let parameters = Row.all(
        #"""
        {$TABLE,"Item":{"pk":{"S":"a"},"x":{"M":{"hidden":{"S":"hidden"}}}},"New":"hidden"}
          => {"tableName":"Things","key":{"pk":"a"},"item":["pk","x"]}
        {"TableName":"Unknown","Item":{"pk":{"S":"hidden"}}}
          => {"tableName":"Unknown","key":{},"item":["pk"]}
        {$KEY,"UpdateExpression":"SET #a = :a",$NAMES:{"#a":"A"},$VALUES:{":a":{"S":"hidden"}}}
          => {"key":{"pk":"a","sk":"1"},"updateExpression":"SET #a = :a",
          "expressionAttributeNames":{"#a":"A"}}
        {"Expected":{"e":{"Value":{"S":"hidden"}}},"AttributeUpdates":{"u":{"Value":{"N":"7"}}},
          "ScanFilter":{"f":{"AttributeValueList":[{"S":"hidden"}]}}}
          => {"expected":["e"],"attributeUpdates":["u"],"scanFilter":["f"]}
        {"RequestItems":{"Things":[{"PutRequest":{"Item":{"pk":{"S":"a"},"x":{"S":"hidden"}}}}]}}
          => {"requestItems":[{"operation":"Put","key":{"pk":"a"},"item":["pk","x"],
          "tableName":"Things"}]}
        {"TransactItems":[{"Put":{$TABLE,"Item":{"x":{"N":"7"}},$VALUES:{":a":{"S":"hidden"}}}}]}
          => {"requestItems":[{"operation":"Put","tableName":"Things","key":{},"item":["x"]}]}
        {"TransactStatements":[{"Statement":"a = ?, b = 'hidden'","Parameters":[{"S":"hidden"}]}]}
          => {"requestItems":[{"statement":"a = ?, b = *"}]}
        {"Statement":"SET a1 = 'it''s hidden', b = 7.5, c = TRUE, d = <<'x', 1e3>>"}
          => {"statement":"SET a1 = *, b = *, c = *, d = <<*, *>>"}
        {"Statement":"\"it's\" = 'hidden'"} => {"statement":"\"it's\" = *"}
        {"Statement":"/* it's */a = 'hidden'"} => {"statement":"a = *"}
        {"Statement":"-- it's\na = 'hidden'"} => {"statement":"\na = *"}
        {"Statement":"-- c\ra = 'one\nhidden'"} => {"statement":"\ra = *"}
        {"Statement":"a = `\"`\"` b = 'hidden'"} => {"statement":"a = *"}
        {"Statement":"a = 'hidden"} => {"statement":"a = *"}
        """#
    )

    @Test(
        "audit events keep keys and attribute names, and redact other values",
        arguments: Self.parameters
    )
    func values(_ row: Row) throws {
        let kept = AuditRedactor.redactDataEvent(try Scene.json(row.testDescription)) {
            $0 == "Things" ? ["pk", "sk"] : []
        }
        let expected = row.expected.replacingOccurrences(of: "*", with: "***(Redacted)")
        #expect(Scene.text(kept) == Scene.text(try Scene.json(expected)))
    }

    @Test("the values of an export's filter are not kept") func control() throws {
        let json = try Scene.json(#"{"FilterSpecification":{$VALUES:{":a":{"S":"hidden"}}}}"#)
        #expect(
            Scene.text(AuditRedactor.redactManagementEvent(json)) == #"{"filterSpecification":{}}"#
        )
    }

    static func record(_ request: String, status: Int = 200, response: String = "{}") throws
        -> AuditTrailRecord
    {
        var event = AuditEvent(
            service: "dynamodb",
            name: String(request.prefix { $0 != " " }),
            region: "us-east-1",
            time: WallTime(seconds: 0)
        )
        event.isDataEvent = true
        event.requiredPermissions = try Scene.hearing(request).requestedPermissions
        let json = event.makeCloudTrailRecord(
            id: "1",
            status: status,
            body: .init(response.utf8),
            requestID: "2"
        )
        return try #require(AuditTrailRecord(json.serialized()[...]))
    }

    @Test("no answer brings an item into a record") func responses() throws {
        let responses = [
            (200, #"{"Item":{"x":{"S":"hidden"}}}"#),
            (400, #"{"__type":"a#ConditionalCheckFailedException","Item":{"x":{"S":"hidden"}}}"#),
            (400, #"{"__type":"a#ValidationException","message":"hidden is no number"}"#),
        ]
        for (status, response) in responses {
            let record = try Self.record("Scan {$TABLE}", status: status, response: response)
            #expect(!Scene.text(record.json).contains("hidden"))
            #expect((record.error == nil) == (status == 200) && record.tables == ["Things"])
        }
    }

    @Test("the least policy allows what was called, also in the next run, and no more")
    func leastPolicy() throws {
        let bulk = #"DescribeBulkOperation {"BulkOperationArn":"$OWNbulk-operation/"#
        let called = [
            "GetItem {$TABLE,$KEY}", #"GetItem {"TableName":"Others",$KEY}"#, "ListTables {}",
            #"Scan {$TABLE,"IndexName":"ByOwner"}"#, #"GetRecords {"ShardIterator":"$ITERATOR"}"#,
            #"DescribeStream {"StreamArn":"$ARN/stream/2020-01-01T00:00:00.000"}"#, bulk + "1\"}",
        ]
        var least = LeastPrivilegePolicy()
        for request in called { least.add(try Self.record(request)) }
        #expect(least.calls == called.count)
        let statements = least.document["Statement"]?.array ?? []
        #expect(statements.count == 5)
        let user = try Scene.user(statements.map(Scene.text).joined(separator: ","))
        for request in called + [#"DescribeStream {"StreamArn":"$STREAM"}"#, bulk + "2\"}"] {
            #expect(try Scene.hearing(request).denialError(for: user) == nil, "\(request)")
        }
        let others = [
            "Scan {$TABLE}", #"Scan {$TABLE,"IndexName":"ByBoth"}"#, "DeleteItem {$TABLE,$KEY}",
            #"GetItem {"TableName":"Third",$KEY}"#,
        ]
        for request in others {
            #expect(try Scene.hearing(request).denialError(for: user) != nil, "\(request)")
        }
    }
}
