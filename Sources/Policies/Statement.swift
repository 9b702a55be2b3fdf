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

    var keys: [ContextKey] { self.resources.flatMap(\.keys) + self.conditions.flatMap(\.keys) }

    /// Conditions come last, since only they may cost the context any work.
    func match(_ inquiry: Inquiry<some RequestContext>) -> Match {
        guard self.lists(action: inquiry.question.action) != self.excludesActions else {
            return .otherAction
        }
        guard self.lists(resourceOf: inquiry) != self.excludesResources else {
            return .otherResource
        }
        var reach = Audience.Reach.caller
        if let audience = self.audience {
            let reached = audience.reach(
                of: inquiry.principal,
                denies: self.denies,
                hasBoundary: inquiry.hasBoundary
            )
            guard let reached else { return .otherPrincipal }
            reach = reached
        }
        for index in self.conditions.indices where !self.conditions[index].holds(in: inquiry) {
            return .failsCondition(index: index)
        }
        return .applies(to: reach)
    }

    private func lists(action: String) -> Bool {
        action.withBytes { bytes in
            self.actions.contains { $0.matches(bytes, lowercasing: true) }
        }
    }

    private func lists(resourceOf inquiry: Inquiry<some RequestContext>) -> Bool {
        inquiry.question.resource.withBytes { bytes in
            self.resources.contains { $0.pattern(in: inquiry)?.matches(arn: bytes) ?? false }
        }
    }
}
