import HTTP
import NodeCore
import Service
import Testing

/// A node has one thread: what takes it seconds, or ends it, must not come with one request.
///
/// With a comparison of each member with each other one, these take minutes.
@Suite("Requests with 200,000 members of a kind") struct ManyMembersTests {
    private static let count = 200_000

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
                + many { #"{"Delete":{"IndexName":"ind\#($0)"}}"# } + "]}"
        ),
        (
            .transactGetItems,
            #"{"TransactItems":["#
                + many { #"{"Get":{"TableName":"tab","Key":{"k":{"N":"\#($0)"}}}}"# } + "]}"
        ),
    ]

    @Test(arguments: requests.indices) func areRefused(index: Int) {
        let (operation, body) = Self.requests[index]
        #expect(fault(operation, body) != nil, "\(operation.name) takes \(Self.count) members")
    }
}
