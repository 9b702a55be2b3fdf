import Synchronization

/// The process-wide restriction on which users' ports outbound connections may reach.
public enum OutboundConnectionPolicy {
    private static let isRestricted = Atomic(false)

    /// Rejects connections to other users' ports from now on, unless the caller passes `ofAnyUser`.
    ///
    /// Another user could take over a port while its rightful process is down.
    public static func restrictToOwnUser() { self.isRestricted.store(true, ordering: .relaxed) }

    static var isRestrictedToOwnUser: Bool { self.isRestricted.load(ordering: .relaxed) }
}
