import Authorization
import JSON
import Testing

@Suite("Keys of conditions") struct ConditionKeyTests {
    /// The keys that have values, sorted; `|` stands between the needs of a request.
    static let rows = Row.all(
        """
        GetItem {$TABLE,$KEY} => LeadingKeys=a Attributes=pk,sk Select=ALL_ATTRIBUTES
        GetItem {$TABLE,$KEY,"ProjectionExpression":"#n.deep, l[0]",$NAMES:{"#n":"secret"}}
          => LeadingKeys=a Attributes=l,pk,secret,sk Select=SPECIFIC_ATTRIBUTES
        GetItem {$TABLE,$KEY,"AttributesToGet":["x"]}
          => LeadingKeys=a Attributes=pk,sk,x Select=SPECIFIC_ATTRIBUTES
        PutItem {$TABLE,"Item":{"pk":{"S":"b"},"x":{"M":{"y":{"N":"1"}}}},
          "ConditionExpression":"attribute_exists(c)"}
          => LeadingKeys=b Attributes=c,pk,x ReturnValues=NONE
        UpdateItem {$TABLE,$KEY,"UpdateExpression":"SET a = secret","ReturnValues":"UPDATED_NEW"}
          => LeadingKeys=a Attributes=a,pk,secret,sk ReturnValues=UPDATED_NEW
        UpdateItem {$TABLE,$KEY,"ReturnValues":"ALL_NEW",$NAMES:{"#c":"c"},
          "UpdateExpression":"SET a = list_append(if_not_exists(b, #c), d.z), e = f + g REMOVE h"}
          => LeadingKeys=a Attributes=a,b,c,d,e,f,g,h,pk,sk ReturnValues=ALL_NEW
        UpdateItem {$TABLE,$KEY,"AttributeUpdates":{"u":{"Action":"DELETE"}},
          "Expected":{"e":{"Exists":false}},"ReturnValues":"UPDATED_OLD"}
          => LeadingKeys=a Attributes=e,pk,sk,u ReturnValues=UPDATED_OLD
        DeleteItem {$TABLE,$KEY,"ConditionExpression":"size(a) > b",
          "ReturnValuesOnConditionCheckFailure":"ALL_OLD"}
          => LeadingKeys=a Attributes=a,b,pk,sk ReturnValues=ALL_OLD
        BatchGetItem {"RequestItems":{"Things":{"Keys":[$ITEM,{"pk":{"S":"b"},"sk":{"N":"1"}}],
          "ProjectionExpression":"x"}}}
          => LeadingKeys=a,b Attributes=pk,sk,x Select=SPECIFIC_ATTRIBUTES
        BatchWriteItem {"RequestItems":{"Things":[{"DeleteRequest":{$KEY}},
          {"PutRequest":{"Item":{"pk":{"S":"b"},"x":{"N":"1"}}}}]}}
          => LeadingKeys=a,b Attributes=pk,sk,x
        Query {$TABLE,"KeyConditionExpression":"sk > :n AND #p = :a","FilterExpression":"f = :n",
          $NAMES:{"#p":"pk"},$VALUES:{":a":{"S":"a"},":n":{"N":"1"}},"Select":"COUNT"}
          => LeadingKeys=a Attributes=f,pk,sk Select=COUNT
        Query {$TABLE,"IndexName":"ByOwner","KeyConditions":{"owner":{"ComparisonOperator":"EQ",
          "AttributeValueList":[{"S":"ann"}]}},"QueryFilter":{"f":{"ComparisonOperator":"NULL"}}}
          => LeadingKeys=ann Attributes=f,owner Select=ALL_PROJECTED_ATTRIBUTES
        Query {$TABLE,"IndexName":"ByBoth","KeyConditionExpression":"b = :b AND n = :n",
          $VALUES:{":b":{"B":"AQI="},":n":{"N":"01.50"}}}
          => LeadingKeys=1.5 Attributes=b,n Select=ALL_PROJECTED_ATTRIBUTES
        Scan {$TABLE} => Select=ALL_ATTRIBUTES
        Scan {$TABLE,"FilterExpression":"pk = :a","ProjectionExpression":"x",
          $VALUES:{":a":{"S":"a"}}} => Attributes=pk,x Select=SPECIFIC_ATTRIBUTES
        TransactGetItems {"TransactItems":[{"Get":{$TABLE,$KEY}}]} => LeadingKeys=a
          Attributes=pk,sk Select=ALL_ATTRIBUTES EnclosingOperation=TransactGetItems
        TransactWriteItems {"TransactItems":[{"Put":{$TABLE,"Item":{"pk":{"S":"b"}}}},
          {"ConditionCheck":{$TABLE,$KEY,"ConditionExpression":"a = b",
          "ReturnValuesOnConditionCheckFailure":"ALL_OLD"}}]}
          => LeadingKeys=b Attributes=pk ReturnValues=NONE EnclosingOperation=TransactWriteItems |
          LeadingKeys=a Attributes=a,b,pk,sk ReturnValues=ALL_OLD
          EnclosingOperation=TransactWriteItems
        ExecuteStatement {"Statement":"SELECT * FROM Things"}
          => Select=ALL_ATTRIBUTES FullTableScan=true
        ExecuteStatement {"Statement":"SELECT * FROM Things WHERE pk = ? AND sk = ?",
          "Parameters":[{"S":"a"},{"N":"1"}]}
          => LeadingKeys=a Attributes=pk,sk Select=ALL_ATTRIBUTES FullTableScan=false
        ExecuteStatement {"Statement":"SELECT x.y FROM Things WHERE pk IN ['a', 'b'] AND f = 1"}
          => LeadingKeys=a,b Attributes=f,pk,x Select=SPECIFIC_ATTRIBUTES FullTableScan=false
        ExecuteStatement {"Statement":"SELECT * FROM Things WHERE pk = 'a' OR f = 1"}
          => Attributes=f,pk Select=ALL_ATTRIBUTES FullTableScan=true
        ExecuteStatement {"Statement":"SELECT * FROM Things.ByOwner WHERE owner = 'ann'"}
          => LeadingKeys=ann Attributes=owner Select=ALL_PROJECTED_ATTRIBUTES FullTableScan=false
        ExecuteStatement {"Statement":"INSERT INTO Things VALUE {'pk': 'a', 'sk': 1, 'x': 2}"}
          => LeadingKeys=a Attributes=pk,sk,x ReturnValues=NONE
        ExecuteStatement {"Statement":
          "UPDATE Things SET a = secret WHERE pk = 'a' AND sk = 1 RETURNING MODIFIED NEW *"}
          => LeadingKeys=a Attributes=a,pk,secret,sk ReturnValues=UPDATED_NEW
        BatchExecuteStatement {"Statements":[{"Statement":
          "DELETE FROM Things WHERE pk = 'a' AND sk = 1 AND c = 2 RETURNING ALL OLD *"}]}
          => LeadingKeys=a Attributes=c,pk,sk ReturnValues=ALL_OLD
        ExecuteTransaction {"TransactStatements":[{"Statement":
          "DELETE FROM Things WHERE pk = 'a' AND sk = 1"}]}
          => LeadingKeys=a Attributes=pk,sk ReturnValues=NONE EnclosingOperation=ExecuteTransaction
        """
    )

