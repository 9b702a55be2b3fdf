/// The policies attached to a principal.
public struct PrincipalPolicies: Sendable {
    /// The identity policies, whose grants are combined.
    public var identity: [Policy]
    /// The permissions boundary, which limits grants but makes none.
    public var boundary: Policy?
    /// The session policies, which together limit grants unless the list is empty.
    public var session: [Policy]

    public init(identity: [Policy], boundary: Policy? = nil, session: [Policy] = []) {
        self.identity = identity
        self.boundary = boundary
        self.session = session
    }
}
