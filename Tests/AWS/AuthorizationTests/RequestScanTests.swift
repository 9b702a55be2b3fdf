import Authorization
import DynamoAPI
import JSON
import Primitives
import Testing

@Suite("What is allowed without being decoded") struct RequestScanTests {
    /// The fast and the full authorization path, which share one cache.
    private struct Door {
        let table: TableAccessMetadata
        var shortlists = PolicyMatchCache()

        init() throws {
            let json = try Scene.json(
                """
                {"name":"Things","keys":{"partition":[["pk",0]]},
                 "indexes":{"K12":{"partition":[["owner",0]]}}}
                """
            )
            self.table = try #require(TableAccessMetadata(json, region: "us-east-1"))
        }

        /// The body lies between other bytes, as in a connection's buffer.
        private func parts(_ request: String) throws -> (ServiceOperation, Range<Int>, [UInt8]) {
            let name = String(request.prefix { $0 != " " })
            let operation = try #require(OperationRegistry.all.first { $0.name == name })
            let bytes = Array((Scene.expanded(request) + "POST").utf8)
            return (operation, name.utf8.count..<bytes.count - 4, bytes)
        }

        func glances(_ request: String, of user: SigningIdentity) throws -> Bool {
            let (operation, body, bytes) = try self.parts(request)
            guard
                let glance = FastPathAuthorizer(
                    operation,
                    body: body,
                    in: bytes,
                    region: "us-east-1"
                ),
                glance.locator.identifier == .name("Things")
            else { return false }
            return glance.allows(user, on: self.table, cache: self.shortlists)
        }

        mutating func hears(_ request: String, of user: SigningIdentity) throws -> Bool {
            let (operation, body, bytes) = try self.parts(request)
            let call = try AuthorizationRequest(
                operation,
                body: body,
                in: bytes,
                region: "us-east-1"
            )
            let hearing = RequestAuthorizer(
                call,
                tables: call.tableLocators.map {
                    $0?.identifier == .name("Things") ? self.table : nil
                },
                RequestOrigin(now: WallTime(seconds: 1), address: "10.0.0.1", userAgent: nil)
            )
            return hearing.denialError(for: user, cache: &self.shortlists) == nil
        }
    }

    private static func statement(_ effect: String, _ test: String, _ pair: String) -> String {
        #"{"Effect":"\#(effect)","Action":"*","Resource":"*","Condition":{"\#(test)":{\#(pair)}}}"#
    }

