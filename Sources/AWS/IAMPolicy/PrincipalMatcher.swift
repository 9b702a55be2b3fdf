import HTTP
import JSON

/// The `Principal` or `NotPrincipal` element of a resource policy statement.
struct PrincipalMatcher: Sendable {
    /// How specifically a statement names the caller; a closer match needs fewer other policies to
    /// allow.
    enum MatchLevel: Comparable {
        /// The statement names the account, which delegates to its identity policies.
        case account
        /// The role is allowed, within its boundary and the policies of the session.
        case role
        /// The user or the session itself is allowed, or everyone.
        case caller
    }

    private let isNegated: Bool
    private var isEveryone = false
    private var accounts: [String] = []
    /// The ARNs of users, roles and sessions.
    private var arns: [String] = []

    var count: Int { self.accounts.count + self.arns.count }

    init(_ element: PolicyElement, isNegated: Bool) throws(PolicyError) {
        self.isNegated = isNegated
        if element.value.string == "*" {
            self.isEveryone = true
            return
        }
        guard element.value.members?.isEmpty == false else {
            throw element.makeError(
                "must be \"*\" or an object, such as {\"AWS\": \"111122223333\"}"
            )
        }
        try element.expectMembers(among: ["AWS", "Service", "Federated", "CanonicalUser"])
        for (kind, names) in try element.members() {
            for name in try names.asNonEmptyList() {
                let text = try name.asString()
                // Callers are always of the `AWS` kind.
                if kind == "AWS" { try self.addPrincipal(text, at: name) }
            }
        }
    }

    /// Returns how the statement matches a caller, or nil if it does not.
    ///
    /// A Deny is tested against the account, the role and the caller in turn. `NotPrincipal`
    /// therefore exempts a caller only if it lists all of them, and never one with a permissions
    /// boundary.
    func matchLevel(of principal: Principal, denies: Bool, hasBoundary: Bool) -> MatchLevel? {
        if self.isEveryone { return self.isNegated ? nil : .caller }
        let account = self.accounts.contains { $0.equalsBytes(of: principal.account) }
        let caller = principal.kind == .root ? account : self.containsARN(principal.arn)
        let role = principal.roleARN.map(self.containsARN)
        let named: MatchLevel? = caller ? .caller : role == true ? .role : account ? .account : nil
        guard self.isNegated else { return named }
        let isSpared = denies ? account && caller && role != false && !hasBoundary : named != nil
        return isSpared ? nil : .caller
    }

    private func containsARN(_ arn: String) -> Bool {
        self.arns.contains { $0.equalsBytes(of: arn) }
    }

    private mutating func addPrincipal(_ text: String, at element: PolicyElement)
        throws(PolicyError)
    {
        if text == "*" {
            self.isEveryone = true
            return
        }
        guard !text.utf8.contains(where: "*?".utf8.contains) else {
            throw element.makeError(
                "a wildcard cannot be part of a principal; name it, or write \"*\""
            )
        }
        if Self.isAccountID(text[...]) { return self.accounts.append(text) }
        let parts = text.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        if parts.count == 6, parts[0] == "arn", parts[3].isEmpty, Self.isAccountID(parts[4]) {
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
        throw element.makeError(
            "must be \"*\", twelve digits, or the ARN of an account, a user, a role or a session"
        )
    }

    private static func isAccountID(_ text: Substring) -> Bool {
        text.utf8.count == 12 && text.utf8.allSatisfy(\.isDigit)
    }
}
