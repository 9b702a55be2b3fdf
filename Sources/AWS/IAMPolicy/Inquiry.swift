/// Who asks for what: all of a request that is not its context.
final class Matter: Sendable {
    let question: Question
    let principal: Principal
    let hasBoundary: Bool

    init(_ question: Question, for principal: Principal, _ permissions: Permissions) {
        self.question = question
        self.principal = principal
        self.hasBoundary = permissions.boundary != nil
    }

    fileprivate func value(of own: ContextKey.Own, _ key: ContextKey) -> String? {
        switch own {
        case .username: return self.principal.kind == .user ? self.principal.name : nil
        case .userID: return self.principal.id
        case .principalARN: return self.principal.roleARN ?? self.principal.arn
        case .principalAccount: return self.principal.account
        case .principalTag: return self.principal.tags.first { key.names(tag: $0.key) }?.value
        case .resourceAccount: return self.question.resourceAccount
        case .principalType:
            switch self.principal.kind {
            case .root: return "Account"
            case .user: return "User"
            case .session: return "AssumedRole"
            }
        }
    }
}

/// Everything that a statement is held against, and the work that this has taken.
///
/// The keys of the principal are answered here, even where it has none: no context can pose as
/// somebody else.
final class Inquiry {
    let matter: Matter
    @exclusivity(unchecked) var budget: Budget
    private let context: any RequestContext
    @exclusivity(unchecked) private var asked = 0
    /// A key may take as long to work out as the request is large.
    private var answers: [[UInt8]: [String]] = [:]

    /// To keep so few answers costs more than to ask again.
    private static let askedFreely = 4

    init(_ matter: Matter, context: any RequestContext, _ budget: Budget = Budget()) {
        self.matter = matter
        self.context = context
        self.budget = budget
    }

    /// Empty where the key is absent.
    func values(of key: ContextKey) -> [String] {
        guard !self.budget.isOverdrawn else { return [] }
        if let own = key.own {
            self.budget.spend(Budget.conversion * (1 + self.matter.principal.tags.count))
            return self.matter.value(of: own, key).map { [$0] } ?? []
        }
        self.asked += 1
        guard self.asked > Self.askedFreely else { return self.ask(key) }
        let name = Array((key.tag.map { "\(key.name)/\($0)" } ?? key.name).utf8)
        self.budget.spend(Budget.conversion)
        if let values = self.answers[name] { return values }
        let values = self.ask(key)
        self.answers[name] = values
        return values
    }

    /// Nil unless there is exactly one.
    func value(of key: ContextKey) -> String? {
        let values = self.values(of: key)
        return values.count == 1 ? values[0] : nil
    }

    private func ask(_ key: ContextKey) -> [String] {
        self.budget.spend(Budget.question)
        return self.context.values(of: key) ?? []
    }
}
