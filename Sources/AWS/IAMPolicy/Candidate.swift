/// A statement that may apply to a matter, with what only a request's context can settle of it.
final class Candidate: Sendable {
    let reference: Decision.Reference
    let denies: Bool
    let reach: Audience.Reach
    private let statement: Statement
    /// No variable in its resources is the context's to fill.
    private let isSettled: Bool
    private let conditions: [Condition]

    /// Nil where it applies in no context; `inquiry` is never asked for one.
    init?(_ index: Int, of policy: Policy, as type: Decision.PolicyType, _ inquiry: Inquiry) {
        let statement = policy.statements[index]
        guard statement.takesAction(of: inquiry) else { return nil }
        let isSettled = statement.resources.allSatisfy(\.needsNoContext)
        guard !isSettled || statement.takesResource(of: inquiry),
            let reach = statement.reach(in: inquiry),
            statement.conditions.allSatisfy({ !$0.needsNoContext || $0.holds(in: inquiry) })
        else { return nil }
        inquiry.budget.spend(Budget.conversion)
        self.reference = policy.reference(to: index, as: type)
        self.denies = statement.denies
        self.reach = reach
        self.statement = statement
        self.isSettled = isSettled
        self.conditions = statement.conditions.filter { !$0.needsNoContext }
            .map { $0.narrowed(in: inquiry) }
    }

    func applies(in inquiry: Inquiry) -> Bool {
        (self.isSettled || self.statement.takesResource(of: inquiry))
            && self.conditions.allSatisfy { $0.holds(in: inquiry) }
    }
}
