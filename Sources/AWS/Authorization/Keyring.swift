public import IAMPolicy
public import JSON
public import Primitives

/// Somebody who may sign requests, and what they are allowed.
public final class Identity: Sendable {
    public let principal: Principal
    public let permissions: Permissions
    /// Keys of conditions that come with every request of theirs, as a web identity's `sub` does.
    let context: FixedContext

    init(principal: Principal, permissions: Permissions, context: FixedContext) {
        self.principal = principal
        self.permissions = permissions
        self.context = context
    }
}

/// An access key, with whose it is.
public struct AccessKey: Sendable {
    public let id: String
    public let secret: String
    /// Of a session, as is `expiresAt`.
    public let token: String?
    public let expiresAt: WallTime?
    public let identity: Identity
}

/// What is wrong with a file of keys, and where.
public struct KeyringFault: Error, Equatable, Sendable {
    public let message: String
}

/// The users, roles and sessions of a cluster, as its file of keys has them.
public struct Keyring: Sendable {
    /// The root's first, then those of users and of sessions, in the order of the file.
    public private(set) var keys: [AccessKey] = []
    /// Each as a session without policies of its own.
    public private(set) var roles: [Identity] = []

    public static let bytesMax = 8 << 20
    public static let root = "root"
    /// The name of a session that was given none.
    public static let sessionName = "atoll"

    /// Nobody has a key.
    public init() {}

    public init(_ json: JSONValue) throws(KeyringFault) {
        let file = try KeyEntry(
            json,
            at: "the file",
            known: ["root", "users", "roles", "sessions"]
        )
        if let root = json["root"] {
            let entry = try KeyEntry(root, at: "root", known: ["key", "secret"])
            try self.add(entry, of: Self.rootIdentity)
        }
        let grants = ["account", "tags", "context", "policies", "boundary"]
        for user in try file.members("users") {
            let entry = try KeyEntry(
                user.value,
                at: "user \(user.name)",
                known: grants + ["key", "secret"]
            )
            let name = try self.newName(user.name, entry)
            let principal = Principal.user(
                name,
                account: try entry.account(),
                tags: try entry.tags()
            )
            try self.add(entry, of: try entry.identity(principal))
        }
        for role in try file.members("roles") {
            let entry = try KeyEntry(role.value, at: "role \(role.name)", known: grants)
            let name = try self.newName(role.name, entry)
            self.roles.append(try Self.session(nil, ofRole: name, entry))
        }
        for (place, session) in try file.list("sessions").enumerated() {
            let entry = try KeyEntry(
                session,
                at: "session \(place + 1)",
                known: ["role", "name", "key", "secret", "token", "expires", "context", "policies"]
            )
            let name = try entry.text("role")
            guard let role = json["roles"]?[name] else {
                throw entry.fault("there is no role \(name)")
            }
            let granted = try KeyEntry(role, at: "role \(name)", known: grants)
            try self.add(entry, of: try Self.session(entry, ofRole: name, granted))
        }
    }

    /// The root, a user or a role by name, or whoever has the key of this id.
    public func identity(named name: String) -> Identity? {
        if name == Self.root { return Self.rootIdentity }
        let key = self.keys.first {
            $0.id == name
                || $0.identity.principal.kind == .user && $0.identity.principal.name == name
        }
        return key?.identity ?? self.roles.first { $0.principal.role == name }
    }

    private static let rootIdentity = Identity(
        principal: .root(account: OwnAccount.id),
        permissions: Permissions(identity: []),
        context: FixedContext([])
    )

    private static func session(
        _ session: KeyEntry?,
        ofRole name: String,
        _ role: KeyEntry
    ) throws(KeyringFault) -> Identity {
        let principal = Principal.session(
            try session?.name(try session?.text("name") ?? "") ?? self.sessionName,
            ofRole: name,
            account: try role.account(),
            tags: try role.tags()
        )
        return try role.identity(principal, session: session)
    }

    private func newName(_ name: String, _ entry: KeyEntry) throws(KeyringFault) -> String {
        guard self.identity(named: name) == nil else { throw entry.fault("the name is taken") }
        return try entry.name(name)
    }

    private mutating func add(_ entry: KeyEntry, of identity: Identity) throws(KeyringFault) {
        let id = try entry.word("key")
        guard !id.contains("/"), !id.contains(",") else {
            throw entry.fault("an access key cannot contain / or ,")
        }
        guard !self.keys.contains(where: { $0.id == id }) else {
            throw entry.fault("the key \(id) already belongs to another principal")
        }
        let isSession = identity.principal.kind == .session
        self.keys.append(
            AccessKey(
                id: id,
                secret: try entry.word("secret"),
                token: isSession ? try entry.word("token") : nil,
                expiresAt: isSession ? try entry.time("expires") : nil,
                identity: identity
            )
        )
    }
}
