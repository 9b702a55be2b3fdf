/// Whether one statement applies to a request, and why, in plain words.
public struct StatementExplanation: Equatable, Sendable {
    public let statement: PolicyDecision.StatementLocation
    /// Whether the statement's effect is Deny, regardless of whether it applies.
    public let denies: Bool
    public let applies: Bool
    public let reason: String
}

extension PolicyEvaluator {
    /// Explains every statement of the identity, resource, boundary and session policies, in that
    /// order.
    ///
    /// The list is truncated if it exceeds a ``PolicyEvaluationBudget``.
    public static func explain(
        _ query: IAMAccessRequest,
        for principal: Principal,
        _ permissions: PrincipalPolicies,
        resourcePolicy: Policy?,
        context: some RequestContext
    ) -> [StatementExplanation] {
        let permissions = permissions.effectivePolicies(for: principal)
        let scope = PolicyEvaluationScope(
            PrincipalAccessRequest(query, for: principal, permissions),
            context: context
        )
        var explanations = permissions.identity.flatMap {
            $0.explainStatements(as: .identity, scope)
        }
        explanations += resourcePolicy?.explainStatements(as: .resource, scope) ?? []
        explanations += permissions.boundary?.explainStatements(as: .boundary, scope) ?? []
        explanations += permissions.session.flatMap { $0.explainStatements(as: .session, scope) }
        return explanations
    }
}

extension Policy {
    fileprivate func explainStatements(
        as type: PolicyDecision.PolicyType,
        _ scope: PolicyEvaluationScope
    ) -> [StatementExplanation] {
        self.statements.enumerated().compactMap { index, statement in
            let match = statement.match(scope)
            let applies = if case .applies = match { true } else { false }
            let reason = statement.explainMatch(match, in: scope)
            guard !scope.budget.isOverdrawn else { return nil }
            return StatementExplanation(
                statement: self.location(ofStatement: index, as: type),
                denies: statement.denies,
                applies: applies,
                reason: reason
            )
        }
    }
}

extension Statement {
    fileprivate func explainMatch(_ match: MatchResult, in scope: PolicyEvaluationScope) -> String {
        let (action, resource) = (scope.subject.query.action, scope.subject.query.resource)
        switch match {
        case .otherAction where self.excludesActions:
            return "its NotAction leaves out \(action)"
        case .otherAction:
            return "its actions do not include \(action)"
        case .otherResource where self.excludesResources:
            return "its NotResource leaves out \(resource)"
        case .otherResource:
            let listed = self.resources.map { $0.displayText(in: scope) }.joined(separator: ", ")
            return "its resources [\(listed)] do not include \(resource)"
        case .otherPrincipal:
            return "its principals do not include \(scope.subject.principal.arn)"
        case .failsCondition(let index):
            return self.conditions[index].explanation(in: scope, verdict: "fails")
        case .applies(let matchLevel):
            var parts = ["it \(self.denies ? "denies" : "allows") \(action) on \(resource)"]
            if !self.denies, matchLevel == .account {
                parts.append(
                    "it names only the account, so an identity-based policy must allow too"
                )
            }
            parts += self.conditions.map { $0.explanation(in: scope, verdict: "holds") }
            return parts.joined(separator: "; ")
        }
    }
}

extension PolicyPatternTemplate {
    func displayText(in scope: PolicyEvaluationScope) -> String {
        self.expandedPattern(in: scope)?.text ?? "\(self.written) (a variable has no value)"
    }
}
