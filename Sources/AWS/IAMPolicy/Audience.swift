import HTTP
import JSON

/// Whom a statement of a resource's policy is about: its `Principal` or `NotPrincipal`.
struct Audience: Sendable {
    /// By which name a statement reaches a caller; the closer, the less else has to allow.
    enum Reach: Comparable {
        /// The account is trusted to decide, by the policies of its identities.
        case account
        /// The role is allowed, within its boundary and the policies of the session.
        case role
        /// The user or the session itself is allowed, or everyone.
        case caller
    }

    private let isNegated: Bool
    private var isEveryone = false
    private var accounts: [String] = []
    /// Of users, roles and sessions.
    private var arns: [String] = []

    var count: Int { self.accounts.count + self.arns.count }

    init(_ element: Element, isNegated: Bool) throws(PolicyFault) {
        self.isNegated = isNegated
        if element.value.string == "*" {
            self.isEveryone = true
            return
        }
        guard element.value.members?.isEmpty == false else {
            throw element.fault("must be \"*\" or an object, such as {\"AWS\": \"111122223333\"}")
        }
        try element.expectMembers(among: ["AWS", "Service", "Federated", "CanonicalUser"])
        for (kind, names) in try element.members() {
            for name in try names.oneOrMore() {
                let text = try name.text()
                // No caller is of the other kinds.
                if kind == "AWS" { try self.add(text, at: name) }
            }
        }
    }

    /// Nil where the statement is not about this caller.
    ///
    /// A denial is tried on the account, the role and the caller in turn, so `NotPrincipal` spares
    /// only who is listed by all of these names, and never one with a boundary.
    func reach(of principal: Principal, denies: Bool, hasBoundary: Bool) -> Reach? {
        if self.isEveryone { return self.isNegated ? nil : .caller }
        let account = self.accounts.contains { $0.hasBytes(of: principal.account) }
        let caller = principal.kind == .root ? account : self.lists(principal.arn)
        let role = principal.roleARN.map(self.lists)
        let named: Reach? = caller ? .caller : role == true ? .role : account ? .account : nil
        guard self.isNegated else { return named }
        let isSpared = denies ? account && caller && role != false && !hasBoundary : named != nil
        return isSpared ? nil : .caller
    }

    private func lists(_ arn: String) -> Bool { self.arns.contains { $0.hasBytes(of: arn) } }

    private mutating func add(_ text: String, at element: Element) throws(PolicyFault) {
        if text == "*" {
            self.isEveryone = true
            return
        }
        guard !text.utf8.contains(where: "*?".utf8.contains) else {
            throw element.fault("a wildcard cannot be part of a principal; name it, or write \"*\"")
        }
        if Self.isAccount(text[...]) { return self.accounts.append(text) }
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        if parts.count == 6, parts[0] == "arn", parts[3].isEmpty, Self.isAccount(parts[4]) {
            let path = parts[5].split(separator: "/")
            switch (parts[2], path.first ?? "", path.count) {
            case ("iam", "root", 1):
                return self.accounts.append(String(parts[4]))
            case ("iam", "user", 2...), ("iam", "role", 2...), ("sts", "assumed-role", 3),
                ("sts", "federated-user", 2):
                return self.arns.append(text)
            default: break
            }
        }
        throw element.fault(
            "must be \"*\", twelve digits, or the ARN of an account, a user, a role or a session"
        )
    }

    private static func isAccount(_ text: Substring) -> Bool {
        text.utf8.count == 12 && text.utf8.allSatisfy(\.isDigit)
    }
}
