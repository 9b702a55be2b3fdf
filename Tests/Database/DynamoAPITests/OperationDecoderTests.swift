import DataModel
import DynamoAPI
import JSON
import NodeCore
import Testing

@Suite("Operations: what is decoded") struct OperationDecoderTests {
    @Test("targets name operations; others are unknown, and the message names them")
    func targets() throws {
        for operation in OperationRegistry.all {
            let target = bytes(operation.target)
            #expect(OperationRegistry.findOperation(target: target[...]) == operation)
        }
        for (target, expected) in [
            ("", "names no operation"), ("DynamoDB_20120810.", "no operation DynamoDB_20120810."),
            ("DynamoDB_20120810.GetItemX", "no operation DynamoDB_20120810.GetItemX"),
            ("DynamoDB_20120810.CreateBackup", "not at a node's own port"),
            ("DynamoDB_20111205.GetItem", "no operation DynamoDB_20111205.GetItem"),
            ("DynamoDB_20120810.NoteAutoScaling", "no operation DynamoDB_20120810.NoteAutoScaling"),
            ("DynamoDB_20120810.UpdateTableReplicaAutoScaling", "not at a node's own port"),
            ("GetItem", "no operation GetItem"),
            ("DynamoDBStreams_20120810.GetItem", "no operation DynamoDBStreams_20120810.GetItem"),
            ("DynamoDB_20120810.GetRecords", "no operation DynamoDB_20120810.GetRecords"),
        ] {
            let input = bytes(target + "{}")
            let error = #expect(throws: ServiceError.self) {
                try OperationDecoder.decode(
                    target: 0..<target.utf8.count,
                    body: target.utf8.count..<input.count,
                    in: input
                )
            }
            #expect(error?.kind == .unknownOperation)
            #expect(error?.message.contains(expected) == true, "\(error?.message ?? "")")
            #expect(error?.message.contains("\"atoll operations\" lists the supported") == true)
        }
    }

    @Test("PutItem is decoded with all its optional members") func putItem() throws {
        let operation = try decode(
            .putItem,
            ##"{"TableName":"tab","Item":{"k":{"S":"v"}},"ConditionExpression":"#a = :b","##
                + ##""ExpressionAttributeNames":{"#a":"na\u00efve"},"##
                + #""ExpressionAttributeValues":{":b":{"L":[{"N":"1"}]}},"ReturnValues":"ALL_OLD","#
                + #""ReturnValuesOnConditionCheckFailure":"ALL_OLD","#
                + #""ReturnConsumedCapacity":"INDEXES","#
                + #""ReturnItemCollectionMetrics":"SIZE","Unknown":[{}],"IndexName":7}"#
        )
        var expected = ItemWrite(table: "tab", action: .put(Item(["k": "v"])))
        expected.options.returnsCollectionSize = true
        expected.options.condition = bytes("#a = :b")
        expected.options.bindings = ExpressionBindings(
            names: [NameBinding(placeholder: bytes("#a"), name: bytes("na\u{EF}ve"))],
            values: [ValueBinding(placeholder: bytes(":b"), value: [1])]
        )
        expected.options.returnValues = .allOld
        expected.options.returnsItemOnConditionFailure = true
        expected.options.returnConsumedCapacity = .indexes
        #expect(operation == .write(expected))
    }

    @Test("nulls stand for absent members") func nulls() throws {
        let operation = try decode(
            .getItem,
            #"{"TableName":"tab","Key":{"k":{"S":"v"}},"ConsistentRead":null,"#
                + #""ProjectionExpression":null,"ExpressionAttributeNames":null,"#
                + #""AttributesToGet":null}"#
        )
        #expect(operation == .getItem(GetItemRequest(table: "tab", key: Item(["k": "v"]))))
    }

    @Test("a table may be named by its ARN") func arns() throws {
        let arn = "arn:aws:dynamodb:us-east-1:000000000000:table/tab.le_1"
        let get = try decode(.getItem, #"{"TableName":"\#(arn)","Key":{}}"#)
        #expect(get == .getItem(GetItemRequest(table: "tab.le_1", key: Item())))
        #expect(
            try decode(.describeTable, #"{"TableName":"\#(arn)"}"#)
                == .table(.describe("tab.le_1"))
        )
    }

    @Test("UpdateItem, DeleteItem and GetItem requests are decoded") func singleItems() throws {
        let key = Item(["k": 1])
        let action = ItemWrite.Action.update(key: key, bytes("SET a = :v"))
        var update = ItemWrite(table: "tab", action: action)
        update.options.bindings.values = [ValueBinding(placeholder: bytes(":v"), value: "x")]
        update.options.returnValues = .updatedNew
        #expect(
            try decode(
                .updateItem,
                #"{"Key":{"k":{"N":"1"}},"TableName":"tab","UpdateExpression":"SET a = :v","#
                    + #""ExpressionAttributeValues":{":v":{"S":"x"}},"#
                    + #""ReturnValues":"UPDATED_NEW"}"#
            )
                == .write(update)
        )
        let delete = ItemWrite(table: "tab", action: .delete(key: key))
        #expect(
            try decode(.deleteItem, #"{"Key":{"k":{"N":"1"}},"TableName":"tab"}"#)
                == .write(delete)
        )
        var get = GetItemRequest(table: "tab", key: key)
        get.consistentRead = true
        get.projection = bytes("a, #b")
        get.bindings.names = [NameBinding(placeholder: bytes("#b"), name: bytes("b"))]
        get.returnConsumedCapacity = .total
        #expect(
            try decode(
                .getItem,
                #"{"Key":{"k":{"N":"1"}},"TableName":"tab","ConsistentRead":true,"#
                    + ##""ProjectionExpression":"a, #b","ExpressionAttributeNames":{"#b":"b"},"##
                    + #""ReturnConsumedCapacity":"TOTAL"}"#
            ) == .getItem(get)
        )
    }

    @Test("Query and Scan requests are decoded") func pages() throws {
        var query = QueryRequest(table: "tab", keyCondition: bytes("k = :k"))
        query.bindings.values = [ValueBinding(placeholder: bytes(":k"), value: 1)]
        query.filter = bytes("a > :k")
        query.limit = 5
        query.scansForward = false
        query.select = .count
        query.exclusiveStartKey = Item(["k": 1])
        query.consistentRead = true
        #expect(
            try decode(
                .query,
                #"{"TableName":"tab","KeyConditionExpression":"k = :k","#
                    + #""FilterExpression":"a > :k","#
                    + #""ExpressionAttributeValues":{":k":{"N":"1"}},"Limit":5,"Select":"COUNT","#
                    + #""ScanIndexForward":false,"ConsistentRead":true,"#
                    + #""ExclusiveStartKey":{"k":{"N":"1"}}}"#
            ) == .query(query)
        )
        var scan = ScanRequest(table: "tab")
        scan.segment = ScanSegment(index: 0, total: 4)
        scan.select = .specificAttributes
        scan.projection = bytes("a")
        #expect(
            try decode(
                .scan,
                #"{"TableName":"tab","Segment":0,"TotalSegments":4,"Select":"SPECIFIC_ATTRIBUTES","#
                    + #""ProjectionExpression":"a","KeyConditionExpression":5}"#
            ) == .scan(scan)
        )
        #expect(try decode(.scan, #"{"TableName":"tab"}"#) == .scan(ScanRequest(table: "tab")))
    }

    @Test("batches keep the order of their tables") func batches() throws {
        var first = BatchGetTableKeys(table: "zzz", keys: [Item(["k": 1]), Item(["k": 2])])
        first.consistentRead = true
        first.projection = bytes("#a")
        first.bindings.names = [NameBinding(placeholder: bytes("#a"), name: bytes("a"))]
        let second = BatchGetTableKeys(table: "aaa", keys: [Item(["k": 1])])
        #expect(
            try decode(
                .batchGetItem,
                #"{"RequestItems":{"zzz":{"Keys":[{"k":{"N":"1"}},{"k":{"N":"2"}}],"#
                    + ##""ConsistentRead":true,"ProjectionExpression":"#a","##
                    + ##""ExpressionAttributeNames":{"#a":"a"}},"##
                    + ##""aaa":{"Keys":[{"k":{"N":"1"}}]}}}"##
            )
                == .batchGetItem(BatchGetItemRequest(tables: [first, second]))
        )
        var write = BatchWriteItemRequest(tables: [
            BatchWriteTableWrites(
                table: "tab",
                writes: [
                    .put(Item(["k": 1])), .delete(key: Item(["k": 2])),
                ]
            )
        ])
        write.returnConsumedCapacity = .total
        write.returnsCollectionSizes = true
        #expect(
            try decode(
                .batchWriteItem,
                #"{"ReturnConsumedCapacity":"TOTAL","ReturnItemCollectionMetrics":"SIZE","#
                    + #""RequestItems":{"tab":[{"PutRequest":{"Item":{"k":{"N":"1"}}}},"#
                    + #"{"DeleteRequest":{"Key":{"k":{"N":"2"}}},"PutRequest":null}]}}"#
            )
                == .batchWriteItem(write)
        )
    }

    @Test("CreateTable is decoded with all its optional members") func createTable() throws {
        var expected = CreateTableRequest(
            table: "tab",
            schema: KeySchema(
                partitionKey: KeyAttribute(name: bytes("p"), type: .string),
                sortKey: KeyAttribute(name: bytes("s"), type: .binary)
            )
        )
        expected.billingMode = .provisioned
        expected.throughput = ProvisionedThroughput(readUnits: 5, writeUnits: 6)
        expected.stream = .newAndOldImages
        expected.tableClass = .standardInfrequentAccess
        expected.isDeletionProtected = true
        expected.tags = [Tag(key: "a", value: "b")]
        expected.encryption = Encryption(isEnabled: true)
        let json =
            #"{"TableName":"tab","KeySchema":[{"AttributeName":"p","KeyType":"HASH"},"#
            + #"{"AttributeName":"s","KeyType":"RANGE"}],"AttributeDefinitions":["#
            + #"{"AttributeName":"s","AttributeType":"B"},{"AttributeName":"p","#
            + #""AttributeType":"S"}],"#
            + #""ProvisionedThroughput":{"ReadCapacityUnits":5,"WriteCapacityUnits":6.7},"#
            + #""StreamSpecification":{"StreamEnabled":true,"#
            + #""StreamViewType":"NEW_AND_OLD_IMAGES"},"#
            + #""TableClass":"STANDARD_INFREQUENT_ACCESS","DeletionProtectionEnabled":true,"#
            + #""Tags":[{"Key":"a","Value":"b"}],"SSESpecification":{"Enabled":true}}"#
        #expect(try decode(.createTable, json) == .table(.create(expected)))
    }

    @Test("UpdateTable is decoded with replica updates") func updateTable() throws {
        var expected = UpdateTableRequest(table: "tab")
        expected.replicas = [.create(region: "eu-west-1")]
        expected.replicaSettings = [ReplicaSettings(region: "eu-west-1", key: "k")]
        expected.consistency = .eventual
        let json =
            #"{"TableName":"tab","MultiRegionConsistency":"EVENTUAL","#
            + #""ReplicaUpdates":[{"Create":{"RegionName":"eu-west-1","KMSMasterKeyId":"k"}}]}"#
        #expect(try decode(.updateTable, json) == .table(.update(expected)))
    }

    @Test("UpdateTable accepts a stream change together with a billing mode")
    func updateTableTogether() throws {
        var expected = UpdateTableRequest(table: "tab")
        expected.stream = .disable
        expected.billingMode = .payPerRequest
        let json =
            #"{"TableName":"tab","BillingMode":"PAY_PER_REQUEST","#
            + #""StreamSpecification":{"StreamEnabled":false}}"#
        #expect(try decode(.updateTable, json) == .table(.update(expected)))
    }

    @Test("ListTables and DeleteTable requests are decoded") func small() throws {
        #expect(try decode(.listTables, "{}") == .table(.list(ListTablesRequest())))
        #expect(
            try decode(.listTables, #"{"ExclusiveStartTableName":"abc","Limit":7}"#)
                == .table(.list(ListTablesRequest(exclusiveStart: "abc", limit: 7)))
        )
        #expect(try decode(.deleteTable, #"{"TableName":"tab"}"#) == .table(.delete("tab")))
    }

    @Test("stateless operations decode to a precomputed response") func constants() throws {
        for (operation, response) in [
            (
                ServiceOperation.describeLimits,
                #"{"AccountMaxReadCapacityUnits":80000,"AccountMaxWriteCapacityUnits":80000,"#
                    + #""TableMaxReadCapacityUnits":40000,"TableMaxWriteCapacityUnits":40000}"#
            ),
            (
                .describeEndpoints,
                #"{"Endpoints":[{"Address":"127.0.0.1:8001","CachePeriodInMinutes":1440}]}"#
            ),
            (.listGlobalTables, #"{"GlobalTables":[]}"#),
        ] {
            let found = try OperationDecoder.decode(
                operation,
                body: 0..<2,
                in: bytes("{}"),
                at: ServiceEndpoint(region: "us-east-1", address: "127.0.0.1:8001")
            )
            #expect(found == .immediate(.preencoded(bytes(response))))
        }
    }

    @Test("integer members accept exponents and truncate fractions")
    func numbers() throws {
        for (number, limit) in [("1", 1), ("1.9", 1), ("1e2", 100), ("25e-1", 2), ("1.5E1", 15)] {
            var scan = ScanRequest(table: "tab")
            scan.limit = limit
            #expect(
                try decode(.scan, #"{"TableName":"tab","Limit":\#(number)}"#) == .scan(scan)
            )
        }
        let huge = fault(.scan, #"{"TableName":"tab","Limit":-1e999999999}"#)
        #expect(huge?.kind == .validation)
    }
}
