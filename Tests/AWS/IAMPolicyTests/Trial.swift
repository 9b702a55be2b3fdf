import IAMPolicy
import JSON

/// Alice asks for an item, under one policy of hers.
struct Trial {
    static let alice = Principal.user("alice", account: "111122223333")
    static let query = IAMAccessRequest(
        action: "dynamodb:GetItem",
        resource: "arn:aws:dynamodb:us-west-2:111122223333:table/T",
        resourceAccount: "111122223333"
    )
    static let allowAll: JSONValue = ["Effect": "Allow", "Action": "*", "Resource": "*"]

    let policy: Policy

    /// Each statement allows everything, but for what it says itself.
    init(_ statements: JSONValue...) throws(PolicyError) {
        let whole = JSONValue.array(statements.map { $0.addingMembers(Self.allowAll) })
        let document: JSONValue = ["Version": "2012-10-17", "Statement": whole]
        self.policy = try Policy(document, name: "own", kind: .identity)
    }

    func decide(_ context: some RequestContext) -> PolicyDecision {
        PolicyEvaluator.authorize(
            Self.query,
            for: Self.alice,
            PrincipalPolicies(identity: [self.policy]),
            resourcePolicy: nil,
            context: context
        )
    }

    func reasons(_ context: some RequestContext) -> [String] {
        PolicyEvaluator.explain(
            Self.query,
            for: Self.alice,
            PrincipalPolicies(identity: [self.policy]),
            resourcePolicy: nil,
            context: context
        ).map(\.reason)
    }
}
