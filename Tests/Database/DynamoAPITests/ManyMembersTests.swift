import DynamoAPI
import HTTP
import NodeCore
import Testing

/// A node has one thread: what takes it seconds, or ends it, must not come with one request.
///
/// With a comparison of each member with each other one, these take minutes.
@Suite("Requests with 70,000 members of a kind") struct ManyMembersTests {
    /// More than sixteen bits can count.
    private static let count = 70_000

    private static func many(_ member: (Int) -> String) -> String {
        (0..<self.count).map(member).joined(separator: ",")
    }

    private static let table = #""TableName":"tab""#
    private static let names = many { #""a\#($0)""# }

    private static let requests: [(operation: ServiceOperation, body: String)] = [
        (.getItem, #"{\#(table),"Key":{"k":{"S":"a"}},"AttributesToGet":[\#(names)]}"#),
        (.scan, #"{\#(table),"AttributesToGet":[\#(names)]}"#),
        (
            .batchGetItem,
            #"{"RequestItems":{"tab":{"Keys":[{"k":{"S":"a"}}],"AttributesToGet":[\#(names)]}}}"#
        ),
        (
            .batchGetItem,
            #"{"RequestItems":{\#(many { #""tab\#($0)":{"Keys":[{"k":{"S":"a"}}]}"# })}}"#
        ),
        (
            .batchGetItem,
            #"{"RequestItems":{"tab":{"Keys":[\#(many { #"{"k":{"N":"\#($0)"}}"# })]}}}"#
        ),
        (
            .batchWriteItem,
            #"{"RequestItems":{"#
                + many { #""tab\#($0)":[{"DeleteRequest":{"Key":{"k":{"S":"a"}}}}]"# } + "}}"
        ),
        (
            .updateItem,
            #"{\#(table),"Key":{"k":{"S":"a"}},"AttributeUpdates":{"#
                + many { #""a\#($0)":{"Action":"DELETE"}"# } + "}}"
        ),
        (
            .putItem,
            #"{\#(table),"Item":{"k":{"S":"a"}},"Expected":{"#
                + many { #""a\#($0)":{"Exists":false}"# } + "}}"
        ),
        (
            .tagResource,
            #"{"ResourceArn":"arn:aws:dynamodb:us-east-1:000000000000:table/tab","Tags":["#
                + many { #"{"Key":"k\#($0)","Value":""}"# } + "]}"
        ),
        (
            .createTable,
            #"{\#(table),"BillingMode":"PAY_PER_REQUEST","#
                + #""KeySchema":[{"AttributeName":"a0","KeyType":"HASH"}],"AttributeDefinitions":["#
                + many { #"{"AttributeName":"a\#($0)","AttributeType":"S"}"# } + "]}"
        ),
        (
            .updateTable,
            #"{\#(table),"ReplicaUpdates":["#
                + many { #"{"Create":{"RegionName":"r\#($0)"}}"# } + "]}"
        ),
        (
            .updateTable,
            #"{\#(table),"GlobalSecondaryIndexUpdates":["#
                + many { #"{"Delete":{"IndexName":"ind\#($0)"}}"# }
                // How many may go at once is for the catalog to say.
                + #",{"Delete":{"IndexName":"ind0"}}]}"#
        ),
        (
            .transactGetItems,
            #"{"TransactItems":["#
                + many { #"{"Get":{"TableName":"tab","Key":{"k":{"N":"\#($0)"}}}}"# } + "]}"
        ),
    ]

    @Test(arguments: requests.indices) func requestsWithTooManyMembersAreRejected(index: Int) {
        let (operation, body) = Self.requests[index]
        #expect(fault(operation, body) != nil, "\(operation.name) takes \(Self.count) members")
    }
}

/// The figures of docs/reference/fidelity.md.
@Suite("How many members the older parameters may have") struct LegacyBoundsTests {
    /// Takes `count` members between the two texts, and not one more.
    private func expectBound(
        _ count: Int,
        _ operation: ServiceOperation,
        between start: String,
        and end: String,
        _ member: (Int) -> String
    ) {
        func rejection(_ count: Int) -> ServiceError? {
            let members = (0..<count).map(member).joined(separator: ",")
            return fault(operation, #"{"TableName":"tab",\#(start)\#(members)\#(end)}"#)
        }
        #expect(rejection(count) == nil)
        #expect(rejection(count + 1)?.message.contains("Too many") == true)
    }

    @Test func scanFilterIsLimitedTo1000Conditions() {
        self.expectBound(1_000, .scan, between: #""ScanFilter":{"#, and: "}") {
            #""a\#($0)":{"ComparisonOperator":"EQ","AttributeValueList":[{"N":"1"}]}"#
        }
    }

    @Test func attributeValueListIsLimitedTo10000Values() {
        let start = #""ScanFilter":{"a":{"ComparisonOperator":"IN","AttributeValueList":["#
        self.expectBound(10_000, .scan, between: start, and: "]}}") { #"{"N":"\#($0)"}"# }
    }

    @Test func attributeUpdatesIsLimitedTo10000Entries() {
        let start = #""Key":{"k":{"S":"a"}},"AttributeUpdates":{"#
        self.expectBound(10_000, .updateItem, between: start, and: "}") {
            #""a\#($0)":{"Action":"DELETE"}"#
        }
    }

    @Test func attributesToGetIsLimitedTo10000Names() {
        self.expectBound(10_000, .scan, between: #""AttributesToGet":["#, and: "]") {
            #""a\#($0)""#
        }
    }
}
