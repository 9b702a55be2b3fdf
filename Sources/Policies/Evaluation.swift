/// Decides as IAM does (IAM User Guide, "Policy evaluation logic" and its cross-account page).
///
/// A denial anywhere wins. Then, within one account, the policies of the identity or that of the
/// resource must allow; across accounts both. A boundary and the policies of a session limit all
/// that is allowed, except what a resource of the same account grants to the very caller.
public enum Evaluation {
    /// What the policies of one type say.
    private struct Verdict {
        let type: Decision.PolicyType
        var denial: Decision.Reference?
        /// The first of those that reach the caller most closely.
        var grant: Decision.Reference?
        var reach = Audience.Reach.account

        mutating func hear(_ policy: Policy, _ inquiry: Inquiry<some RequestContext>) {
            for index in policy.statements.indices where self.denial == nil {
                let denies = policy.statements[index].denies
                guard denies || self.reach != .caller,
                    case .applies(let reach) = policy.statements[index].match(inquiry)
                else { continue }
                if denies {
                    self.denial = policy.reference(to: index, as: self.type)
                } else if self.grant == nil || reach > self.reach {
                    self.grant = policy.reference(to: index, as: self.type)
                    self.reach = reach
                }
            }
        }
    }

    public static func decide(
        _ question: Question,
        for principal: Principal,
        _ permissions: Permissions,
        resourcePolicy: Policy?,
        context: some RequestContext
    ) -> Decision {
        let permissions = permissions.binding(principal)
        let inquiry = Inquiry(
            question: question,
            principal: principal,
            hasBoundary: permissions.boundary != nil,
            context: context
        )
        return Decision(outcome: Self.outcome(of: inquiry, permissions, resourcePolicy))
    }

    private static func outcome(
        of inquiry: Inquiry<some RequestContext>,
        _ permissions: Permissions,
        _ resourcePolicy: Policy?
    ) -> Decision.Outcome {
        var identity = Verdict(type: .identity)
        var resource = Verdict(type: .resource)
        var boundary = Verdict(type: .boundary)
        var session = Verdict(type: .session)
        for policy in permissions.identity { identity.hear(policy, inquiry) }
        if let policy = resourcePolicy { resource.hear(policy, inquiry) }
        if let policy = permissions.boundary { boundary.hear(policy, inquiry) }
        for policy in permissions.session { session.hear(policy, inquiry) }
        if let denial = identity.denial ?? resource.denial { return .denied(by: denial) }
        if let denial = boundary.denial ?? session.denial { return .denied(by: denial) }

        let isHome = inquiry.principal.account.hasBytes(of: inquiry.question.resourceAccount)
        if inquiry.principal.kind == .root {
            if isHome { return .allowed(by: nil) }
            return resource.grant.map { .allowed(by: $0) } ?? .notAllowed(in: .resource)
        }
        if isHome, resource.reach == .caller { return .allowed(by: resource.grant) }
        let grantToRole = isHome && resource.reach == .role ? resource.grant : nil
        guard let grant = identity.grant ?? grantToRole else { return .notAllowed(in: .identity) }
        if inquiry.hasBoundary, boundary.grant == nil { return .notAllowed(in: .boundary) }
        if !permissions.session.isEmpty, session.grant == nil { return .notAllowed(in: .session) }
        return isHome || resource.grant != nil ? .allowed(by: grant) : .notAllowed(in: .resource)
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
