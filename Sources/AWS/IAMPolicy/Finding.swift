/// Whether one statement applies to a request, and why, in plain words.
public struct Finding: Equatable, Sendable {
    public let statement: Decision.Reference
    /// Its effect, whether it applies or not.
    public let denies: Bool
    public let applies: Bool
    public let reason: String
}

extension Evaluation {
    /// Every statement of every policy, in the order identity, resource, boundary, session.
    ///
    /// They end where that takes more than a ``Budget``.
    public static func explain(
        _ question: Question,
        for principal: Principal,
        _ permissions: Permissions,
        resourcePolicy: Policy?,
        context: some RequestContext
    ) -> [Finding] {
        let permissions = permissions.binding(principal)
        let inquiry = Inquiry(Matter(question, for: principal, permissions), context: context)
        var findings = permissions.identity.flatMap { $0.findings(as: .identity, inquiry) }
        findings += resourcePolicy?.findings(as: .resource, inquiry) ?? []
        findings += permissions.boundary?.findings(as: .boundary, inquiry) ?? []
        findings += permissions.session.flatMap { $0.findings(as: .session, inquiry) }
        return findings
    }
}

extension Policy {
    fileprivate func findings(
        as type: Decision.PolicyType,
        _ inquiry: Inquiry
    ) -> [Finding] {
        self.statements.enumerated().compactMap { index, statement in
            let match = statement.match(inquiry)
            let applies = if case .applies = match { true } else { false }
            let reason = statement.reason(for: match, inquiry)
            guard !inquiry.budget.isOverdrawn else { return nil }
            return Finding(
                statement: self.reference(to: index, as: type),
                denies: statement.denies,
                applies: applies,
                reason: reason
            )
        }
    }
}

extension Statement {
    fileprivate func reason(for match: Match, _ inquiry: Inquiry) -> String {
        let (action, resource) = (inquiry.matter.question.action, inquiry.matter.question.resource)
        switch match {
        case .otherAction where self.excludesActions:
            return "its NotAction leaves out \(action)"
        case .otherAction:
            return "its actions do not include \(action)"
        case .otherResource where self.excludesResources:
            return "its NotResource leaves out \(resource)"
        case .otherResource:
            let listed = self.resources.map { $0.text(in: inquiry) }.joined(separator: ", ")
            return "its resources [\(listed)] do not include \(resource)"
        case .otherPrincipal:
            return "its principals do not include \(inquiry.matter.principal.arn)"
        case .failsCondition(let index):
            return self.conditions[index].account(in: inquiry, verdict: "fails")
        case .applies(let reach):
            var parts = ["it \(self.denies ? "denies" : "allows") \(action) on \(resource)"]
            if !self.denies, reach == .account {
                parts.append(
                    "it names only the account, so an identity-based policy must allow too"
                )
            }
            parts += self.conditions.map { $0.account(in: inquiry, verdict: "holds") }
            return parts.joined(separator: "; ")
        }
    }
}

extension Template {
    func text(in inquiry: Inquiry) -> String {
        self.pattern(in: inquiry)?.text ?? "\(self.written) (a variable has no value)"
    }
}
