import Authorization
import DynamoAPI
import JSON
import Primitives
import Testing

@Suite("What is kept from request to request") struct ShortlistTests {
    private static func table(team: String, policy: String? = nil) throws -> TableAccessMetadata {
        var json = try Scene.json(
            """
            {"name":"Things","keys":{"partition":[["pk",0]]},"tags":{"team":"\(team)"},
             "indexes":{"K12":{"partition":[["owner",0]]}}}
            """
        )
        json["policy"] = policy.map { .string(Scene.expanded($0)) }
        return try #require(TableAccessMetadata(json, region: "us-east-1"))
    }

    private static func hearing(_ request: String, _ table: TableAccessMetadata) throws
        -> RequestAuthorizer
    {
        let name = String(request.prefix { $0 != " " })
        let operation = try #require(OperationRegistry.all.first { $0.name == name })
        let body = Array(Scene.expanded(String(request.dropFirst(name.count))).utf8)
        let call = try AuthorizationRequest(
            operation,
            body: body.indices,
            in: body,
            region: "us-east-1"
        )
        let circumstances = RequestOrigin(now: WallTime(seconds: 1), address: nil, userAgent: nil)
        return RequestAuthorizer(
            call,
            tables: try #require(call.resolveTableMetadata { _ in table }),
            circumstances
        )
    }

    @Test("no answer depends on what was asked before") func agreesWithFresh() throws {
        let users = try [
            Scene.allowAll, #"{"Effect":"Allow","Action":"dynamodb:Scan","Resource":"$ARN"}"#,
            #"{"Effect":"Allow","Action":"*","Resource":"$ARN/index/K12"}"#,
            #"{"Effect":"Allow","Action":"*","Resource":"$OWNtable/${aws:ResourceTag/team}"}"#,
            """
            {"Effect":"Allow","Action":"*","Resource":"*","Condition":
             {"StringEquals":{"dynamodb:LeadingKeys":"${aws:username}"}}}
            """,
        ].map(Scene.user)
        let deny = """
            {"Statement":{"Effect":"Deny","Principal":"*","Action":"dynamodb:Get*","Resource":"*"}}
            """
        let tables = try [
            Self.table(team: "red"), Self.table(team: "Things"),
            Self.table(team: "red", policy: deny),
        ]
        let requests = [
            #"GetItem {$TABLE,"Key":{"pk":{"S":"ann"}}}"#, "GetItem {$TABLE,$KEY}", "Scan {$TABLE}",
            #"Scan {$TABLE,"IndexName":"K12"}"#, #"Scan {$TABLE,"IndexName":"Other"}"#,
            #"ExecuteStatement {"Statement":"SELECT * FROM Things.K12"}"#, "DeleteTable {$TABLE}",
        ]
        let hearings = try requests.flatMap { request in
            try tables.map { try Self.hearing(request, $0) }
        }
        var shortlists = PolicyMatchCache()
        var allowed = 0
        for hearing in hearings + hearings.reversed() {
            for user in users {
                let rejection = hearing.denialError(for: user, cache: &shortlists)
                #expect(rejection == hearing.denialError(for: user))
                if rejection == nil { allowed += 1 }
            }
        }
        #expect(50..<150 ~= allowed)
    }

    private static func transaction(of count: Int, key: String = "") throws -> RequestAuthorizer {
        let puts = (0..<count).map { #"{"Put":{$TABLE,"Item":{"pk":{"S":"\#(key)\#($0)"}}}}"# }
        let body = #"{"TransactItems":[\#(puts.joined(separator: ","))]}"#
        return try self.hearing("TransactWriteItems " + body, try self.table(team: "red"))
    }

    @Test("the members of a transaction share one budget") func oneBudget() throws {
        let patterns = Array(repeating: #""*b""#, count: 100).joined(separator: ",")
        let user = try Scene.user(
            """
            {"Effect":"Allow","Action":"*","Resource":"*","Condition":
             {"StringNotLike":{"dynamodb:LeadingKeys":[\(patterns)]}}}
            """
        )
        let key = String(repeating: "a", count: 2_000)
        #expect(try Self.transaction(of: 2, key: key).denialError(for: user) == nil)
        let rejection = try Self.transaction(of: 100, key: key).denialError(for: user)
        #expect(rejection?.message.contains("steps to evaluate") == true)
    }

    @Test("a policy of a thousand tables allows a full transaction") func paysOnce() throws {
        let others = (0..<1_000).map { #""$OWNtable/Other\#($0)","# }.joined()
        let user = try Scene.user(
            #"{"Effect":"Allow","Action":"*","Resource":[\#(others)"$ARN"]}"#
        )
        #expect(try Self.transaction(of: 100).denialError(for: user) == nil)
    }
}
