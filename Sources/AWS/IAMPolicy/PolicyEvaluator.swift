/// Evaluates policies as IAM does (IAM User Guide, "Policy evaluation logic" and its cross-account
/// page).
///
/// Any explicit Deny wins. Otherwise, an identity policy or the resource policy must allow the
/// request; across accounts, both must. Boundaries and session policies limit every grant, except
/// one that a same-account resource makes directly to the caller.
public enum PolicyEvaluator {
    public static func authorize(
        _ query: IAMAccessRequest,
        for principal: Principal,
        _ permissions: PrincipalPolicies,
        resourcePolicy: Policy?,
        context: some RequestContext
    ) -> PolicyDecision {
        var budget = PolicyEvaluationBudget()
        return MatchingStatements(
            query,
            for: principal,
            permissions,
            resourcePolicy: resourcePolicy
        )
        .authorize(context: context, &budget)
    }
}

extension PrincipalPolicies {
    /// Returns the permissions that apply to a principal; no policy can be attached to a root.
    func effectivePolicies(for principal: Principal) -> PrincipalPolicies {
        principal.kind == .root ? PrincipalPolicies(identity: []) : self
    }
}

extension Policy {
    func location(ofStatement index: Int, as type: PolicyDecision.PolicyType)
        -> PolicyDecision.StatementLocation
    {
        PolicyDecision.StatementLocation(
            type: type,
            policy: self.name,
            index: index,
            sid: self.statements[index].sid
        )
    }
}
