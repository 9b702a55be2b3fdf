import Synchronization

/// Whose ports this process connects to, from all its loops and blocking sockets.
public enum Dialling {
    private static let isKept = Atomic(false)

    /// From now on a port that another user has, while its rightful process is down, cannot be
    /// connected to, unless the caller says `ofAnyUser`.
    public static func keepToOwnUser() { self.isKept.store(true, ordering: .relaxed) }

    static var isKeptToOwnUser: Bool { self.isKept.load(ordering: .relaxed) }
}