    private static let leading = #""dynamodb:LeadingKeys":"#
    private static let ownKeys =
        statement("Allow", "ForAllValues:StringEquals", leading + #""${aws:username}""#)
    private static let (own, other) = (#"{"pk":{"S":"ann"}}"#, #"{"pk":{"S":"bob"}}"#)
    private static let get = #"GetItem {$TABLE,"Key":\#(own)}"#

    private static let requests = [
        get, #"GetItem {"Key":\#(other),$TABLE}"#, #"DeleteItem {$TABLE,"Key":\#(other)}"#,
        #"GetItem {$TABLE,"Item":\#(own),"Key":\#(other),"IndexName":"K12"}"#,
        #"PutItem {$TABLE,"Key":\#(own),"Item":\#(other)}"#,
        #"PutItem {$TABLE,"Item":{"a":{"M":\#(own)},"pk":{"S":"bob"},"secret":{"N":"1"}}}"#,
        #"UpdateItem {$TABLE,"Key":\#(own),"UpdateExpression":"REMOVE secret"}"#,
        #"GetItem {$TABLE,"key":\#(own),"K\u0065y":{"p\u006b":{"\u0053":"b\u006fb"}}}"#,
        #"GetItem {$TABLE,"Key":null,"Key":\#(other)}"#,
        #"GetItem {$TABLE,"Key":{"pk":{"S":null,"N":"07"}}}"#,
        #"GetItem {$TABLE,"Key":{"pk":{"N":"07"}}}"#, #"GetItem {$TABLE,"Key":{"pk":{"S":""}}}"#,
        #"GetItem {$TABLE,"Key":{"pk":{"X":"ann","S":"bob"}}}"#,
        #"GetItem {$TABLE,"Key":{"sk":{"S":"ann"}}}"#,
        #"GetItem {"TableName":"$ARN","Key":\#(other)}"#,
        #"GetItem {"x":{$TABLE},"TableName":"Others","Key":\#(own)}"#,
        "Scan {$TABLE}", #"Scan {$TABLE,"IndexName":"K12"}"#, #"Scan {$TABLE,"IndexName":null}"#,
        #"Scan {"IndexName":null,$TABLE,"IndexName":"K12"}"#, #"Scan {$TABLE,"IndexName":"None"}"#,
        #"Query {$TABLE,"Key":\#(own),"KeyConditionExpression":"pk=:p","#
            + #"$VALUES:{":p":{"S":"bob"}}}"#,
        "DeleteTable {$TABLE}",
    ]

    private static let policies =
        [Scene.allowAll, ownKeys, #"{"Effect":"Allow","Action":"*","Resource":"$ARN/index/*"}"#]
        + [
            #"{"Effect":"Deny","Action":"*","Resource":"$ARN/index/K12"}"#,
            statement("Deny", "ForAnyValue:StringEquals", leading + #"["bob","7"]"#),
            statement("Deny", "Null", leading + "true"),
            statement("Deny", "StringEquals", #""dynamodb:FirstPartitionKeyValues":"bob""#),
            statement("Deny", "ForAnyValue:StringEquals", #""dynamodb:Attributes":"secret""#),
            statement("Deny", "IpAddress", #""aws:SourceIp":"10.0.0.0/8""#),
        ].map { Scene.allowAll + "," + $0 }

    @Test("the fast path allows nothing that full authorization denies", arguments: policies)
    func agrees(statements: String) throws {
        let user = try Scene.user(statements)
        for request in Self.requests {
            var door = try Door()
            for earlier in Self.requests { _ = try door.hears(earlier, of: user) }
            let isAllowed = try door.hears(request, of: user)
            #expect(try !door.glances(request, of: user) || isAllowed, "\(request)")
        }
    }

    @Test("the fast path allows a simple request after one full authorization") func allows() throws
    {
        let user = try Scene.user(Self.ownKeys)
        var door = try Door()
        for request in [
            Self.get, #"PutItem {"Item":{"a":{"L":[]},"pk": { "S": "ann" }},$TABLE}"#,
            #"UpdateItem {$TABLE,"Key":\#(Self.own)}"#, #"DeleteItem {$TABLE,"Key":\#(Self.own)}"#,
        ] {
            #expect(try !door.glances(request, of: user))
            #expect(try door.hears(request, of: user))
            #expect(try door.glances(request, of: user))
        }
    }

    @Test("new policies or context invalidate the fast path") func isNeverStale() throws {
        let user = try Scene.user(Self.ownKeys)
        var (door, renewed) = (try Door(), try Door())
        #expect(try door.hears(Self.get, of: user))
        renewed.shortlists = door.shortlists
        #expect(try !renewed.glances(Self.get, of: user))
        #expect(try !door.glances(Self.get, of: try Scene.user(Self.ownKeys)))
    }

    @Test(
        "requests that the fast path could misread are rejected as invalid",
        arguments: [
            #"GetItem {$TABLE,"Key":{"pk":{"S":"ann"},"pk":{"S":"bob"}}}"#,
            #"PutItem {$TABLE,"Item":{"pk":{"S":"ann"},"p\u006b":{"S":"bob"}}}"#,
            #"Scan {$TABLE,"IndexName":"\u212a12"}"#, #"Scan {"TableName":"\u212aeys"}"#,
            #"Query {$TABLE,"IndexName":"\u212a12","KeyConditionExpression":"a=b"}"#,
            #"ExecuteStatement {"Statement":"SELECT * FROM Things.\"\u212a12\""}"#,
        ]
    )
    func isRefusedByNodes(request: String) throws {
        let user = try Scene.user(Scene.allowAll)
        var door = try Door()
        #expect(throws: ServiceError.self) { try door.hears(request, of: user) }
    }
}
