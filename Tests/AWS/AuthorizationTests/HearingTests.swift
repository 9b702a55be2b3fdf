import Authorization
import DynamoAPI
import Testing

@Suite("Hearings") struct HearingTests {
    static let forged = Row.all(
        """
        GetItem {"TableName":"$FORGED",$KEY}
        GetItem {"TableName":"arn:aws-cn:dynamodb:us-east-1:000000000000:table/Things",$KEY}
        Scan {"TableName":"$ARN/index/Other"}
        BatchGetItem {"RequestItems":{"$FORGED":{"Keys":[$ITEM]}}}
        BatchWriteItem {"RequestItems":{"$FORGED":[{"DeleteRequest":{$KEY}}]}}
        TransactGetItems {"TransactItems":[{"Get":{"TableName":"$FORGED",$KEY}}]}
        TransactWriteItems {"TransactItems":[{"Delete":{"TableName":"$FORGED",$KEY}}]}
        ExecuteStatement {"Statement":"SELECT * FROM \\"$FORGED\\""}
        DeleteTable {"TableName":"$FORGED"}
        DeleteTable {"TableName":"arn:aws:dynamodb:eu-west-1:000000000000:table/Things"}
        DeleteTable {"TableName":"Others","TableName":"Things"}
        UntagResource {"ResourceArn":"$FORGED","TagKeys":["k"]}
        DescribeStream {"StreamArn":"$FORGED/stream/2015-05-11T21:21:33.291"}
        DeleteBackup {"BackupArn":"$FORGED/backup/$ID"}
        """
    )

    @Test("a Deny applies however the request names the table", arguments: Self.forged)
    func forgery(_ row: Row) throws {
        let deny = #"{"Effect":"Deny","Action":"*","Resource":["$ARN","$ARN/*"]}"#
        let user = try Scene.user(Scene.allowAll + "," + deny)
        let hearing: RequestAuthorizer
        do {
            hearing = try Scene.hearing(row.testDescription)
        } catch is ServiceError {
            // A node would refuse it too.
            return
        }
        #expect(hearing.denialError(for: user)?.message.hasSuffix("identity-based policy") == true)
    }

    @Test("one unauthorized key denies the whole transaction") func leadingKeys() throws {
        let user = try Scene.user(
            """
            {"Effect":"Allow","Action":"dynamodb:PutItem","Resource":"$ARN","Condition":
             {"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":"${aws:username}"}}}
            """
        )
        func rejection(_ keys: [String]) throws -> String? {
            let puts = keys.map { #"{"Put":{$TABLE,"Item":{"pk":{"S":"\#($0)"}}}}"# }
            let body = #"{"TransactItems":[\#(puts.joined(separator: ","))]}"#
            return try Scene.hearing("TransactWriteItems " + body).denialError(for: user)?.message
        }
        #expect(try rejection(["ann"]) == nil)
        let expected = """
            User: arn:aws:iam::000000000000:user/ann is not authorized to perform: \
            dynamodb:PutItem on resource: $ARN because no identity-based policy allows the \
            dynamodb:PutItem action
            """
        #expect(try rejection(["ann", "bob"]) == Scene.expanded(expected))
    }

    @Test("a table's policy that cannot be read denies all, and the root can delete it")
    func unreadablePolicy() throws {
        let root = try #require(Keyring().identity(named: "root"))
        let scan = try Scene.hearing(#"Scan {$TABLE,"IndexName":"ByOwner"}"#, policy: "{}")
        #expect(scan.denialError(for: root)?.message.hasSuffix("resource-based policy") == true)
        let delete = try Scene.hearing(#"DeleteResourcePolicy {"ResourceArn":"$ARN"}"#, policy: "")
        #expect(delete.denialError(for: root) == nil)
        #expect(delete.denialError(for: try Scene.user(Scene.allowAll)) != nil)
    }

    @Test("a policy that locks out its author requires ConfirmRemoveSelfResourceAccess")
    func lockingOut() throws {
        let user = try Scene.user(Scene.allowAll)
        let start = #"PutResourcePolicy {"ResourceArn":"$ARN","Policy":"# + NeedTests.policy
        let rejection = try Scene.hearing(start + "}").denialError(for: user)
        #expect(rejection?.message.hasPrefix("The new resource policy will not allow you") == true)
        let confirmed = try Scene.hearing(start + #","ConfirmRemoveSelfResourceAccess":true}"#)
        #expect(confirmed.denialError(for: user) == nil)
    }
}
