/// The policies that a principal brings along.
public struct Permissions: Sendable {
    /// What these allow adds up.
    public var identity: [Policy]
    /// Grants nothing, but limits what is granted.
    public var boundary: Policy?
    /// Together another limit; where there are none, there is no limit.
    public var session: [Policy]

    public init(identity: [Policy], boundary: Policy? = nil, session: [Policy] = []) {
        self.identity = identity
        self.boundary = boundary
        self.session = session
    }
}
