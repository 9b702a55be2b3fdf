/// The answer to a question, and which statement or which lack of one gave it.
public struct Decision: Equatable, Sendable {
    /// The part that a policy plays in a decision.
    public enum PolicyType: Sendable {
        case identity, resource, boundary, session

        /// As the service's messages name it.
        public var text: String {
            switch self {
            case .identity: "identity-based policy"
            case .resource: "resource-based policy"
            case .boundary: "permissions boundary"
            case .session: "session policy"
            }
        }
    }

    /// Where a statement stands.
    public struct Reference: Equatable, Sendable {
        public let type: PolicyType
        public let policy: String
        /// From zero.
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
        /// By nil for the root of the resource's account, which needs no statement.
        case allowed(by: Reference?)
        case denied(by: Reference)
        case notAllowed(in: PolicyType)
        /// What the policies say is not known, so it is refused.
        case overBudget
    }

    public let outcome: Outcome

    public init(outcome: Outcome) { self.outcome = outcome }

    public var isAllowed: Bool {
        if case .allowed = self.outcome { true } else { false }
    }

    /// The text of AccessDeniedException; nil when allowed.
    public func refusal(of principal: Principal, _ question: Question) -> String? {
        let cause: String
        switch self.outcome {
        case .allowed:
            return nil
        case .denied(let statement):
            let article = statement.type == .identity ? "an" : "a"
            cause = "with an explicit deny in \(article) \(statement.type.text)"
        case .notAllowed(let type):
            cause = "because no \(type.text) allows the \(question.action) action"
        case .overBudget:
            cause =
                "because the policies take more than \(Budget.stepsMax) steps to evaluate for "
                + "this request; give them fewer patterns, or send less at once"
        }
        return "User: \(principal.arn) is not authorized to perform: \(question.action) "
            + "on resource: \(question.resource) \(cause)"
    }
}
