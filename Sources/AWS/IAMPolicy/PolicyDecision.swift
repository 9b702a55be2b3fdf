/// The result of a policy query, with the statement or missing grant that determined it.
public struct PolicyDecision: Equatable, Sendable {
    /// The part that a policy plays in a decision.
    public enum PolicyType: Sendable {
        case identity, resource, boundary, session

        /// The name used in AWS's error messages.
        public var text: String {
            switch self {
            case .identity: "identity-based policy"
            case .resource: "resource-based policy"
            case .boundary: "permissions boundary"
            case .session: "session policy"
            }
        }
    }

    /// Identifies a statement within a policy.
    public struct StatementLocation: Equatable, Sendable {
        public let type: PolicyType
        public let policy: String
        /// The zero-based index of the statement.
        public let index: Int
        public let sid: String?

        public init(type: PolicyType, policy: String, index: Int, sid: String?) {
            self.type = type
            self.policy = policy
            self.index = index
            self.sid = sid
        }
    }

    public enum Outcome: Equatable, Sendable {
        /// Allowed by a statement, or by nil for the root of the resource's account.
        case allowed(by: StatementLocation?)
        case denied(by: StatementLocation)
        case notAllowed(in: PolicyType)
        /// Evaluation exceeded its budget, so the request is rejected.
        case overBudget
    }

    public let outcome: Outcome

    public init(outcome: Outcome) { self.outcome = outcome }

    public var isAllowed: Bool {
        if case .allowed = self.outcome { true } else { false }
    }

    /// The text of AccessDeniedException; nil when allowed.
    public func rejectionMessage(of principal: Principal, _ query: IAMAccessRequest) -> String? {
        let cause: String
        switch self.outcome {
        case .allowed:
            return nil
        case .denied(let statement):
            let article = statement.type == .identity ? "an" : "a"
            cause = "with an explicit deny in \(article) \(statement.type.text)"
        case .notAllowed(let type):
            cause = "because no \(type.text) allows the \(query.action) action"
        case .overBudget:
            cause =
                "because the policies take more than \(PolicyEvaluationBudget.stepsMax) steps to "
                + "evaluate for this request; give them fewer patterns, or send less at once"
        }
        return "User: \(principal.arn) is not authorized to perform: \(query.action) "
            + "on resource: \(query.resource) \(cause)"
    }
}
