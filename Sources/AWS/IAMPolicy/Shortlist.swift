/// Of all statements those that may apply when one principal asks one question.
///
/// It follows from its arguments alone, so it can be kept for as long as they hold, and then
/// decides each request by the conditions that are left.
public final class Shortlist: Sendable {
    /// The statements that allow, of those that apply.
    private struct Grants {
        var identity: Candidate?
        /// The first of those that reach the caller most closely.
        var resource: Candidate?
        var boundary: Candidate?
        var session: Candidate?

        subscript(type: Decision.PolicyType) -> Candidate? {
            get {
                switch type {
                case .identity: self.identity
                case .resource: self.resource
                case .boundary: self.boundary
                case .session: self.session
                }
            }
            set {
                switch type {
                case .identity: self.identity = newValue
                case .resource: self.resource = newValue
                case .boundary: self.boundary = newValue
                case .session: self.session = newValue
                }
            }
        }
    }

    /// What it took to make, which also bounds its size.
    public let steps: Int
    private let matter: Matter
    private let isHome: Bool
    private let hasSessionPolicies: Bool
    /// In the order identity, resource, boundary, session.
    private let candidates: [Candidate]

    public var question: Question { self.matter.question }

    public init(
        _ question: Question,
        for principal: Principal,
        _ permissions: Permissions,
        resourcePolicy: Policy?
    ) {
        let permissions = permissions.binding(principal)
        let matter = Matter(question, for: principal, permissions)
        let inquiry = Inquiry(matter, context: FixedContext([]))
        var candidates: [Candidate] = []
        func add(_ policy: Policy, as type: Decision.PolicyType) {
            for index in policy.statements.indices where !inquiry.budget.isOverdrawn {
                if let one = Candidate(index, of: policy, as: type, inquiry) {
                    candidates.append(one)
                }
            }
        }
        for policy in permissions.identity { add(policy, as: .identity) }
        if let policy = resourcePolicy { add(policy, as: .resource) }
        if let policy = permissions.boundary { add(policy, as: .boundary) }
        for policy in permissions.session { add(policy, as: .session) }
        self.steps = inquiry.budget.spent
        self.matter = matter
        self.isHome = principal.account.hasBytes(of: question.resourceAccount)
        self.hasSessionPolicies = !permissions.session.isEmpty
        self.candidates = candidates
    }

    /// Each request pays for its making, so that no answer depends on whether it was kept.
    ///
    /// `isPaid`: it has decided on this budget before.
    public func decide(
        context: any RequestContext,
        isPaid: Bool = false,
        _ budget: inout Budget
    ) -> Decision {
        budget.spend(isPaid ? 0 : self.steps)
        let inquiry = Inquiry(self.matter, context: context, budget)
        let outcome = self.outcome(in: inquiry)
        budget = inquiry.budget
        return Decision(outcome: budget.isOverdrawn ? .overBudget : outcome)
    }

    private func outcome(in inquiry: Inquiry) -> Decision.Outcome {
        var grants = Grants()
        for candidate in self.candidates where !inquiry.budget.isOverdrawn {
            let type = candidate.reference.type
            let addsNothing = grants[type].map { $0.reach >= candidate.reach } ?? false
            guard candidate.denies || !addsNothing, candidate.applies(in: inquiry) else { continue }
            if candidate.denies { return .denied(by: candidate.reference) }
            grants[type] = candidate
        }
        return self.outcome(of: grants)
    }

    private func outcome(of grants: Grants) -> Decision.Outcome {
        let (isHome, resource) = (self.isHome, grants.resource)
        if self.matter.principal.kind == .root {
            if isHome { return .allowed(by: nil) }
            return resource.map { .allowed(by: $0.reference) } ?? .notAllowed(in: .resource)
        }
        if isHome, let resource, resource.reach == .caller {
            return .allowed(by: resource.reference)
        }
        let grantToRole = isHome && resource?.reach == .role ? resource : nil
        guard let grant = grants.identity ?? grantToRole else { return .notAllowed(in: .identity) }
        if self.matter.hasBoundary, grants.boundary == nil { return .notAllowed(in: .boundary) }
        if self.hasSessionPolicies, grants.session == nil { return .notAllowed(in: .session) }
        guard isHome || resource != nil else { return .notAllowed(in: .resource) }
        return .allowed(by: grant.reference)
    }
}
