/// Decides as IAM does (IAM User Guide, "Policy evaluation logic" and its cross-account page).
///
/// A denial anywhere wins. Then, within one account, the policies of the identity or that of the
/// resource must allow; across accounts both. A boundary and the policies of a session limit all
/// that is allowed, except what a resource of the same account grants to the very caller.
public enum Evaluation {
    public static func decide(
        _ question: Question,
        for principal: Principal,
        _ permissions: Permissions,
        resourcePolicy: Policy?,
        context: some RequestContext
    ) -> Decision {
        var budget = Budget()
        return Shortlist(question, for: principal, permissions, resourcePolicy: resourcePolicy)
            .decide(context: context, &budget)
    }
}

extension Permissions {
    /// No policy can be attached to a root.
    func binding(_ principal: Principal) -> Permissions {
        principal.kind == .root ? Permissions(identity: []) : self
    }
}

extension Policy {
    func reference(to index: Int, as type: Decision.PolicyType) -> Decision.Reference {
        Decision.Reference(
            type: type,
            policy: self.name,
            index: index,
            sid: self.statements[index].sid
        )
    }
}
