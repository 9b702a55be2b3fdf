/// One rule of a policy: it allows or denies where all of its parts match.
struct Statement: Sendable {
    /// What a statement has to say to one request: the first part that fails, or that none does.
    enum Match {
        case applies(to: Audience.Reach)
        case otherAction
        case otherResource
        case otherPrincipal
        case failsCondition(index: Int)
    }

    let sid: String?
    let denies: Bool
    /// In lower case.
    let actions: [Pattern]
    let excludesActions: Bool
    let resources: [Template]
    let excludesResources: Bool
    /// Nil in the policy of an identity, which is about whoever has it.
    let audience: Audience?
    let conditions: [Condition]

    /// Conditions come last, since only they may cost the context any work.
    func match(_ inquiry: Inquiry) -> Match {
        guard self.takesAction(of: inquiry) else { return .otherAction }
        guard self.takesResource(of: inquiry) else { return .otherResource }
        guard let reach = self.reach(in: inquiry) else { return .otherPrincipal }
        for index in self.conditions.indices where !self.conditions[index].holds(in: inquiry) {
            return .failsCondition(index: index)
        }
        return .applies(to: reach)
    }

    func takesAction(of inquiry: Inquiry) -> Bool {
        self.excludesActions
            != inquiry.matter.question.action.withBytes { bytes in
                self.actions.contains { $0.matches(bytes, lowercasing: true, &inquiry.budget) }
            }
    }

    func takesResource(of inquiry: Inquiry) -> Bool {
        self.excludesResources
            != inquiry.matter.question.resource.withBytes { bytes in
                self.resources.contains {
                    $0.pattern(in: inquiry)?.matches(arn: bytes, &inquiry.budget) ?? false
                }
            }
    }

    /// Nil where it is about somebody else.
    func reach(in inquiry: Inquiry) -> Audience.Reach? {
        guard let audience = self.audience else { return .caller }
        let matter = inquiry.matter
        inquiry.budget.spend(Budget.comparison * audience.count)
        return audience.reach(
            of: matter.principal,
            denies: self.denies,
            hasBoundary: matter.hasBoundary
        )
    }
}