    @Test("a request gives its keys their values", arguments: Self.rows)
    func keys(_ row: Row) throws {
        let told = try Scene.hearing(row.testDescription)
            .explainDecision(for: try Scene.user(Scene.allowAll))
        var needs: [String] = []
        for need in told["needs"]?.array ?? [] {
            let keys = (need["keys"]?.members ?? []).map { key -> String in
                let values = (key.value.array ?? []).compactMap(\.string).sorted()
                return "\(key.name.dropFirst("dynamodb:".count))=\(values.joined(separator: ","))"
            }
            needs.append(keys.joined(separator: " "))
        }
        #expect(needs.joined(separator: " | ") == row.expected)
    }

    /// Keys that an explanation does not show.
    static let others = Row.all(
        """
        Scan {$TABLE} => dynamodb:ReturnConsumedCapacity NONE
        GetItem {$TABLE,$KEY,"ReturnConsumedCapacity":"INDEXES"}
          => dynamodb:ReturnConsumedCapacity INDEXES
        GetItem {$TABLE,$KEY} => dynamodb:FirstPartitionKeyValues a
        Query {$TABLE,"IndexName":"ByBoth","KeyConditionExpression":"b = :b AND n = :n",
          $VALUES:{":b":{"B":"AQI="},":n":{"N":"1"}}} => dynamodb:SecondPartitionKeyValues AQI=
        Scan {$TABLE,"IndexName":"ByOwner"} => aws:ResourceTag/team red
        TagResource {"ResourceArn":"$ARN","Tags":[{"Key":"k","Value":"v"}]} => aws:RequestTag/k v
        UntagResource {"ResourceArn":"$ARN","TagKeys":["k"]} => aws:TagKeys k
        ListTables {} => aws:RequestedRegion us-east-1
        ListTables {} => aws:CurrentTime 2015-08-30T12:36:00Z
        ListTables {} => aws:SourceIp 127.0.0.1
        """
    )

    @Test("a condition holds for the value of its key, and no other", arguments: Self.others)
    func conditions(_ row: Row) throws {
        let parts = row.expected.split(separator: " ")
        for value in [parts[1], "other"] {
            let user = try Scene.user(
                """
                {"Effect":"Allow","Action":"*","Resource":"*",
                 "Condition":{"ForAnyValue:StringEquals":{"\(parts[0])":"\(value)"}}}
                """
            )
            let isAllowed = try Scene.hearing(row.testDescription).denialError(for: user) == nil
            #expect(isAllowed == (value != "other"))
        }
    }
}
