/// Everything that a statement is held against.
///
/// The keys of the principal are answered here, even where it has none: no context can pose as
/// somebody else.
struct Inquiry<Context: RequestContext> {
    let question: Question
    let principal: Principal
    let hasBoundary: Bool
    let context: Context

    /// Empty where the key is absent.
    func values(of key: ContextKey) -> [String] {
        guard key.own != nil else { return self.context.values(of: key) ?? [] }
        return self.value(of: key).map { [$0] } ?? []
    }

    /// Nil unless there is exactly one.
    func value(of key: ContextKey) -> String? {
        switch key.own {
        case nil:
            let values = self.context.values(of: key)
            return values?.count == 1 ? values?.first : nil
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
