import IAMPolicy
import JSON
import Testing

@Suite("What a decision tells and asks") struct WordingTests {
    static let ownKeys: JSONValue = [
        "Condition": ["ForAllValues:StringEquals": ["dynamodb:LeadingKeys": "${aws:username}"]]
    ]

    struct Unasked: RequestContext {
        func contextValues(of key: ContextKey) -> [String]? {
            Issue.record("asked for \(key.name)")
            return nil
        }
    }

    @Test("denial messages match AWS's wording") func rejections() throws {
        func rejection(_ statement: JSONValue) throws -> String? {
            try Trial(statement).decide(Unasked()).rejectionMessage(of: Trial.alice, Trial.query)
        }
        let head =
            "User: arn:aws:iam::111122223333:user/alice is not authorized to perform: "
            + "dynamodb:GetItem on resource: \(Trial.query.resource) "
        let denied = head + "with an explicit deny in an identity-based policy"
        let lacking = head + "because no identity-based policy allows the dynamodb:GetItem action"
        #expect(try rejection([:]) == nil)
        #expect(try rejection(["Effect": "Deny"]) == denied)
        #expect(try rejection(["Action": "s3:*"]) == lacking)
    }

    @Test("each statement says why it does not apply") func reasons() throws {
        let elsewhere: JSONValue = ["Resource": "arn:aws:s3:::${aws:username}"]
        let trial = try Trial(["Action": "dynamodb:Scan"], elsewhere, Self.ownKeys)
        let expected = [
            "its actions do not include dynamodb:GetItem",
            "its resources [arn:aws:s3:::alice] do not include \(Trial.query.resource)",
            "ForAllValues:StringEquals dynamodb:LeadingKeys fails: "
                + "the request has [bob], the policy [alice]",
        ]
        #expect(
            trial.reasons(StaticRequestContext([("dynamodb:LeadingKeys", ["bob"])])) == expected
        )
    }

    @Test("the context is not asked for a statement that cannot matter") func asksLittle() throws {
        let trial = try Trial(
            Self.ownKeys.addingMembers(["Action": "s3:*"]),
            ["Sid": "All"],
            Self.ownKeys
        )
        let grant = PolicyDecision.StatementLocation(
            type: .identity,
            policy: "own",
            index: 1,
            sid: "All"
        )
        #expect(trial.decide(Unasked()).outcome == .allowed(by: grant))
    }

    @Test("only a key of tags is split") func keys() {
        let key = ContextKey("aws:ResourceTag/Cost/Centre")
        #expect(key.name == "aws:resourcetag" && key.tag == "Cost/Centre")
        #expect(ContextKey("oidc.example/id/A:sub").tag == nil)
    }
}
