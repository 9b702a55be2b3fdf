import DynamoAPI
import JSON
import RequestFaults
import Testing

@Suite("Rewriting requests and responses") struct RewritingTests {
    @Test func theSecondHalfOrAllSelectedKeysAreLeftUnprocessed() throws {
        #expect(
            UnprocessedItemsSplit.chooseUnprocessed(among: [0, 1, 2, 3], filter: RequestFilter())
                == [2, 3]
        )
        #expect(UnprocessedItemsSplit.chooseUnprocessed(among: [4], filter: RequestFilter()) == [4])
        let keyed = RequestFilter(key: try KeyPattern("pk=*"))
        #expect(UnprocessedItemsSplit.chooseUnprocessed(among: [0, 3], filter: keyed) == [0, 3])
    }

    @Test("withheld writes join those that the node left unprocessed") func writes() throws {
        let body = try json("{'RequestItems': {'a': [0, 1, 2], 'b': [3]}, 'Other': true}")
        let split = UnprocessedItemsSplit(body, withholding: [1, 3])
        #expect(try split.request == json("{'RequestItems': {'a': [0, 2]}, 'Other': true}"))
        let response = split.addUnprocessedItems(to: try json("{'UnprocessedItems': {'a': [2]}}"))
        #expect(try response == json("{'UnprocessedItems': {'a': [2, 1], 'b': [3]}}"))
        #expect(UnprocessedItemsSplit(body, withholding: [0, 1, 2, 3]).request == nil)
    }

    @Test("unprocessed keys keep their options") func reads() throws {
        let other = "'b': {'Keys': [2], 'ProjectionExpression': 'x'}"
        let body = try json("{'RequestItems': {'a': {'Keys': [0, 1]}, \(other)}}")
        let split = UnprocessedItemsSplit(body, withholding: [2])
        let partial = try json("{'Responses': {'a': [0]}, 'UnprocessedKeys': {}}")
        let expected = "{'Responses': {'a': [0], 'b': []}, 'UnprocessedKeys': {\(other)}}"
        #expect(try split.addUnprocessedItems(to: partial) == json(expected))
        #expect(split.dropsProjection)
        #expect(!UnprocessedItemsSplit(body, withholding: [1]).dropsProjection)
    }

    @Test(arguments: [
        ("{'pk': {'S': 'b'}, 'day': {'N': '1'}}", true), ("{'pk': {'S': 'a'}}", false),
        ("{'pk': {'N': '1'}}", false), ("{'other': {'S': 'b'}}", false),
        ("{'pk': {'S': 'b'}, 'day': {'S': 'x'}}", false),
    ])
    func aBatchIsValidatedAgainstItsTableSchemas(item: String, fits: Bool) throws {
        let table = try json(
            """
            {'KeySchema': [{'AttributeName': 'pk', 'KeyType': 'HASH'}],
             'AttributeDefinitions': [{'AttributeName': 'pk', 'AttributeType': 'S'},
                {'AttributeName': 'day', 'AttributeType': 'N'}],
             'GlobalSecondaryIndexes': [{'IndexName': 'by-day',
                'KeySchema': [{'AttributeName': 'day', 'KeyType': 'HASH'}]}]}
            """
        )
        let bytes = try json(
            """
            {'RequestItems': {'shop': [{'DeleteRequest': {'Key': {'pk': {'S': 'a'}}}},
                {'PutRequest': {'Item': \(item)}}]}}
            """
        ).serialized()
        let batch = try OperationDecoder.decode(.batchWriteItem, body: bytes.indices, in: bytes)
        #expect(
            UnprocessedItemsSplit.isBatchValidForSchemas(batch, tables: ["shop": table]) == fits
        )
        #expect(!UnprocessedItemsSplit.isBatchValidForSchemas(batch, tables: [:]))
    }

    @Test func aShortPageFaultLimitsTheRequestAndKeepsPagination() {
        #expect(
            TruncatedPageFault.limitRequestToOneItem(["Limit": 9, "TableName": "t"]) == [
                "Limit": 1, "TableName": "t",
            ]
        )
        #expect(TruncatedPageFault.limitRequestToOneItem(["Limit": 1]) == nil)
        #expect(TruncatedPageFault.makeClientResponse(from: ["Items": []]) == nil)
        #expect(
            TruncatedPageFault.makeClientResponse(from: ["LastEvaluatedKey": 1]) == [
                "LastEvaluatedKey": 1
            ]
        )
        let select: JSONValue = ["NextToken": "n", "LastEvaluatedKey": 1]
        #expect(TruncatedPageFault.makeClientResponse(from: select) == ["NextToken": "n"])
    }

    @Test func conflictErrorsMatchTheOperationAndSelectedAction() throws {
        let error = try summary("TransactWriteItems", transaction).makeConflictError(at: [1, 2])
        #expect(error.reasons.map(\.code.rawValue) == ["None", "TransactionConflict", "None"])
        let put = try summary("PutItem", "{'TableName': 'shop'}")
        #expect(put.makeConflictError(at: [0]).kind == .transactionConflict)
    }

    @Test func throttlingErrorsMatchTheOperationAndTable() throws {
        let query = try summary("Query", "{'TableName': 'shop', 'IndexName': 'i'}")
        let onDemand = query.makeThrottlingError(at: [0], region: "r", table: nil)
        #expect(onDemand.kind == .throttling)
        #expect(onDemand.throttling?.reason == "IndexReadKeyRangeThroughputExceeded")
        #expect(onDemand.throttling?.resource.hasSuffix(":table/shop/index/i") == true)
        let table: JSONValue = [
            "ProvisionedThroughput": ["ReadCapacityUnits": 5],
            "LocalSecondaryIndexes": [["IndexName": "i"]],
        ]
        let provisioned = query.makeThrottlingError(at: [0], region: "r", table: table)
        #expect(provisioned.throttling?.reason == "TableReadProvisionedThroughputExceeded")
        let named = query.makeThrottlingError(
            at: [0],
            region: "r",
            table: table,
            name: "RequestLimitExceeded"
        )
        #expect(named.kind == .requestLimitExceeded)
        let actions = try summary("TransactWriteItems", transaction)
        let codes = actions.makeThrottlingError(at: [0], region: "r", table: nil).reasons.map(
            \.code.rawValue
        )
        #expect(codes == ["ThrottlingError", "None", "None"])
    }
}
