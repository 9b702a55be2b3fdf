import IAMPolicy
import JSON
import Primitives

/// One object of a file of keys; each fault of it says whose it is.
struct KeyEntry {
    private let json: JSONValue
    private let place: String

    /// A member that is mistyped would be a boundary that does not hold: so none is passed over.
    init(_ json: JSONValue, at place: String, known: [String]) throws(KeyringFault) {
        self.json = json
        self.place = place
        guard let members = json.members else { throw self.fault("it must be a JSON object") }
        if let unknown = members.first(where: { !known.contains($0.name) }) {
            throw self.fault(
                "unknown '\(unknown.name)'; expected one of \(known.joined(separator: ", "))"
            )
        }
    }

    func fault(_ text: String) -> KeyringFault { KeyringFault(message: "\(self.place): \(text)") }

    // MARK: Values

    func text(_ name: String) throws(KeyringFault) -> String {
        guard let text = self.json[name]?.string else {
            throw self.fault("'\(name)' must be a string")
        }
        return text
    }

    /// What can stand in a header.
    func word(_ name: String) throws(KeyringFault) -> String {
        let text = try self.text(name)
        guard 1...2_048 ~= text.utf8.count, text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw self.fault(
                "'\(name)' must be 1 to 2048 printable ASCII characters without spaces"
            )
        }
        return text
    }

    /// Of a user, a role or a session, as IAM takes them.
    func name(_ name: String) throws(KeyringFault) -> String {
        guard PlainName.isPlain(name, marks: "+=,.@_-"), 1...64 ~= name.utf8.count else {
            throw self.fault("a name has 1 to 64 letters, digits and + = , . @ _ -")
        }
        return name
    }

    func time(_ name: String) throws(KeyringFault) -> WallTime {
        guard let seconds = self.json[name]?.uint64, seconds < 1 << 33 else {
            throw self.fault("'\(name)' must be seconds since 1970")
        }
        return WallTime(seconds: seconds)
    }

    func members(_ name: String) throws(KeyringFault) -> [JSONValue.Member] {
        guard let members = (self.json[name] ?? [:]).members else {
            throw self.fault("'\(name)' must be a JSON object")
        }
        return members
    }

    func list(_ name: String) throws(KeyringFault) -> [JSONValue] {
        guard let list = (self.json[name] ?? []).array else {
            throw self.fault("'\(name)' must be a list")
        }
        return list
    }

    private func texts(_ name: String) throws(KeyringFault) -> [(key: String, value: String)] {
        try self.members(name).map { (member) throws(KeyringFault) in
            guard let value = member.value.string else {
                throw self.fault("'\(member.name)' of '\(name)' must be a string")
            }
            return (member.name, value)
        }
    }

    // MARK: Grants

    func account() throws(KeyringFault) -> String {
        guard self.json["account"] != nil else { return OwnAccount.id }
        let account = try self.text("account")
        guard account.utf8.count == 12, account.utf8.allSatisfy({ 48...57 ~= $0 }) else {
            throw self.fault("'account' must be twelve digits")
        }
        return account
    }

    func tags() throws(KeyringFault) -> [PrincipalTag] {
        try self.texts("tags").map { PrincipalTag(key: $0.key, value: $0.value) }
    }

    /// Of a user or a role; a session narrows what its role may do.
    func identity(_ principal: Principal, session: KeyEntry? = nil) throws(KeyringFault) -> Identity
    {
        var permissions = Permissions(identity: try self.policies())
        if let boundary = self.json["boundary"] {
            permissions.boundary = try self.policy(boundary, name: "boundary")
        }
        permissions.session = try session?.policies() ?? []
        let own = try session?.texts("context") ?? []
        let context =
            own
            + (try self.texts("context").filter { pair in !own.contains { $0.key == pair.key } })
        return Identity(
            principal: principal,
            permissions: permissions,
            context: FixedContext(context.map { ($0.key, [$0.value]) })
        )
    }

    private func policies() throws(KeyringFault) -> [Policy] {
        try self.members("policies").map { (member) throws(KeyringFault) in
            try self.policy(member.value, name: member.name)
        }
    }

    private func policy(_ document: JSONValue, name: String) throws(KeyringFault) -> Policy {
        do throws(PolicyFault) {
            return try Policy(document, name: name, kind: .identity)
        } catch {
            throw self.fault("policy \(name): \(error.message)")
        }
    }
}
