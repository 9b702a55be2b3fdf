import IAMPolicy
import JSON
import Testing

@Suite("What the documentation says") struct CaseTests {
    @Test("there are at least 300 cases, each with its source") func counts() throws {
        let cases = try DocumentedCase.all()
        #expect(cases.count >= 300)
        #expect(cases.allSatisfy { $0.fields["source"] != nil && $0.fields["basis"] != nil })
    }

    @Test(
        "each documented case gets its expected decision and a matching explanation",
        arguments: try DocumentedCase.all()
    )
    func decides(_ one: DocumentedCase) throws {
        let permissions = PrincipalPolicies(
            identity: try one.policies("identity"),
            boundary: try one.policies("boundary").first,
            session: try one.policies("session")
        )
        let resource = try one.policies("resourcePolicy", kind: .resource).first
        let decision = PolicyEvaluator.authorize(
            one.query,
            for: one.principal,
            permissions,
            resourcePolicy: resource,
            context: one.context
        )
        let applying = PolicyEvaluator.explain(
            one.query,
            for: one.principal,
            permissions,
            resourcePolicy: resource,
            context: one.context
        ).filter(\.applies)
        let denial = applying.first(where: \.denies)?.statement
        let expected = one.fields["expect"]?.string
        switch decision.outcome {
        case .allowed(let grant):
            #expect(expected == "allowed")
            #expect(denial == nil)
            #expect(applying.contains { $0.statement == grant } || one.principal.kind == .root)
        case .denied(let statement):
            #expect(expected == "denied in \(statement.type)")
            #expect(denial == statement)
        case .notAllowed(let type):
            #expect(expected == "not allowed in \(type)")
            #expect(denial == nil)
            #expect(!applying.contains { $0.statement.type == type })
        case .overBudget: Issue.record("no documented case takes so much work")
        }
    }
}
