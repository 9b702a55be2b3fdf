/// One rule of a policy: it allows or denies where all of its parts match.
struct Statement: Sendable {
    /// The result of matching a statement: success, or the first element that does not match.
    enum MatchResult {
        case applies(to: PrincipalMatcher.MatchLevel)
        case otherAction
        case otherResource
        case otherPrincipal
        case failsCondition(index: Int)
    }

    let sid: String?
    let denies: Bool
    /// The action patterns, in lowercase.
    let actions: [PolicyWildcardPattern]
    let excludesActions: Bool
    let resources: [PolicyPatternTemplate]
    let excludesResources: Bool
    /// The principals, or nil in an identity policy, which applies to its holder.
    let principals: PrincipalMatcher?
    let conditions: [Condition]

    /// Matches the statement, testing conditions last because they make the context compute keys.
    func match(_ scope: PolicyEvaluationScope) -> MatchResult {
        guard self.matchesAction(in: scope) else { return .otherAction }
        guard self.matchesResource(in: scope) else { return .otherResource }
        guard let matchLevel = self.matchPrincipal(in: scope) else { return .otherPrincipal }
        for index in self.conditions.indices where !self.conditions[index].isSatisfied(in: scope) {
            return .failsCondition(index: index)
        }
        return .applies(to: matchLevel)
    }

    func matchesAction(in scope: PolicyEvaluationScope) -> Bool {
        self.excludesActions
            != scope.subject.query.action.withBytes { bytes in
                self.actions.contains { $0.matches(bytes, lowercasing: true, &scope.budget) }
            }
    }

    func matchesResource(in scope: PolicyEvaluationScope) -> Bool {
        self.excludesResources
            != scope.subject.query.resource.withBytes { bytes in
                self.resources.contains {
                    $0.expandedPattern(in: scope)?.matches(arn: bytes, &scope.budget) ?? false
                }
            }
    }

    /// Returns how the statement matches the caller, or nil if it names other principals.
    func matchPrincipal(in scope: PolicyEvaluationScope) -> PrincipalMatcher.MatchLevel? {
        guard let principals = self.principals else { return .caller }
        let subject = scope.subject
        scope.budget.spend(PolicyEvaluationBudget.comparison * principals.count)
        return principals.matchLevel(
            of: subject.principal,
            denies: self.denies,
            hasBoundary: subject.hasBoundary
        )
    }
}
